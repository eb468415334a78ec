using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Checkpoints;

/// <summary>Deletes the <see cref="StoredResets"/> that every replica has applied.</summary>
/// <remarks>It runs at the start of a checkpoint, so no row is written between its scan and its deletes. If the batch fails, the rows
/// stay until the next start. They do no harm.</remarks>
internal sealed class ResetSweeper(KeyspaceData data, WriteBatch batch)
{
    private const int RowsPerCheckpoint = 128 * 1024;

    /// <summary>Fewer adjacent rows are deleted one by one, because every later read has to look at a deleted range.</summary>
    private const int RangeAtLeast = 64;

    /// <summary>The first keys of the current run of obsolete rows.</summary>
    private readonly List<byte[]> _run = [];
    private int _rowsLeft;

    public static bool IsDue(StoredResets resets) => resets.Groups.Any(group => IsDue(resets, group));

    /// <exception cref="StorageException">The store failed.</exception>
    public void Sweep()
    {
        _rowsLeft = RowsPerCheckpoint;
        foreach (ResetGroup group in data.Resets.Groups.Where(group => IsDue(data.Resets, group)))
        {
            if (!TrySweep(group))
            {
                data.Checkpoints.Ask();
                return;
            }
        }
    }

    private static bool IsDue(StoredResets resets, ResetGroup group) =>
        group.Sweep is not null || group.Summary.Oldest <= resets.ObsoleteThrough(group.Partition, group.Origin);

    /// <returns>False if the next checkpoint has to continue.</returns>
    private bool TrySweep(ResetGroup group)
    {
        (byte[] from, RemovalSummary kept) = group.Sweep ?? (StorageKeys.Resets(group.Partition, group.Origin), new RemovalSummary());
        if (DeleteObsolete(group, from, kept) is { } next)
        {
            group.Sweep = (next, kept);
            return false;
        }

        lock (data.ShardOf(group.Partition).Lock)
        {
            group.EndSweep(kept);
            if (group.Summary.IsEmpty)
            {
                data.Resets.Remove(group);
            }
        }

        return true;
    }

    /// <returns>The first row that it has not seen; null if there is none.</returns>
    private byte[]? DeleteObsolete(ResetGroup group, byte[] from, RemovalSummary kept)
    {
        Stamp obsolete = data.Resets.ObsoleteThrough(group.Partition, group.Origin);
        byte[] end = StorageKeys.ResetsEnd(group.Partition, group.Origin);
        _run.Clear();
        using IStoreScan scan = data.Resets.Store.ScanOnce(from, end);
        while (scan.MoveNext())
        {
            if (_rowsLeft-- <= 0 || batch.ByteCount >= Limits.BatchBytes)
            {
                EndRun(scan.Key);
                return scan.Key.ToArray();
            }

            var reset = StoredReset.Read(scan.Key, scan.Value);
            if (reset.Version > obsolete)
            {
                EndRun(scan.Key);
                kept.Add(data.Resets.HashOf(reset), reset.Version);
            }
            else if (_run.Count < RangeAtLeast)
            {
                _run.Add(scan.Key.ToArray());
            }
        }

        EndRun(end);
        return null;
    }

    private void EndRun(ReadOnlySpan<byte> end)
    {
        if (_run.Count == RangeAtLeast)
        {
            batch.DeleteRange(_run[0], end);
        }
        else
        {
            _run.ForEach(key => batch.Delete(key));
        }

        _run.Clear();
    }
}
