using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>Returns the <see cref="StoredRemovals"/> that every replica has applied to the <see cref="TombstoneTable"/>, to be pruned.</summary>
/// <param name="data">The data.</param>
/// <param name="context">Says what every replica has applied.</param>
/// <param name="reader">Loads the keys.</param>
/// <param name="prune">Gives a record of the table its turn at once, so that its key is not kept in memory.</param>
internal sealed class RemovalSweeper(KeyspaceData data, CausalContext context, ColdReader reader, Action<Tombstone> prune)
{
    private const int RowsPerRound = 8 * 1024;

    private readonly Preload _preload = new(data, reader);
    private IEnumerator<TombstoneRow>? _rows;

    /// <summary>The value of <see cref="CheckpointRequests.Completed"/> when it had to pause, or had seen all rows.</summary>
    private long _pausedAt = -1;

    /// <exception cref="StorageException">The store failed; the next round starts from the first row.</exception>
    public void Sweep()
    {
        long checkpoints = data.Checkpoints.Completed;
        bool isPaused = _pausedAt == checkpoints && data.Tombstones.UnsavedCount > 0;
        if (isPaused || (_rows is null && !Array.Exists(data.Removals.Oldest(), oldest => IsDue(oldest.Key, oldest.Value))))
        {
            return;
        }

        (IEnumerator<TombstoneRow> rows, _rows) = (_rows ?? data.Removals.Sweep().GetEnumerator(), null);
        bool hasRoom = true;
        for (int left = RowsPerRound; left > 0 && hasRoom; left--)
        {
            if (!rows.MoveNext())
            {
                _pausedAt = checkpoints;
                return;
            }

            hasRoom = Visit(rows.Current);
        }

        _rows = rows;
        if (!hasRoom)
        {
            _pausedAt = checkpoints;
            data.Checkpoints.Ask();
        }
    }

    /// <summary>The owners have those of a partition that has left this node.</summary>
    private bool IsDue(ushort partition, Stamp removed) => !context.Presence.IsWhole(partition) || removed <= context.StableIn(partition);

    /// <summary>A stable deadline need not be final yet. Its key would be loaded in vain.</summary>
    private bool IsOpen(TombstoneRow doubt) => context.Presence.IsWhole(doubt.Partition) && doubt.Removed.UnixMilliseconds > context.ReapedThrough;

    /// <returns>False if a checkpoint has to make room for further changes.</returns>
    private bool Visit(TombstoneRow row)
    {
        ulong hash = data.HashOf(row.Partition, row.Name);
        if (!IsDue(row.Partition, row.Removed) || (row.IsOfDoubt && IsOpen(row)))
        {
            data.Removals.Keep(hash, row.Removed);
            return true;
        }

        if (Relist(row, hash) is { } record)
        {
            prune(record);
        }

        return data.Tombstones.UnsavedCount <= 2 * data.Memory.BatchRows && !data.Memory.IsFarExceeded(data.ShardOf(row.Partition));
    }

    /// <returns>Null if its key has been deleted.</returns>
    private Tombstone? Relist(TombstoneRow row, ulong hash)
    {
        try
        {
            for (; ; _preload.Load())
            {
                lock (data.ShardOf(row.Partition).Lock)
                {
                    if (_preload.NeedKey(row.Partition, row.Name) is { } entry)
                    {
                        var record = new Tombstone(entry, row.Suffix);
                        data.Tombstones.Add(record, hasRow: true);
                        return record;
                    }

                    if (_preload.IsComplete)
                    {
                        data.Tombstones.DeleteRow(new Tombstone(new KeyEntry(row.Name, hash, row.Partition), row.Suffix));
                        return null;
                    }
                }
            }
        }
        finally
        {
            _preload.Release();
        }
    }
}
