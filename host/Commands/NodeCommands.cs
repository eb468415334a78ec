using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Commands;

/// <summary>Runs the commands of plugins for callers without a connection.</summary>
internal sealed class NodeCommands : INodeCommands
{
    private volatile Target? _target;

    /// <param name="keyspace">The data.</param>
    /// <param name="table">The commands that may run.</param>
    /// <param name="refusal">The error that clients get now, if any.</param>
    public void Open(Keyspace keyspace, CommandTable table, Func<string?> refusal) => _target = new Target(keyspace, table, refusal);

    public void Close() => _target = null;

    public async Task<RespValue> RunAsync(int database, params IReadOnlyList<byte[]> arguments)
    {
        ArgumentOutOfRangeException.ThrowIfZero(arguments.Count, nameof(arguments));
        if (_target is not var (keyspace, table, refusal))
        {
            return Error("LOADING the data is not open");
        }

        CommandEntry? entry = table.Find(arguments[0]);
        entry = entry?.SubcommandIndex is { } subcommands && arguments.Count > 1 ? subcommands.Find(arguments[1]) : entry;
        string? error = entry is null ? $"ERR no module has the command '{Encoding.UTF8.GetString(arguments[0])}'"
            : !entry.Spec.Accepts(arguments.Count) ? $"ERR wrong number of arguments for '{entry.DisplayName}' command"
            : entry.Spec.Has(CommandFlags.NoScript | CommandFlags.Blocking) ? $"ERR '{entry.DisplayName}' needs a client connection"
            : (uint)database >= (uint)keyspace.Databases ? "ERR DB index is out of range"
            : refusal();
        return error is null
            ? RespValue.Parse(await new InnerCalls(keyspace) { Database = database }.RunAsync(entry!.Spec, arguments).ConfigureAwait(false))
            : Error(error);
    }

    private static RespValue Error(string message) => RespValue.Parse(Encoding.UTF8.GetBytes($"-{message.ReplaceLineEndings(" ")}\r\n"));

    private sealed record Target(Keyspace Keyspace, CommandTable Table, Func<string?> Refusal);
}
