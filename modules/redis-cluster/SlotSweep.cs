using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Modules.RedisCluster;

/// <summary>Deletes the keys of some slots in batches, between which other clients are served.</summary>
internal sealed class SlotSweep(IKeyspaceCalls keyspace, SlotSet slots, IClientSession client)
{
    /// <summary>The memory that deleting a key takes until the commit.</summary>
    public const int BytesPerKey = 1024;

    private ulong _cursor;

    public static void Delete(KeyspaceCall call, byte[] name)
    {
        if (call.Open(name).Delete())
        {
            call.Notify(KeyspaceEvents.Generic, "del", name);
        }
    }

    /// <returns>An error reply, or null when all keys are deleted.</returns>
    public async Task<byte[]?> RunAsync(int[] databases, CancellationToken stop)
    {
        var step = new CommandSpec("SFLUSH", 1, CommandFlags.Write | CommandFlags.WholeKeyspace, KeySpec.None, DeleteBatch);
        ICallSequence calls = keyspace.Begin(database: 0);
        try
        {
            for (int i = 0; i < databases.Length; i += _cursor == 0 ? 1 : 0)
            {
                await Task.Yield();
                calls.Database = databases[i];
                byte[] reply = stop.IsCancellationRequested
                    ? CommandErrors.AsReply("ERR the node is stopping; only some of the keys were deleted"u8)
                    : await calls.RunAsync(step, "SFLUSH"u8.ToArray());
                if (reply is [(byte)'-', ..])
                {
                    return reply;
                }
            }

            return null;
        }
        catch (Exception e) when (e is StorageException or OutOfMemoryException)
        {
            return CommandErrors.AsReply(e is StorageException ? RespErrors.StorageFailed : RespErrors.OutOfMemory);
        }
        finally
        {
            calls.CreditWritesTo(client);
        }
    }

    private Reply DeleteBatch(in CommandCall call)
    {
        KeyspaceCall keys = call.Keyspace;
        List<byte[]> names = [];
        ulong next = keys.ScanKeys(_cursor, Math.Min(SlotKeys.Step, keys.WorkingBytes / BytesPerKey), (name, _) =>
        {
            if (slots.Contains(KeyAddress.SlotOf(name)))
            {
                names.Add(name.ToArray());
            }
        });
        names.ForEach(name => Delete(keys, name));
        keys.AfterCommit(() => _cursor = next);
        return Reply.Ok;
    }
}
