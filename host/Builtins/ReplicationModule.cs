using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Host.Builtins;

/// <summary>
/// What Redis has for its own replication, of one master and its copies. Here every node takes writes, so these say what
/// is the case and change nothing.
/// </summary>
internal sealed class ReplicationModule : IModule
{
    private const CommandFlags Operator = Admin | NoScript;

    /// <inheritdoc/>
    public string Name => "replication";

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        registry.AddCommands(
            "server",
            Row("FAILOVER", -1, Operator | Stale, FailOver, "6.2.0", "O(1)",
                "Would hand the part of the master over; every node takes writes."));
    }

    private static Reply FailOver(in CommandCall call) => call.Args.Count switch
    {
        1 => Reply.Error("ERR FAILOVER requires connected replicas."u8),
        2 when Ascii.EqualsIgnoreCase(call.Args[1], "ABORT"u8) => Reply.Error("ERR No failover in progress."u8),
        _ when Ascii.EqualsIgnoreCase(call.Args[1], "TO"u8) || Ascii.EqualsIgnoreCase(call.Args[1], "TIMEOUT"u8) =>
            Reply.Error("ERR FAILOVER requires connected replicas."u8),
        _ => Reply.SyntaxError,
    };
}
