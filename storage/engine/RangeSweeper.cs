using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>Schedules the slices of <see cref="RangeSweeps"/>, in turn, on a thread that lives while there are any. Without background
/// work, each tick runs one slice of each, until a call waits.</summary>
internal sealed class RangeSweeper(KeyspaceData data, SweepSlices slices, KeyspaceOptions options, ILogger logger)
    : IRangeSweeper, IAsyncDisposable
{
    /// <summary>Shard locks are not fair, so waiting calls need a pause to acquire them.</summary>
    private const int PauseMilliseconds = 1;

    private const int RetryMilliseconds = 1000;

    /// <summary>The leaves that are compacted while a lock is held.</summary>
    private const int CompactedLeaves = 256;

    /// <summary>The memory budget for each empty record that may await a checkpoint; they then take about a sixteenth.</summary>
    private const int BudgetPerEmptied = 4096;

    /// <summary>Fewer are not worth a checkpoint when the last sweep ends.</summary>
    private const int EmptiedMin = 4096;

    /// <summary>Such a batch ends before the next collection, and is sorted without arrays on the large object heap.</summary>
    private const int ShortBatch = 7 * 1024;

    private const int EmptiedMax = 128 * 1024;

    private static readonly byte[] Stalled = [.. "TRYAGAIN removing a trimmed range of this key has failed and will be retried; see the log"u8];

    // Held for a slice, and acquired before any shard lock.
    private readonly Lock _sweeping = new();
    private readonly Lock _lock = new();
    private readonly ManualResetEventSlim _stopped = new(initialState: false, spinCount: 0);
    private Task? _thread;
    private bool _hasBegun;

    /// <summary>Runs a checkpoint and waits for it.</summary>
    public Action Checkpoint { private get; set; } = null!;

    /// <summary>A checkpoint takes long if clients have written much, so the batches are longer then.</summary>
    private long BatchLength => Math.Clamp(data.Memory.BytesMax / BudgetPerEmptied, 1, data.DirtyKeys < ShortBatch / 16 ? ShortBatch : EmptiedMax);

    private bool IsPaced => _hasBegun && options.BackgroundWork;

    /// <summary>Finishes the sweeps that a journal entry does not commute with. The others continue once the node serves.</summary>
    public void BeforeReplay(ReadOnlySpan<byte> entry)
    {
        foreach (RangeSweep sweep in data.RangeSweeps.All)
        {
            for (JournalEntry.RecordEnumerator record = JournalEntry.Records(entry); !sweep.Tombstone.IsSwept && record.MoveNext();)
            {
                if (sweep.Tombstone.WithCounters && (record.Partition == JournalEntry.EveryPartition || record.Name.SequenceEqual(sweep.Name)))
                {
                    FinishAll();
                }
            }
        }
    }

    /// <summary>The journal is replayed.</summary>
    public void Begin()
    {
        _hasBegun = true;
        Wake(isAwaited: false);
    }

    public void Wake(bool isAwaited)
    {
        if (options.RunsInline && isAwaited)
        {
            FinishAll();
        }

        lock (_lock)
        {
            if (_hasBegun && !options.RunsInline && (isAwaited || options.BackgroundWork) && !data.RangeSweeps.IsEmpty && !_stopped.IsSet)
            {
                _thread ??= Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
        }
    }

    public void Tick()
    {
        foreach (RangeSweep sweep in data.RangeSweeps.All)
        {
            Advance(sweep);
        }
    }

    public void FinishAll()
    {
        foreach (RangeSweep sweep in data.RangeSweeps.All)
        {
            while (!sweep.Tombstone.IsSwept)
            {
                Advance(sweep);
            }
        }
    }

    /// <summary>Stops after the current slice. The checkpoint state lists the unfinished sweeps.</summary>
    public async ValueTask DisposeAsync()
    {
        Task? thread;
        lock (_lock)
        {
            _stopped.Set();
            thread = _thread;
        }

        await (thread ?? Task.CompletedTask).ConfigureAwait(false);
        _stopped.Dispose();
    }

    private void Run()
    {
        for (int turn = 0; Next(ref turn) is { } sweep; turn++)
        {
            try
            {
                Advance(sweep);
            }
            catch (Exception e) when (e is StorageException or IOException or RecordFormatException or OutOfMemoryException or OperationCanceledException)
            {
                lock (data.ShardOf(sweep.Partition).Lock)
                {
                    sweep.Refusal = Stalled;
                    sweep.ResumeCalls();
                }

                if (!_stopped.Wait(RetryMilliseconds))
                {
                    logger.LogError(e, "A trimmed range could not be removed; retrying.");
                }
            }
        }
    }

    private RangeSweep? Next(ref int turn)
    {
        lock (_lock)
        {
            if (data.RangeSweeps.All is [_, ..] all && !_stopped.IsSet)
            {
                return all[turn %= all.Count];
            }

            _thread = null;
            return null;
        }
    }

    private void Advance(RangeSweep sweep)
    {
        lock (_sweeping)
        {
            if (sweep.Tombstone.IsSwept)
            {
                return;
            }

            if (sweep.NeedsCheckpoint || data.Memory.FillsBatch(data.ShardOf(sweep.Partition), sweep.Partition) ||
                slices.Emptied.Count >= BatchLength || slices.Emptied.NameBytes >= data.Memory.WorkingBytes / 2)
            {
                Store();
                sweep.NeedsCheckpoint = false;
            }

            bool hasRead = slices.Run(sweep);
            Pause(sweep.Partition, isOnDisk: hasRead);
            if (sweep.Tombstone.IsSwept)
            {
                Compact(sweep.Uncompacted);
            }

            if (data.RangeSweeps.IsEmpty)
            {
                if (slices.Emptied.Count >= EmptiedMin)
                {
                    Store();
                }

                slices.Emptied = default;
            }
        }
    }

    private void Compact(KeyEntry? entry)
    {
        for (byte[]? from = []; entry is not null && from is not null && !_stopped.IsSet; Pause(entry.Partition, isOnDisk: false))
        {
            Shard shard = data.ShardOf(entry.Partition);
            lock (shard.Lock)
            {
                if (entry is not { IsDropped: false, Elements: { } elements })
                {
                    return;
                }

                from = elements.Tree.Compact(from, CompactedLeaves);
                shard.Account(entry);
            }
        }
    }

    /// <summary>Checkpoints the removals so far, which unloads the records that stood for them.</summary>
    private void Store()
    {
        Checkpoint();
        slices.Emptied = default;
    }

    /// <summary>A sweep on disk spends most of its time outside the lock, so it only lets waiting calls go first.</summary>
    private void Pause(ushort partition, bool isOnDisk)
    {
        if (!IsPaced)
        {
            return;
        }

        if (isOnDisk)
        {
            data.ShardOf(partition).Queue.GiveWay();
        }
        else
        {
            _stopped.Wait(PauseMilliseconds);
        }
    }
}
