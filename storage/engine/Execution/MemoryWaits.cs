using System.Numerics;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Writes that would outgrow the bound of memory. They wait for a checkpoint, after which there is clean data
/// to drop. Those that have waited go on even if there is not, until together they have written half the working memory of a command.</summary>
internal sealed class MemoryWaits(KeyspaceData data, JournalLog journal)
{
    private readonly Queue<CallTicket> _waiting = new();
    private volatile bool _holdsPeers;

    // The end of the journal when the waiting writes were last resumed.
    private long _resumedAt;

    /// <summary>Whether peers are not to be asked for more records until the next checkpoint has ended.</summary>
    public bool HoldsPeers => _holdsPeers;

    /// <summary>Records of a peer were joined into a shard, whose lock is held.</summary>
    public void NoteJoined(Shard shard) => NoteJoined(1UL << shard.Index);

    /// <summary>The same for the shards of a mask.</summary>
    public void NoteJoined(ulong shards)
    {
        if (!_holdsPeers && IsExceeded(shards))
        {
            _holdsPeers = true;
            data.Checkpoints.AskNow();
        }
    }

    /// <summary>Holds a write back that comes upon more data than there may be: it waits for a checkpoint, and is
    /// then refused where it would take what others need.</summary>
    /// <param name="shards">The mask of the shards that it has locked.</param>
    /// <param name="grows">Whether it may add data.</param>
    /// <param name="ticket">The call.</param>
    /// <param name="writer">Receives the refusal.</param>
    /// <returns>Null when the write goes on.</returns>
    public ExecuteOutcome? Hold(ulong shards, bool grows, CallTicket ticket, RespWriter writer)
    {
        if (!ticket.HasWaitedForMemory)
        {
            return IsExceeded(shards) ? Park(ticket) : null;
        }

        if (ticket.AwaitsCheckpoint && grows && journal.End - Volatile.Read(ref _resumedAt) > Limits.WorkingBytes(data.Memory.BytesMax) / 2 &&
            IsExceeded(shards))
        {
            return Park(ticket);
        }

        ticket.AwaitsCheckpoint = false;

        // Nothing is dropped for it now: that may be what was brought in for this call.
        if (!grows || !Any(shards, static (memory, shard) => memory.IsFull(shard)) || data.Room.HasSome)
        {
            return null;
        }

        writer.Error(RespErrors.OutOfMemory);
        ticket.Finish();
        return ExecuteOutcome.Done;
    }

    private bool IsExceeded(ulong shards) => Any(shards, static (memory, shard) => memory.IsExceeded(shard));

    private bool Any(ulong shards, Func<MemoryBound, Shard, bool> holds)
    {
        while (shards != 0 && !holds(data.Memory, data.Shards[BitOperations.TrailingZeroCount(shards)]))
        {
            shards &= shards - 1;
        }

        return shards != 0;
    }

    private ExecuteOutcome Park(CallTicket ticket)
    {
        ticket.Park();
        ticket.HasWaitedForMemory = ticket.AwaitsCheckpoint = true;
        lock (_waiting)
        {
            _waiting.Enqueue(ticket);
        }

        data.Checkpoints.AskNow();
        return ExecuteOutcome.Parked;
    }

    /// <summary>Lets the writes that wait go on.</summary>
    public void Resume()
    {
        _holdsPeers = false;
        Volatile.Write(ref _resumedAt, journal.End);
        lock (_waiting)
        {
            while (_waiting.TryDequeue(out CallTicket? ticket))
            {
                ticket.Resume();
            }
        }
    }
}
