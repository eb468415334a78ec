using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>
/// WAIT and WAITAOF: wait until what this connection wrote is safe in more places. Other nodes that own the data count as
/// replicas, and for WAIT the Redis replicas of this node too.
/// What the connection wrote through other nodes these have counted before; the smallest number holds.
/// </summary>
internal sealed class WaitCommands(IWriteProgress writes, ICheckpoints checkpoints, IRedisReplication replication)
{
    public Reply ForReplicas(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[1], out long wanted))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        if (!TryReadTimeout(call.Args[2], out long milliseconds, out Reply error))
        {
            return error;
        }

        Task? growth = writes.WhenAcknowledged();
        Task? acknowledged = replication.Acknowledgements?.WhenAcknowledged();
        long having = writes.Count(call).Having + CountRedisReplicas(call);
        if (having >= wanted || MustNotWait(call))
        {
            return Reply.Integer(having);
        }

        Task? recounted = writes.Recount(call.Session);
        Task[] changes = [.. new[] { growth, acknowledged, recounted }.OfType<Task>()];
        writes.RunAgainAfter(call.Session, changes.Length > 1 ? Task.WhenAny(changes) : changes.FirstOrDefault());
        return Reply.WaitForKeys(milliseconds);
    }

    public Reply ForDisks(in CommandCall call)
    {
        if (!RedisNumber.TryParseInt64(call.Args[1], out long local))
        {
            return Reply.Error(RespErrors.NotInteger);
        }

        if (local is < 0 or > 1)
        {
            return Reply.Error("ERR value is out of range, value must between 0 and 1"u8);
        }

        if (!RedisNumber.TryParseInt64(call.Args[2], out long wanted) || wanted < 0)
        {
            return Reply.Error("ERR value is out of range, must be positive"u8);
        }

        if (!TryReadTimeout(call.Args[3], out long milliseconds, out Reply error))
        {
            return error;
        }

        Task? growth = writes.WhenAcknowledged();
        (long Having, long Synced, long Local) safety = writes.Count(call);
        if (MustNotWait(call) || (safety.Synced >= wanted && safety.Local >= local))
        {
            call.Writer.Array(2);
            call.Writer.Integer(safety.Local);
            call.Writer.Integer(safety.Synced);
            return Reply.Written;
        }

        if (safety.Local < local && checkpoints.HasJournalFailed)
        {
            return Reply.Error(RespErrors.SyncFailed);
        }

        writes.RunAgainAfter(call.Session, growth);
        if (safety.Local < local)
        {
            writes.RunAgainAfter(call.Session, writes.WhenSynced(call.Session));
        }

        return Reply.WaitForKeys(milliseconds);
    }

    private static bool MustNotWait(in CommandCall call) => call.Retry == CallRetry.TimedOut || call.IsNested;

    private static bool TryReadTimeout(ReadOnlySpan<byte> text, out long milliseconds, out Reply error)
    {
        bool isNumber = RedisNumber.TryParseInt64(text, out milliseconds);
        error = !isNumber ? Reply.Error("ERR timeout is not an integer or out of range"u8)
            : milliseconds < 0 ? Reply.Error("ERR timeout is negative"u8)
            : Reply.None;
        return isNumber && milliseconds >= 0;
    }

    private int CountRedisReplicas(in CommandCall call) =>
        call.Session is IClientSession session && replication.Acknowledgements is { } replicas && writes.PositionsOf(call) is { } positions
            ? replicas.CountHaving(session, positions, isNew: call.Retry == CallRetry.None)
            : 0;
}
