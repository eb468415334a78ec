using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Jobs;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine;

/// <summary>The job that carries out the <see cref="RangeSweeps"/>, a batch of each in turn.</summary>
internal sealed class RangeSweeper(KeyspaceData data, SweepSlices slices)
{
    /// <summary>The leaves that are compacted while a lock is held.</summary>
    private const int CompactedLeaves = 256;

    /// <summary>The memory budget for each empty record that may await a checkpoint; they then take about a sixteenth.</summary>
    private const int BudgetPerEmptied = 4096;

    /// <summary>Fewer are not worth a checkpoint when the last sweep ends.</summary>
    private const int EmptiedMin = 4096;

    /// <summary>Such a batch ends before the next collection, and is sorted without arrays on the large object heap.</summary>
    private const int ShortBatch = 7 * 1024;

    private const int EmptiedMax = 128 * 1024;

    // The sweep whose batch is under way, or has failed.
    private RangeSweep? _current;

    /// <summary>A checkpoint takes long if clients have written much, so the batches are longer then.</summary>
    private long BatchLength => Math.Clamp(data.Memory.BytesMax / BudgetPerEmptied, 1, data.DirtyKeys < ShortBatch / 16 ? ShortBatch : EmptiedMax);

    /// <summary>Finishes the sweeps that a journal entry does not commute with. The others continue once the node serves.</summary>
    public void BeforeReplay(ReadOnlySpan<byte> entry)
    {
        foreach (RangeSweep sweep in data.RangeSweeps.All)
        {
            for (JournalEntry.RecordEnumerator record = JournalEntry.Records(entry); !sweep.Tombstone.IsSwept && record.MoveNext();)
            {
                if (sweep.Tombstone.WithCounters && (record.Partition == JournalEntry.EveryPartition || record.Name.SequenceEqual(sweep.Name)))
                {
                    data.RangeSweeps.FinishAll();
                }
            }
        }
    }

    public IEnumerable<JobStatus> SweepAll()
    {
        while (!data.RangeSweeps.IsEmpty)
        {
            // One that keeps failing goes last. Without pacing, a batch of each is one step.
            foreach (JobStatus step in data.RangeSweeps.All.OrderBy(sweep => sweep == _current).SelectMany(Advance))
            {
                if (data.Jobs.IsPaced || step == JobStatus.Checkpoint)
                {
                    yield return step;
                }
            }

            if (!data.RangeSweeps.IsEmpty)
            {
                yield return JobStatus.More;
            }
        }

        if (slices.Emptied.Count >= EmptiedMin)
        {
            yield return JobStatus.Checkpoint;
        }

        slices.Emptied = default;
    }

    private IEnumerable<JobStatus> Advance(RangeSweep sweep)
    {
        if (sweep.Tombstone.IsSwept)
        {
            yield break;
        }

        _current = sweep;
        Shard shard = data.ShardOf(sweep.Partition);
        if (sweep.NeedsCheckpoint || data.Memory.FillsBatch(shard, sweep.Partition) ||
            slices.Emptied.Count >= BatchLength || slices.Emptied.NameBytes >= data.Memory.WorkingBytes / 2)
        {
            // That unloads the records that stand for the removals so far.
            yield return JobStatus.Checkpoint;
            (slices.Emptied, sweep.NeedsCheckpoint) = (default, false);
        }

        // A sweep on disk spends most of its time outside the lock, so it only lets waiting calls go first.
        bool hasRead = slices.Run(sweep);
        _current = null;
        if (hasRead && data.Jobs.IsPaced)
        {
            shard.Queue.GiveWay();
        }

        yield return hasRead ? JobStatus.More : JobStatus.Pause;
        for (byte[]? from = []; from is not null && sweep is { Tombstone.IsSwept: true, Uncompacted: { } entry };)
        {
            from = Compact(entry, from);
            yield return JobStatus.Pause;
        }
    }

    /// <returns>Where to continue; null at the end.</returns>
    private byte[]? Compact(KeyEntry entry, byte[] from)
    {
        Shard shard = data.ShardOf(entry.Partition);
        lock (shard.Lock)
        {
            if (entry is not { IsDropped: false, Elements: { } elements })
            {
                return null;
            }

            byte[]? next = elements.Tree.Compact(from, CompactedLeaves);
            shard.Account(entry);
            return next;
        }
    }
}
