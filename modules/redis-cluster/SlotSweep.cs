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

    private static readonly CommandSpec DeleteOne = new CommandSpec("SFLUSH", 2, CommandFlags.Write, KeySpec.One, static (in call) =>
    {
        Delete(call.Keyspace, call.Open(call.Args[1]));
        return Reply.Ok;
    }).Sliced(Slicing.Replacement);

    // Keys that the last batch has left to a command of their own, which can run in slices.
    private readonly Queue<byte[]> _costly = [];
    private ulong _cursor;

    /// <returns>False if the key has too many counters for this call, and may be left to a sweep.</returns>
    public static bool TryDelete(KeyspaceCall call, byte[] name, bool maySweep = true)
    {
        Key key = call.Open(name);
        if (maySweep && call.IsCostlyToDiscard(key))
        {
            return false;
        }

        Delete(call, key);
        return true;
    }

    /// <returns>An error reply, or null when all keys are deleted.</returns>
    public async Task<byte[]?> RunAsync(int[] databases, CancellationToken stop)
    {
        var step = new CommandSpec("SFLUSH", 1, CommandFlags.Write | CommandFlags.WholeKeyspace, KeySpec.None, DeleteBatch);
        ICallSequence calls = keyspace.Begin(database: 0);
        try
        {
            for (int i = 0; i < databases.Length; i += _cursor == 0 && _costly.Count == 0 ? 1 : 0)
            {
                await Task.Yield();
                calls.Database = databases[i];
                byte[] reply = stop.IsCancellationRequested
                    ? CommandErrors.AsReply("ERR the node is stopping; only some of the keys were deleted"u8)
                    : _costly.TryDequeue(out byte[]? name) ? await calls.RunAsync(DeleteOne, "SFLUSH"u8.ToArray(), name)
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

    private static void Delete(KeyspaceCall call, Key key)
    {
        if (key.Delete())
        {
            call.Notify(KeyspaceEvents.Generic, "del", key.Name);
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
        names.RemoveAll(name => TryDelete(keys, name));
        keys.AfterCommit(() =>
        {
            _cursor = next;
            names.ForEach(_costly.Enqueue);
        });
        return Reply.Ok;
    }
}
