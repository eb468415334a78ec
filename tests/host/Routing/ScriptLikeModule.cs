using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Host.Tests.Routing;

/// <summary>
/// <c>USE hidden [named]</c> is routed as a script is, and takes an element from a key that it does not name.
/// </summary>
/// <param name="nested">Runs the command that takes it.</param>
internal sealed class ScriptLikeModule(INestedCommands nested) : IModule
{
    public string Name => "scriptlike";

    /// <summary>What happens on the node after the call was routed, and before it runs.</summary>
    public Action Meanwhile { get; set; } = () => { };

    /// <summary>Whether this node has learnt that the command opens keys that it does not name.</summary>
    public bool KnowsOfUnnamed { get; set; }

    /// <summary>What its reply waits for; null for nothing.</summary>
    public Task? Awaited { get; set; }

    public void Register(IModuleRegistry registry) => registry.AddCommands(
        new CommandSpec(
            "USE", -2, CommandFlags.RunsCommands, KeySpec.Range(2, -1).WithUnnamed(KeyUse.None, _ => KnowsOfUnnamed), Use)
            .Routed(CommandRouting.AllKeys));

    private Reply Use(in CommandCall call)
    {
        Meanwhile();
        if (Awaited is not null)
        {
            call.Session.HoldReply(Awaited);
        }

        using NestedCalls calls = nested.Begin(call);
        ReadOnlySpan<byte> name = "BAG.FIRST"u8;
        ReadOnlySpan<byte> key = call.Args[1];
        var take = new CommandArgs(
            (byte[])[.. name, .. key], (ArgumentRange[])[new(0, name.Length), new(name.Length, key.Length)]);
        return calls.TryRun(take, new RespWriter(), out _) ? Reply.Ok : Reply.None;
    }
}
