namespace Marekvs.Storage.Engine;

/// <summary>The job that carries out the <see cref="RangeSweeps"/>, a batch of each in turn.</summary>
internal sealed class RangeSweeper(KeyspaceData data, RangeSweepBatches batches)
{
    /// <summary>Less is not worth a checkpoint when the last sweep ends.</summary>
    private const int EmptiedBytesMin = 1024 * 1024;

    private const int EmptiedBytesMax = 32 * 1024 * 1024;

    // The sweep whose batch is under way, or has failed.
    private RangeSweep? _current;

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

        (long emptied, batches.EmptiedBytes) = (batches.EmptiedBytes, 0);
        if (emptied >= EmptiedBytesMin)
        {
            yield return JobStatus.Checkpoint;
        }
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
            batches.EmptiedBytes >= Math.Min(EmptiedBytesMax, data.Memory.WorkingBytes / 2))
        {
            // That unloads the records that stand for the removals so far.
            yield return JobStatus.Checkpoint;
            (batches.EmptiedBytes, sweep.NeedsCheckpoint) = (0, false);
        }

        // A sweep on disk spends most of its time outside the lock, so it only lets waiting calls go first.
        bool hasRead = batches.Run(sweep);
        _current = null;
        if (hasRead && data.Jobs.IsPaced)
        {
            shard.Queue.GiveWay();
        }

        yield return hasRead ? JobStatus.More : JobStatus.Pause;
    }
}
