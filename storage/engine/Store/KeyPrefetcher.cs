using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Loads keys that commands are about to use, with one <see cref="IStore.MultiGet"/> for their head rows. It pins nothing and
/// never retries: a key that it leaves out is loaded by the command that misses it.</summary>
internal sealed class KeyPrefetcher(KeyspaceData data, IStore store, KeyReader reader)
{
    /// <summary>The keys of one batch.</summary>
    public const int KeysMax = 32;

    /// <summary>A batch loads at most one in this many bytes of the memory limit: more would be unloaded before it is used.</summary>
    private const int MemoryShare = 256;

    /// <param name="keys">The keys, cold or not.</param>
    /// <param name="mayEvict">Whether other keys may be packed or unloaded.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public void Load(ReadOnlySpan<ColdKey> keys, bool mayEvict)
    {
        List<(ColdKey Key, long Version)> cold = new(keys.Length);
        foreach (ColdKey key in keys)
        {
            if (VersionIfCold(key) is { } version)
            {
                cold.Add((key, version));
            }
        }

        byte[]?[] rows = cold.Count == 0 ? [] : store.MultiGet(cold.ConvertAll(static wanted => KeyReader.RowKey(wanted.Key)));
        long bytes = 0;
        for (int i = 0; i < rows.Length && bytes < data.Memory.BytesMax / MemoryShare; i++)
        {
            bytes += Admit(cold[i].Key, rows[i], cold[i].Version, mayEvict);
        }
    }

    /// <summary>Loads a key from its head row, if that is still current.</summary>
    /// <returns>About the memory that the key takes.</returns>
    public long Admit(in ColdKey key, byte[]? row, long version, bool mayEvict)
    {
        KeyEntry? view = mayEvict ? reader.View(key, row) : null;
        KeyEntry entry = view ?? reader.Decode(data.Memory.ForCommand(key), row);
        long bytes = view is null ? entry.Cost : row!.Length;
        Admit(entry, isView: view is not null, version, mayEvict);
        return bytes;
    }

    /// <summary>The shard's <see cref="Shard.StoreVersion"/> if only the store can have the key. Does not wait for a script.</summary>
    private long? VersionIfCold(in ColdKey key)
    {
        Shard shard = data.ShardOf(key.Partition);
        if (!shard.Lock.TryEnter(millisecondsTimeout: 1))
        {
            return null;
        }

        try
        {
            return shard.IsCold(key.Hash, key.Name) && !data.Purge.IsPending ? shard.StoreVersion : null;
        }
        finally
        {
            shard.Lock.Exit();
        }
    }

    /// <remarks>A plain value or a view goes into a block at once. Validating the rows of a view would cost as much as the read,
    /// and expanding and encoding it several times that.</remarks>
    private void Admit(KeyEntry entry, bool isView, long version, bool mayEvict)
    {
        Shard shard = data.ShardOf(entry.Partition);
        lock (shard.Lock)
        {
            bool isCurrent = data.Resident.AdmitIfCurrent(shard, entry, version, mayEvict: false);
            if (isView && entry.Index is not null && !shard.TryPack(entry, isUnchecked: true))
            {
                shard.Drop(entry);
            }
            else if (mayEvict && entry is { Index: not null, Elements: null } && KeyPacking.IsCheapToOpen(entry))
            {
                shard.TryPack(entry);
            }

            if (isCurrent && mayEvict)
            {
                data.Memory.EvictExcess(shard);
                data.Packing.PackRecent(shard);
            }
        }
    }
}
