using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>The cold keys that a peer's entry deletes or overwrites, and that <see cref="Preload"/> has no room for. They are loaded during
/// the join, and their old content is freed as it goes.</summary>
/// <remarks>A join cannot be refused halfway. So a key is only left out once a read has shown that none of its content survives.</remarks>
internal sealed class ReplacedKeys(KeyspaceData data, ColdReader reader)
{
    /// <summary>A deleted key and its remembered delete.</summary>
    private const int JoinedKeyBytes = 768;

    private readonly HashSet<ulong> _hashes = [];
    private long _heldBytes;

    /// <summary>About the memory that joining them takes.</summary>
    public long NeededBytes => ((long)_hashes.Count * JoinedKeyBytes) + data.Memory.WorkingBytes;

    public bool Contains(ulong hash) => _hashes.Contains(hash);

    /// <summary>Reads a key without keeping it, which also warms the caches for the join.</summary>
    /// <returns>False if it has to be preloaded.</returns>
    public bool TryAdd(in ColdKey key, VersionVector removed)
    {
        KeyEntry stored = reader.Keys.Read(key.HeadOnly());
        return stored.Value.LiveDots().All(removed.Covers) && stored.Elements is not ({ IsPaged: true } or { HasCounters: true }) &&
            (stored.Elements is null || reader.ElementsOf(stored).SelectMany(static element => element.State.LiveDots()).All(removed.Covers)) &&
            _hashes.Add(key.Hash);
    }

    /// <summary>Loads the key of a record if it is cold. Its shard is locked.</summary>
    /// <returns>Whether it is time to free what the earlier records have replaced.</returns>
    public bool Load(in JournalEntry.RecordEnumerator record)
    {
        ulong hash = data.HashOf(record.Partition, record.Name);
        if (data.ShardOf(record.Partition).IsCold(hash, record.Name))
        {
            _heldBytes += reader.Load(new ColdKey(hash, record.Partition, record.Name.ToArray()).HeadOnly(), supplies: null, mayEvict: false).AccountedCost;
        }

        bool isFull = _heldBytes > data.Memory.WorkingBytes;
        _heldBytes = isFull ? 0 : _heldBytes;
        return isFull;
    }
}
