using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Purges <see cref="StoredTombstones"/>. A reset's row is deleted; a tombstone that is still in its record
/// returns to the <see cref="TombstoneTable"/>, to be pruned.</summary>
/// <param name="data">The data.</param>
/// <param name="rule">Says what may be purged.</param>
/// <param name="reader">Loads the keys.</param>
/// <param name="prune">Gives a record of the table its turn at once, so that its key is not kept in memory.</param>
internal sealed class StoredTombstoneSweeper(
    KeyspaceData data, PurgeRule rule, ColdReader reader, Action<Tombstone> prune)
{
    private const int RowsPerRound = 8 * 1024;

    private readonly Preload _preload = new(data, reader);
    private IEnumerator<TombstoneRow>? _rows;

    /// <summary><see cref="CheckpointRequests.Completed"/> when it had to pause, or had seen all rows.</summary>
    private long _pausedAt = -1;

    /// <exception cref="StorageException">The store failed; the next round starts from the first row.</exception>
    public void Sweep()
    {
        long checkpoints = data.Checkpoints.Completed;
        if (_pausedAt == checkpoints && data.TombstoneRows.UnsavedBytes > 0)
        {
            return;
        }

        IEnumerator<TombstoneRow> rows = _rows ?? data.StoredTombstones.Groups.Where(rule.MayPurgeSome)
            .SelectMany(data.StoredTombstones.Sweep).GetEnumerator();
        bool hasBegun = _rows is not null;
        _rows = null;
        for (int left = RowsPerRound; left > 0; left--, hasBegun = true)
        {
            if (!rows.MoveNext())
            {
                _pausedAt = hasBegun ? checkpoints : _pausedAt;
                return;
            }

            if (!Visit(rows.Current))
            {
                _pausedAt = checkpoints;
                data.Checkpoints.Ask();
                break;
            }
        }

        _rows = rows;
    }

    /// <returns>False if a checkpoint has to make room for further changes.</returns>
    private bool Visit(TombstoneRow row)
    {
        Shard shard = data.ShardOf(row.Key.Partition);
        if (!rule.MayPurge(row))
        {
            lock (shard.Lock)
            {
                data.StoredTombstones.Keep(row);
                return true;
            }
        }

        if (row.IsReset)
        {
            data.TombstoneRows.DeleteIfUnchanged(row);
        }
        else if (Relist(row.Key) is { } record)
        {
            prune(record);
        }

        return data.TombstoneRows.UnsavedBytes <= 2 * data.TombstoneRows.CheckpointBytes &&
            !data.Memory.IsFarExceeded(shard);
    }

    /// <returns>Null if its key has been deleted.</returns>
    private Tombstone? Relist(TombstoneKey key)
    {
        try
        {
            for (; ; _preload.Load())
            {
                lock (data.ShardOf(key.Partition).Lock)
                {
                    if (_preload.NeedKey(key.Partition, key.Name) is { } entry)
                    {
                        var record = new Tombstone(entry, key.Suffix);
                        data.Tombstones.Add(record, hasRow: true);
                        return record;
                    }

                    if (_preload.IsComplete)
                    {
                        data.TombstoneRows.Delete(key);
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
