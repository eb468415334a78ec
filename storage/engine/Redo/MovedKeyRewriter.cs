using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Copies each collection whose head has moved onto itself, which gives it new dots and the digest of its name. Otherwise
/// peers would compute another digest, and those that have applied the old dots would take its elements for deleted.</summary>
internal static class MovedKeyRewriter
{
    /// <param name="store">Has all changes.</param>
    /// <param name="commands">Runs the copies.</param>
    /// <exception cref="IOException">A copy was refused.</exception>
    public static async Task RunAsync(IStore store, SlicedCommands commands)
    {
        foreach (byte[] stored in FindMoved(store))
        {
            var command = new CommandSpec("REWRITE", 2, CommandFlags.Write, KeySpec.One, (in CommandCall call) => Rewrite(call, stored));
            byte[] name = StoredName.ForClients(stored).ToArray();
            var reply = new RespWriter();

            // As for a master, nothing expires: the node may be following one.
            var ticket = new CallTicket { WantsSlices = true, Seed = 0, IsOfMaster = true };
            while (commands.Execute(command, new CommandArgs(name, [default, new(0, name.Length)]), new NodeSession(), reply, ticket) ==
                ExecuteOutcome.Parked)
            {
                await ticket.WhenReady().ConfigureAwait(false);
            }

            if (reply.Written is [(byte)'-', .. var error, _, _])
            {
                throw new IOException($"A renamed collection could not be rewritten for the cluster: {Encoding.UTF8.GetString(error)}");
            }
        }
    }

    private static Reply Rewrite(in CommandCall call, byte[] stored)
    {
        Key key = ((SlicedCall)call.Keyspace).OpenStored(stored);
        key.Delete();
        key.CopyTo(key);
        return Reply.Ok;
    }

    private static List<byte[]> FindMoved(IStore store)
    {
        List<byte[]> names = [];
        using IStoreScan heads = store.Scan([StorageKeys.Heads], [StorageKeys.Heads + 1]);
        while (heads.MoveNext())
        {
            if (HeadRow.Read(heads.Value) is { ObjectId: not 0 } head && CollectionRow.Read(head.Summary).DigestSeed != 0)
            {
                names.Add(StorageKeys.NameIn(heads.Key).ToArray());
            }
        }

        return names;
    }
}
