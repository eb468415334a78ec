using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>Prepares a peer's delete of a large collection in which many elements survive, or a blind write over many counters.
/// Joining it would hold all that it removes in memory, so that is removed first, in steps.</summary>
/// <remarks>The steps leave no tombstones: if a write that they remove arrives again, the delete removes or filters it.
/// They are not journaled. A checkpoint follows them, so a replay of the delete finds as little to remove as the join does.</remarks>
internal sealed class DeleteSweep(
    KeyspaceData data, CausalContext context, ShardLocks locks, ColdReader reader, Tombstones tombstones, ChangeCommit commit,
    MemoryWaits waits, ApplyLock applyLock)
{
    private const int StepBytes = 64 * 1024;

    private readonly KeyRange _ranges = new(data, reader);

    /// <summary>Sweeps for the deletes that have just been scanned and need it. No lock shard is held.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Run(Preload preload)
    {
        bool hasSwept = false;
        foreach (DeleteScan scan in preload.NewScans)
        {
            // A holder of the apply lock cannot wait for a checkpoint.
            if (!applyLock.IsHeld && NeedsSweep(scan))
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

    private bool NeedsSweep(DeleteScan scan) => scan.Overwrite is not null ||
        (Math.Max(scan.CoveredBytes, scan.InMemory.CoveredBytes) > data.Memory.WorkingBytes && LeavesMany(scan));

    private bool LeavesMany(DeleteScan scan)
    {
        lock (data.ShardOf(scan.Entry.Partition).Lock)
        {
            return IsCurrent(scan.Entry) && (scan is not { Survivors: { } stored, InMemory.Suffixes: { } resident } ||
                stored.From([]).Count(row => !resident.Contains(row.Suffix)) + resident.Count > data.ResidentElementsMax);
        }
    }

    private void Sweep(DeleteScan scan)
    {
        var joins = new RecordJoins(data, context, reader, tombstones, commit);
        for (byte[]? from = []; from is not null;)
        {
            applyLock.TryEnterShared(mayWait: true);
            try
            {
                from = Step(scan, from, joins);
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

    /// <returns>Where the next step begins; null after the last.</returns>
    private byte[]? Step(DeleteScan scan, byte[] from, RecordJoins joins)
    {
        KeyEntry entry = scan.Entry;
        using var rows = new PreloadedRange(data, reader, entry, from, StepBytes);
        using var section = new ApplySection(locks, applyLock);
        section.TryEnter(locks.Of(entry.Name), mayWait: true);
        if (!IsCurrent(entry))
        {
            return null;
        }

        section.BeginScan();
        List<StoredElement> records = _ranges.ReadToRemove(entry, from, _ranges.PreloadedEnd(entry, from), StepBytes, out byte[]? next);
        ILookup<bool, StoredElement> isCovered = records.Where(record => !_ranges.IsOther(record.Suffix)).ToLookup(record => !(scan.Overwrite is not null && record.State.HasCounter) && record.State.Cleared(scan.Delete).IsEmpty);
        try
        {
            foreach ((byte[] suffix, RecordState state) in isCovered[true])
            {
                if (!entry.Elements!.Knows(suffix))
                {
                    entry.Elements.Load(suffix, state);
                }

                joins.Effects.SetElement(entry, suffix, default);
            }

            if (scan.Overwrite is { } overwrite)
            {
                new OverwriteJoins(data, context, reader, joins).ReplaceElements(entry, isCovered[false], new OverwriteRecord(overwrite));
            }

            commit.Conclude(joins.Effects, ChangeCause.Peer);
        }
        catch (OutOfMemoryException e)
        {
            RecordJoins.Abort(e);
        }

        waits.NoteJoined(data.ShardOf(entry.Partition));
        return next;
    }

    private bool IsCurrent(KeyEntry entry) => entry is { IsDropped: false, Elements: not null } && !data.Unswept.IsStale(entry);
}
