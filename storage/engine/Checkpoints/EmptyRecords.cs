namespace Marekvs.Storage.Engine;

/// <summary>The records that hide the removed rows of paged collections. They are unloaded once the store has deleted those rows.</summary>
internal sealed class EmptyRecords(KeyspaceData data)
{
    private List<(KeyEntry Entry, byte[] First)> _leaves = [];

    /// <summary>Returns what takes the first empty record of each leaf that goes into the batch.</summary>
    public Action<byte[]> NoteLeavesOf(KeyEntry entry) => first => _leaves.Add((entry, first));

    /// <summary>The batch is committed. No lock is held.</summary>
    public void Unload()
    {
        foreach ((KeyEntry entry, byte[] first) in _leaves)
        {
            Shard shard = data.ShardOf(entry.Partition);
            lock (shard.Lock)
            {
                if (entry is { IsDropped: false, IsFlushing: false, Elements: { IsPaged: true } elements })
                {
                    if (!elements.TryUnloadEmpty(first))
                    {
                        shard.MarkDirty(entry);
                    }

                    shard.Account(entry);
                }
            }

            shard.Queue.GiveWay();
        }

        Clear();
    }

    public void Clear() => _leaves = [];
}
