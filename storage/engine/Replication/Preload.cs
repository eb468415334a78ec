using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>
/// Keeps store reads outside the locks. With its keys locked, an operation declares what it needs. If something is missing, it unlocks,
/// calls <see cref="Load"/> and starts over. What was loaded stays pinned until <see cref="Release"/>.
/// </summary>
internal sealed class Preload(KeyspaceData data, ColdReader reader)
{
    /// <summary>Memory pressure can invalidate a loaded range. After this many loads the store is read under the lock.</summary>
    private const int RangeLoadsMax = 4;

    private readonly KeyRange _reads = new(data, reader);
    private readonly List<ColdKey> _keys = [];
    private readonly List<ColdElement> _elements = [];
    private readonly List<ElementPageRequest> _ranges = [];
    private readonly List<StoredRange> _loaded = [];
    private CallSupplies? _supplies;
    private int _rangeLoads;

    public bool IsComplete => _keys.Count + _elements.Count + _ranges.Count == 0;

    private CallSupplies Supplies => _supplies ??= new CallSupplies();

    /// <returns>The key, or null if it is absent or has to be loaded.</returns>
    public KeyEntry? NeedKey(ushort partition, ReadOnlySpan<byte> name)
    {
        (Shard shard, ulong hash) = (data.ShardOf(partition), data.HashOf(name));
        KeyEntry? entry = shard.Find(hash, name);
        if (entry is null && shard.MayHaveCold(hash) && !(_keys is [.., var last] && name.SequenceEqual(last.Name)))
        {
            _keys.Add(new ColdKey(hash, partition, name.ToArray()));
        }

        return entry;
    }

    public void Pin(KeyEntry entry) => Supplies.Pin(entry);

    public void NeedRecord(KeyEntry entry, byte[] suffix)
    {
        if (entry.Elements is not { IsPaged: true } elements || _reads.IsOther(suffix))
        {
            return;
        }

        var element = new ColdElement(entry, elements, elements.Generation, suffix);
        Supplies.Pin(element);
        if (!elements.Knows(suffix))
        {
            _elements.Add(element);
        }
    }

    /// <summary>Needs the records from a suffix on, up to another or to about a number of bytes.</summary>
    /// <returns>False if the rest of the range can only be read under the lock.</returns>
    public bool NeedRange(KeyEntry entry, byte[] from, byte[]? to, int bytesMax)
    {
        if (entry.Elements is not { IsPaged: true } elements)
        {
            return true;
        }

        if (KeyRange.IsOneRecord(from, to))
        {
            NeedRecord(entry, from);
            return true;
        }

        // Only its own ranges count: others may be released at any time.
        if (_loaded.FindLast(range => range.Contains(elements, from)) is { } loaded)
        {
            return loaded.Reaches(to);
        }

        if (_rangeLoads == RangeLoadsMax)
        {
            return false;
        }

        _ranges.Add(new ElementPageRequest(entry, elements, elements.Generation, elements.TrimVersion, Tag: 0, from, Reverse: false, bytesMax, to));
        Supplies.Pin(_ranges[^1]);
        return true;
    }

    /// <summary>Reads what is missing; no lock is held.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Load()
    {
        foreach (ColdKey key in _keys)
        {
            reader.Load(key, Supplies);
        }

        reader.LoadElements([.. _elements], mayEvict: true);
        foreach (ElementPageRequest request in _ranges)
        {
            _loaded.Add(_reads.ReadStored(request));
            reader.Ranges.Add(_loaded[^1]);
        }

        _rangeLoads += Math.Sign(_ranges.Count);
        ClearNeeds();
    }

    /// <summary>Unpins everything, and is ready for the next operation.</summary>
    public void Release()
    {
        foreach (StoredRange range in _loaded)
        {
            reader.Ranges.Remove(range);
        }

        _loaded.Clear();
        _supplies?.Release();
        (_supplies, _rangeLoads) = (null, 0);
        ClearNeeds();
    }

    private void ClearNeeds()
    {
        _keys.Clear();
        _elements.Clear();
        _ranges.Clear();
    }
}
