using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>Prepares a peer's delete of a paged collection in which many elements survive. Joining it would hold all the others in memory,
/// so they are removed first, in steps.</summary>
/// <remarks>Only applied writes are removed, which need no tombstone; nor do those of a cached key, which takes one update at a time.
/// The steps are not journaled. A checkpoint follows them, so a replay of the delete finds as little to remove as the join does.</remarks>
internal sealed class DeleteSweep(
    KeyspaceData data, CausalContext context, ShardLocks locks, ColdReader reader, Tombstones tombstones, ChangeCommit commit,
    MemoryWaits waits, ApplyLock applyLock, Action checkpoint)
{
    private const int StepBytes = 64 * 1024;

    private readonly KeyRange _ranges = new(data, reader);

    /// <summary>Sweeps for the deletes that have just been scanned and need it. No lock shard is held.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Run(Preload preload)
    {
        foreach (DeleteScan scan in preload.NewScans)
        {
            // A holder of the apply lock cannot wait for a checkpoint.
            if (scan.CoveredBytes > Limits.WorkingBytes(data.Memory.BytesMax) && !applyLock.IsHeld && LeavesMany(scan))
            {
                Sweep(scan);
            }
        }
    }

    private bool LeavesMany(DeleteScan scan)
    {
        lock (data.ShardOf(scan.Entry.Partition).Lock)
        {
            if (!IsCurrent(scan.Entry))
            {
                return false;
            }

            IEnumerable<StoredElement> changed = scan.Entry.Elements!
                .Changed(low: [], [StorageKeys.BehindAllTags], reverse: false, long.MaxValue, isFlushing: true)
                .Where(record => !_ranges.IsOther(record.Suffix) && !record.State.Cleared(scan.Delete).IsEmpty);
            return scan.Survivors is not { } stored || stored.From([]).Concat(changed).Skip(data.ResidentElementsMax).Any();
        }
    }

    private void Sweep(DeleteScan scan)
    {
        var effects = new CallEffects(data, tombstones);
        for (byte[]? from = []; from is not null;)
        {
            applyLock.TryEnterShared(mayWait: true);
            try
            {
                from = Step(scan, from, effects);
            }
            finally
            {
                applyLock.ExitShared();
            }

            if (from is null || waits.HoldsPeers)
            {
                checkpoint();
            }
        }
    }

    /// <returns>Where the next step begins; null after the last.</returns>
    private byte[]? Step(DeleteScan scan, byte[] from, CallEffects effects)
    {
        KeyEntry entry = scan.Entry;
        using var section = new ApplySection(locks, applyLock);
        section.TryEnter(locks.Of(entry.Name), mayWait: true);
        if (!IsCurrent(entry))
        {
            return null;
        }

        section.BeginScan();
        var settled = new VersionVector();
        foreach ((Origin origin, Stamp applied) in (context.Presence.IsHeld(entry.Partition) ? context.AppliedIn(entry.Partition) : scan.Delete).Entries)
        {
            settled.Raise(origin, Stamp.Min(applied, scan.Delete[origin]));
        }

        List<StoredElement> records = _ranges.Read(entry, from, to: null, StepBytes, out byte[]? next);
        try
        {
            foreach ((byte[] suffix, RecordState state) in records.Where(record => !_ranges.IsOther(record.Suffix) && record.State.Cleared(settled).IsEmpty))
            {
                if (!entry.Elements!.Knows(suffix))
                {
                    entry.Elements.Load(suffix, state);
                }

                effects.SetElement(entry, suffix, default);
            }

            commit.Conclude(effects, ChangeCause.Peer);
        }
        catch (OutOfMemoryException e)
        {
            RecordJoins.Abort(e);
        }

        waits.NoteJoined(data.ShardOf(entry.Partition));
        return next;
    }

    private bool IsCurrent(KeyEntry entry) =>
        entry is { IsDropped: false, Elements.IsPaged: true } && !data.Unswept.IsStale(entry) &&
        (context.Presence.IsHeld(entry.Partition) || !context.Presence.IsWhole(entry.Partition));
}
