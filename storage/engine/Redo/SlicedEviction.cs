using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Evicts a key that <see cref="KeyspaceCall.IsCostlyToDiscard"/>, as DEL would delete it.</summary>
internal static class SlicedEviction
{
    private static readonly CommandSpec Command = new("EVICT", 2, CommandFlags.Write, KeySpec.One, Evict);

    /// <param name="commands">Runs it.</param>
    /// <param name="database">The number of the key's database.</param>
    /// <param name="name">The key, as clients name it.</param>
    /// <param name="ending">Stops waiting for the result.</param>
    /// <returns>Whether the key was deleted.</returns>
    public static async Task<bool> RunAsync(SlicedCommands commands, int database, byte[] name, CancellationToken ending)
    {
        var reply = new RespWriter();
        var ticket = new CallTicket { WantsSlices = true, Seed = 0 };
        var session = new NodeSession { Database = database };
        while (!ending.IsCancellationRequested &&
            commands.Execute(Command, new CommandArgs(name, [default, new(0, name.Length)]), session, reply, ticket) == ExecuteOutcome.Parked)
        {
            await ticket.WhenReady().AsTask().WaitAsync(ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return reply.Written.SequenceEqual(":1\r\n"u8);
    }

    private static Reply Evict(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        bool existed = key.Discard();
        if (existed)
        {
            call.Keyspace.Notify(KeyspaceEvents.Evicted, "evicted", key.Name);
        }

        return Reply.Boolean(existed);
    }
}
