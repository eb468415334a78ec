namespace Marekvs.Storage.Engine;

/// <summary>Prepares a peer's delete of a large collection in which many elements survive, or a blind write over many counters.
/// Joining it would hold all that it removes in memory, so that is removed first, in steps.</summary>
/// <remarks>The steps leave no tombstones: if a write that they remove arrives again, the delete removes or filters it.
/// They are not journaled. A checkpoint follows them, so a replay of the delete finds as little to remove as the join does.</remarks>
internal sealed class DeleteSweep(
    KeyspaceData data, CausalContext context, ShardLocks locks, ColdReader reader, Tombstones tombstones, ChangeCommit commit,
    MemoryWaits waits, ApplyLock applyLock)
{
    private readonly KeyRange _ranges = new(data, reader);

    /// <summary>Sweeps for the deletes that have just been scanned and need it. No lock shard is held.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Run(Preload preload)
    {
        bool hasSwept = false;
        foreach (DeleteScan scan in preload.NewScans)
        {
            // A holder of the apply lock cannot wait for a checkpoint.
            if (!applyLock.IsHeld && scan.NeedsSweep)
            {
                Sweep(scan);
                hasSwept = true;
            }
        }

        if (hasSwept)
        {
            data.Jobs.ForcedCheckpoints.Run();
        }
    }

    private void Sweep(DeleteScan scan)
    {
        var joins = new RecordJoins(data, context, reader, tombstones, commit);
        scan.Sweep.Rewind();
        for (bool hasMore = true; hasMore;)
        {
            applyLock.TryEnterShared(mayWait: true);
            try
            {
                hasMore = Step(scan, joins);
            }
            finally
            {
                applyLock.ExitShared();
            }

            if (waits.HoldsPeers)
            {
                data.Jobs.ForcedCheckpoints.Run();
            }
        }
    }

    /// <returns>Whether there is more to do.</returns>
    private bool Step(DeleteScan scan, RecordJoins joins)
    {
        KeyEntry entry = scan.Entry;
        using PreloadedRange rows = scan.Sweep.Preload();
        using var section = new ApplySection(locks, applyLock);
        section.TryEnter(locks.Of(entry.Name), mayWait: true);
        if (entry is not { IsDropped: false, Elements: not null } || data.Unswept.IsStale(entry))
        {
            return false;
        }

        section.BeginScan();
        try
        {
            List<StoredElement> others = scan.Sweep.Remove(joins.Effects);
            if (scan.Overwrite is { } overwrite)
            {
                others.RemoveAll(record => _ranges.IsOther(record.Suffix));
                new OverwriteJoins(data, context, reader, joins)
                    .ReplaceElements(entry, others, new OverwriteRecord(overwrite));
            }

            commit.Conclude(joins.Effects, ChangeCause.Peer);
        }
        catch (OutOfMemoryException e)
        {
            RecordJoins.Abort(e);
        }

        waits.NoteJoined(data.ShardOf(entry.Partition));
        return !scan.Sweep.IsDone;
    }
}
