using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Runs checkpoints, one at a time: when they are due, and when someone asks. What reached the disk of the store
/// lets the journal go.</summary>
/// <param name="data">What is carried to the store.</param>
/// <param name="store">The store.</param>
/// <param name="journal">The journal.</param>
/// <param name="pace">How often.</param>
/// <param name="time">The clock.</param>
/// <param name="state">What the node says of itself.</param>
/// <param name="waits">Writes that wait for a checkpoint.</param>
/// <param name="retainedFrom">From where on peers need the journal.</param>
internal sealed class CheckpointRounds(
    KeyspaceData data,
    IStore store,
    JournalLog journal,
    CheckpointPace pace,
    TimeProvider time,
    NodeState state,
    MemoryWaits waits,
    Func<long> retainedFrom) : IDisposable
{
    /// <summary>The store is made durable on the way once the journal is this many segments ahead of it.</summary>
    private const int SegmentsAheadMax = 4;

    /// <summary>So many deleted keys start a round early, since each stays in memory until then.</summary>
    private const int DeletedKeysMax = 50_000;

    /// <summary>So do dirty blocks that take one in so many bytes of memory: the round then ends before writes have to wait for it.</summary>
    private const int DirtyShare = 3;

    /// <summary>About what a checkpoint writes for a key that has expired, which the journal does not show.</summary>
    private const long DirtyKeyBytes = 64;

    /// <summary>The store is made durable while nothing is written once the journal is so far ahead of it: it lets go
    /// of what it holds in memory, and the next start has little to replay.</summary>
    private const long AheadMaxWhenQuiet = 8L * 1024 * 1024;

    /// <summary>A node that has journaled so much since the last round is under load.</summary>
    private const long AheadUnderLoad = 2L * 1024 * 1024;

    /// <summary>A load has ended once nothing has been written for this long. A shorter pause starts no checkpoint.</summary>
    private static readonly TimeSpan QuietFor = TimeSpan.FromSeconds(3);

    /// <summary>Measuring the disk's reserve lists the store's files, so it is done at most this often, and only after a change.</summary>
    private static readonly TimeSpan ReserveInterval = TimeSpan.FromSeconds(1);

    /// <summary>Deletes within this time share one compaction.</summary>
    private static readonly TimeSpan ReclaimInterval = TimeSpan.FromSeconds(20);

    /// <summary>How long a store that ran out of space may take to resume by itself. A failed compaction frees its files within a second,
    /// and RocksDB checks for space every five.</summary>
    private static readonly TimeSpan ResumeWithin = TimeSpan.FromSeconds(10);

    private readonly Checkpointer _checkpointer = new(data, journal, store, state, pace.Writers);
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly CancellationTokenSource _giveUp = new();
    private readonly TaskCompletionSource _storeFailed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private long _position;
    private long _end;
    private long _endAt = time.GetTimestamp();
    private long _quietFlushAt;
    private long _dueAt;
    private long _flushedTo;
    private long _releasedTo;
    private long? _reclaiming;
    private long _reclaimedAt = time.GetTimestamp();
    private (long Bytes, long At) _reserve = (0, time.GetTimestamp());
    private (long End, long Flushed, long Stored) _measured;
    private long? _outOfSpaceAt;
    private bool _wasTight;
    private long _failures;
    private long _lastAt = time.GetUtcNow().ToUnixTimeMilliseconds();
    private long _endedAt = time.GetTimestamp();
    private long _caughtUpAt = time.GetTimestamp();
    private long _lastMilliseconds;

    public long Failures => Volatile.Read(ref _failures);

    /// <summary>When the last one ended: unix milliseconds.</summary>
    public long LastAt => Volatile.Read(ref _lastAt);

    public long LastMilliseconds => Volatile.Read(ref _lastMilliseconds);

    /// <summary>Completes when the store takes nothing more until it is opened again.</summary>
    public Task WhenStoreFailed => _storeFailed.Task;

    /// <inheritdoc cref="Checkpointer.BatchBytes"/>
    public long BatchBytes => _checkpointer.BatchBytes;

    public bool IsRunning => _gate.CurrentCount == 0;

    /// <summary>Whether no round runs, and none is to come for what clients have written.</summary>
    public bool HasCaughtUp => !IsRunning && journal.End == Volatile.Read(ref _position) &&
        (journal.End - _flushedTo <= AheadMaxWhenQuiet || journal.End == _quietFlushAt);

    /// <summary>From where on the journal has to stay. On a full disk nothing is kept for peers that are behind: they compare
    /// instead.</summary>
    private long Needed => journal.IsTight ? _flushedTo : Math.Min(_flushedTo, retainedFrom());

    private bool IsReclaimDue => _reclaiming is null && journal.Room.IsReclaimDue;

    private bool HoldsMuchMemory =>
        data.Shards.Sum(static shard => shard.DirtyBlockBytes) > data.Memory.BytesMax / DirtyShare || HoldsMostlyDeletes;

    /// <summary>Deleted keys have to be three quarters of the dirty ones. With short TTLs, each round would otherwise store the new keys,
    /// whose expiry would start the next.</summary>
    private bool HoldsMostlyDeletes =>
        data.Shards.Sum(static shard => shard.Deleted) is > DeletedKeysMax and var deleted && deleted > data.DirtyKeys / 4 * 3;

    private bool HasMuchToReplay => journal.End - _flushedTo > (long)SegmentsAheadMax * pace.SegmentBytes;

    /// <summary>Bounds the rounds, since the node closes: what is not written then stays with the journal.</summary>
    /// <param name="length">How long they may take from now on.</param>
    /// <returns>Takes the bound back.</returns>
    public ITimer EndWithin(TimeSpan length) => time.CreateTimer(
        static rounds => ((CheckpointRounds)rounds!)._giveUp.Cancel(), this, length, Timeout.InfiniteTimeSpan);

    /// <summary>The store has everything up to a position of the journal.</summary>
    public void BeginAt(long position)
    {
        Volatile.Write(ref _position, position);
        journal.Stored = _flushedTo = (long)store.DurableWatermark;
        journal.Room.Begin(store.BatchBytes, () => store.SizeBytes, () => store.CompactionBytes);
    }

    /// <summary>Runs one if it is due.</summary>
    /// <exception cref="StorageException">The store failed; nothing is lost, the journal has it all.</exception>
    public async ValueTask<JobStatus> RunDueAsync()
    {
        if (journal.HasFailed)
        {
            // The store must not hold what the journal may lose. Whoever waits for memory is refused.
            waits.Resume();
            return JobStatus.Idle;
        }

        if (_reclaiming is { } reclaimed && !store.IsReclaiming)
        {
            journal.Room.NoteReclaimed(reclaimed);
            _reclaiming = null;
        }

        long ahead = journal.End - Volatile.Read(ref _position);
        TimeSpan elapsed = time.GetElapsedTime(Volatile.Read(ref _endedAt));
        (_end, _endAt) = journal.End == _end ? (_end, _endAt) : (journal.End, time.GetTimestamp());
        _caughtUpAt = ahead == 0 ? time.GetTimestamp() : Math.Max(_caughtUpAt, Volatile.Read(ref _endedAt));
        bool isTime = (elapsed >= pace.Interval && !MayWait(ahead)) || HoldsMuchMemory;

        // What is not stored takes room twice, so a tight disk does not let it pile up.
        bool isTight = journal.IsTight && journal.End != _flushedTo;
        bool isRequested = data.Checkpoints.Take() || (isTight && (!_wasTight || journal.End - _dueAt >= journal.Room.SmallBytes));
        _wasTight = isTight;

        // What expires is not journaled, and must leave the store all the same.
        bool isBehind = ahead != 0 || data.DirtyKeys > 0 || data.TombstoneRows.UnsavedBytes > 0 || IsReclaimDue ||
            data.Subscriptions is { HasUnsaved: true };
        bool isFlushDue = state.AwaitsFlush || (time.GetElapsedTime(_endAt) >= QuietFor && _end != _quietFlushAt &&
            _end - _flushedTo > AheadMaxWhenQuiet);
        if (isRequested || (isTime && (isBehind || state.Clears.HasObsoleteRows)) || ahead >= pace.Bytes || isFlushDue)
        {
            (_quietFlushAt, _dueAt) = (isFlushDue ? _end : _quietFlushAt, journal.End);
            (long deletes, bool reclaims) = (journal.Room.Deletes, IsReclaimDue);
            await RunAsync(flush: isTight || reclaims || isFlushDue || HasMuchToReplay, CancellationToken.None).ConfigureAwait(false);
            if (reclaims || (_reclaiming is null && !journal.IsWritable))
            {
                _reclaiming = deletes;
                Reclaim();
            }
        }
        else if (Needed > _releasedTo && _gate.Wait(0))
        {
            // Peers say that they have it only after their own checkpoints, and the next one here may be long in coming.
            try
            {
                Release();
            }
            finally
            {
                _gate.Release();
            }
        }

        // Another may have been asked for meanwhile.
        return data.Checkpoints.IsPending && !data.Jobs.IsInline ? JobStatus.More : JobStatus.Idle;
    }

    /// <summary>Has the store free the space of deleted rows at intervals. <see cref="DiskRoom"/> hears only of clients' deletes, not of
    /// expiry, so this runs on a full disk too.</summary>
    public void ReclaimIfDue()
    {
        if (time.GetElapsedTime(_reclaimedAt) < ReclaimInterval || IsRunning || journal.HasFailed)
        {
            return;
        }

        _reclaimedAt = time.GetTimestamp();
        Between(store.ReclaimDeleted);
    }

    /// <summary>Keeps the disk's reserve from other programs, except while the store needs it.</summary>
    public void HoldReserve()
    {
        if (time.GetElapsedTime(_reserve.At) >= ReserveInterval && _measured != (journal.End, _flushedTo, store.SizeBytes))
        {
            _measured = (journal.End, _flushedTo, store.SizeBytes);
            _reserve = (journal.Room.MeasureReserve(journal.End - _flushedTo), time.GetTimestamp());
        }

        if (_reserve.Bytes > 0 && (IsRunning || store.IsWriting))
        {
            journal.Room.ReleaseBallastIfShort();
        }

        // A checkpoint may need more than was estimated.
        journal.Room.HoldBallast(data.Checkpoints.AreFailing ? 0 : _reserve.Bytes);
    }

    /// <summary>Runs one, after the one that is under way.</summary>
    /// <param name="flush">Also makes it durable.</param>
    /// <param name="cancellation">Gives up waiting.</param>
    /// <exception cref="StorageException">The store failed; nothing is lost, the journal has it all.</exception>
    public async Task RunAsync(bool flush, CancellationToken cancellation)
    {
        await _gate.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            Task round = data.Jobs.IsInline ? RunTimed(flush) : Task.Run(() => RunTimed(flush), CancellationToken.None);
            await round.ConfigureAwait(false);
            data.Checkpoints.Complete();
        }
        catch (Exception e) when (e is StorageException or IOException)
        {
            Interlocked.Increment(ref _failures);
            data.Checkpoints.NoteFailure();
            if (e is StorageException failure)
            {
                ReopenIfNeeded(failure);
            }

            throw;
        }
        finally
        {
            Volatile.Write(ref _lastAt, time.GetUtcNow().ToUnixTimeMilliseconds());
            Volatile.Write(ref _endedAt, time.GetTimestamp());
            _gate.Release();
            waits.Resume();
        }
    }

    /// <summary>Looks at the store while no round changes it or lets go of the journal.</summary>
    public T Between<T>(Func<T> look, CancellationToken cancellation)
    {
        _gate.Wait(cancellation);
        try
        {
            return look();
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>The same for what has no result.</summary>
    public void Between(Action use) => Between(
        () =>
        {
            use();
            return true;
        },
        CancellationToken.None);

    /// <summary>Makes the store what the data is at one moment. Rounds catch up for as long as they get shorter; the last
    /// takes what is left while nothing changes, and writes it when calls run again.</summary>
    /// <param name="atOnce">Lets nothing change while it calls what takes the changes.</param>
    /// <param name="look">Looks at the store before another round changes it.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StorageException">The store failed; nothing is lost.</exception>
    public void RunAtOneMoment(Action<Action> atOnce, Action look, CancellationToken cancellation)
    {
        _gate.Wait(cancellation);
        try
        {
            for (long before = long.MaxValue, ahead; (ahead = journal.End - _position) < before - (before / 4); before = ahead)
            {
                cancellation.ThrowIfCancellationRequested();
                Run(watermark: null);
            }

            Run(watermark: null, atOnce);
            look();
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Runs one at once, while nobody else does.</summary>
    /// <param name="watermark">The journal position that the store then agrees with; the end, when not given.</param>
    /// <param name="atOnce">See <see cref="RunAtOneMoment"/>.</param>
    /// <exception cref="StorageException">The store failed; nothing is lost.</exception>
    public void Run(long? watermark, Action<Action>? atOnce = null)
    {
        journal.Room.ReleaseBallastForCheckpoint(journal.End - _flushedTo + (data.DirtyKeys * DirtyKeyBytes));
        bool isStored = false;
        data.Moves.BeginCheckpoint(partition => data.ShardOf(partition).Lock);
        try
        {
            (CheckpointState taken, long position) = state.Take(watermark);
            _checkpointer.Run(taken, position, atOnce, _giveUp.Token);
            Volatile.Write(ref _position, position);
            isStored = true;
        }
        finally
        {
            data.Moves.EndCheckpoint(isStored);
        }
    }

    public void Dispose()
    {
        _gate.Dispose();
        _giveUp.Dispose();
    }

    /// <summary>Under load a round waits beyond its time: what is written again meanwhile goes to the store once. A start
    /// has no more to replay for it, and no key expires later. Idle time before the load does not count.</summary>
    private bool MayWait(long ahead) => time.GetElapsedTime(_caughtUpAt) < pace.IntervalUnderLoad &&
        ahead >= AheadUnderLoad && time.GetElapsedTime(_endAt) < QuietFor && !HasMuchToReplay;

    /// <summary>The disk is full: nothing is written that would have the store tidy up by itself.</summary>
    private void Reclaim()
    {
        try
        {
            journal.Room.ReleaseBallastIfShort();
            store.Reclaim();
        }
        catch (StorageException e) when (e.HoldsUnwritten)
        {
            ReopenIfNeeded(e);
        }
    }

    /// <summary>Reopening disconnects all clients.</summary>
    private void ReopenIfNeeded(StorageException failure)
    {
        bool isStuck = failure.HoldsUnwritten && time.GetElapsedTime(_outOfSpaceAt ??= time.GetTimestamp()) >= ResumeWithin;
        if (failure.MustReopen || (isStuck && journal.Room.HasLessToStore))
        {
            _storeFailed.TrySetResult();
        }
    }

    private void Release()
    {
        long needed = Needed;
        journal.Release(needed);
        _releasedTo = needed;
    }

    private Task RunTimed(bool flush)
    {
        long started = time.GetTimestamp();
        Run(watermark: null);
        data.Memory.Relieve();
        if (flush)
        {
            store.Flush();
            _outOfSpaceAt = null;
            state.NoteDurable();
            journal.Stored = _flushedTo = (long)store.DurableWatermark;
            Release();
        }

        Volatile.Write(ref _lastMilliseconds, (long)time.GetElapsedTime(started).TotalMilliseconds);
        return Task.CompletedTask;
    }
}

/// <summary>How often checkpoints are made.</summary>
/// <param name="Interval">At least so often while there is something to write.</param>
/// <param name="IntervalUnderLoad">The same while much is written, if it is longer.</param>
/// <param name="Bytes">Whenever this much journal was written since the last.</param>
/// <param name="SegmentBytes">Bytes of a segment of the journal.</param>
/// <param name="Writers">See <see cref="KeyspaceOptions.CheckpointWriters"/>.</param>
internal sealed record CheckpointPace(TimeSpan Interval, TimeSpan IntervalUnderLoad, long Bytes, int SegmentBytes, int Writers);
