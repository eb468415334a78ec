using System.Numerics;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>Writes that would outgrow the bound of memory. They wait for a checkpoint, after which there is clean data
/// to drop. Those that have waited go on even if there is not, until together they have written half the working memory of a command.</summary>
internal sealed class MemoryWaits(KeyspaceData data, JournalLog journal)
{
    /// <summary>A stream continues after this long without a checkpoint, since the node may be closing.</summary>
    private const int PauseMillisecondsMax = 3000;

    private readonly Queue<CallTicket> _waiting = new();
    private volatile bool _holdsPeers;
    private volatile bool _pausesStreams;

    // The end of the journal when the waiting writes were last resumed.
    private long _resumedAt;
    private long _loadedSinceResume;

    /// <summary>Whether peers are not to be asked for more records until the next checkpoint has ended.</summary>
    public bool HoldsPeers => _holdsPeers;

    /// <summary>Whether even the entries that have arrived must wait. A window of small records takes many times its size once applied.</summary>
    public bool PausesStreams => _pausesStreams;

    private long BytesSinceResume => journal.End - Volatile.Read(ref _resumedAt);

    /// <summary>Blocks while <see cref="PausesStreams"/>; no lock may be held.</summary>
    public void PauseStream()
    {
        lock (_waiting)
        {
            if (_pausesStreams && !Monitor.Wait(_waiting, PauseMillisecondsMax))
            {
                ResumeStreams();
            }
        }
    }

    /// <summary>Applies nothing more of peers until a checkpoint has ended.</summary>
    public void PausePeers()
    {
        _holdsPeers = _pausesStreams = true;
        data.Checkpoints.AskNow();
    }

    /// <summary>Old values were loaded for a peer's entry. Even a tiny one can keep them in memory until the next checkpoint.</summary>
    public void NoteLoaded(long bytes) => Interlocked.Add(ref _loadedSinceResume, bytes);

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
        else if (_holdsPeers && BytesSinceResume + Volatile.Read(ref _loadedSinceResume) > Limits.BatchBytes &&
            Any(shards, static (memory, shard) => memory.IsFarExceeded(shard)))
        {
            _pausesStreams = true;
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
            return IsExceeded(shards) && (grows || !MaySkipCheckpoint()) ? Park(ticket) : null;
        }

        if (ticket.AwaitsCheckpoint && grows && BytesSinceResume > Limits.WorkingBytes(data.Memory.BytesMax) / 2 && IsExceeded(shards))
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

    /// <summary>Whether a call that has run out of memory should run once more: the ceiling has fallen, and keys have yet to follow it.</summary>
    public bool MayRetry(CallTicket ticket) => !ticket.HasRunOutOfMemory && Array.Exists(data.Shards, data.Memory.NeedsRelief);

    /// <summary>Parks that call until the keys are unloaded, including those of the shards that it had locked.</summary>
    public ExecuteOutcome ParkForUnloading(CallTicket ticket)
    {
        Action resume = ticket.Resume;
        Task unloaded = new KeyUnloader(data).UnloadAllAsync();
        ticket.HasRunOutOfMemory = true;
        ticket.Park();
        unloaded.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(resume);
        return ExecuteOutcome.Parked;
    }

    private void ResumeStreams()
    {
        _pausesStreams = false;
        Volatile.Write(ref _resumedAt, journal.End);
        Volatile.Write(ref _loadedSinceResume, 0);
        Monitor.PulseAll(_waiting);
    }

    /// <summary>A checkpoint that fails frees nothing, and on a full disk it may need the deletes that would wait for it.</summary>
    private bool MaySkipCheckpoint() => data.Checkpoints.AreFailing && data.Memory.IsBelowCeiling && data.Room.HasSome;

    private bool IsExceeded(ulong shards) => BitOperations.IsPow2(shards)
        ? data.Memory.IsExceeded(data.Shards[BitOperations.TrailingZeroCount(shards)])
        : Any(shards, static (memory, shard) => memory.IsExceeded(shard));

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
        if (ticket.Supplies.Bytes >= HeapRoom.AskFrom)
        {
            // Any number of writes may wait, and the checkpoint could not unload what they pin.
            ticket.Supplies.Unpin();
        }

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
        lock (_waiting)
        {
            ResumeStreams();
            while (_waiting.TryDequeue(out CallTicket? ticket))
            {
                ticket.Resume();
            }
        }
    }
}
