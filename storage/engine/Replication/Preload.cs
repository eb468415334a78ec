using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Keeps store reads outside the locks. With its keys locked, an operation declares what it needs. If something is missing, it unlocks,
/// calls <see cref="Load"/> and starts over. What was loaded stays pinned until <see cref="Release"/>.
/// </summary>
internal sealed class Preload(KeyspaceData data, ColdReader reader)
{
    /// <summary>Pages may be unloaded before they are used. After this many loads they are read under the lock.</summary>
    private const int PageLoadsMax = 4;

    private readonly KeyRange _reads = new(data, reader);
    private readonly List<(ColdKey Key, VersionVector? Removed)> _keys = [];
    private readonly List<ColdElement> _elements = [];
    private readonly List<ElementPageRequest> _ranges = [];
    private readonly List<ColdValue> _values = [];
    private readonly List<StoredRange> _loaded = [];
    private readonly OrderedDictionary<KeyEntry, DeleteScan> _deletes = [];
    private CallSupplies? _supplies;

    public bool IsComplete => _keys.Count + _elements.Count + _ranges.Count + _values.Count == 0 &&
        (_deletes.Count == 0 || _deletes.GetAt(_deletes.Count - 1).Value.IsRead);

    /// <summary>Whether nothing is missing, and nothing had to be pinned.</summary>
    public bool IsUnused => IsComplete && _supplies is null;

    /// <summary>How often <see cref="Load"/> was called for this operation.</summary>
    public int Loads { get; private set; }

    /// <summary>About how much memory the loaded data takes.</summary>
    public long LoadedBytes { get; private set; }

    /// <summary>Whether <see cref="Load"/> has stopped at its budget. Nothing is missing then, but the operation cannot run.</summary>
    public bool IsOverBudget { get; private set; }

    /// <summary>The keys that were left out; null unless they exceed the working memory.</summary>
    public ReplacedKeys? Replaced { get; private set; }

    /// <summary>The scans that the last <see cref="Load"/> has made.</summary>
    public IReadOnlyList<DeleteScan> NewScans { get; private set; } = [];

    private CallSupplies Supplies => _supplies ??= new CallSupplies();

    /// <param name="partition">The key's partition.</param>
    /// <param name="name">The key.</param>
    /// <param name="unpacks">False if a packed key, which is small and wholly in memory, may count as absent.</param>
    /// <returns>The key, or null if it is absent or has to be loaded.</returns>
    public KeyEntry? NeedKey(ushort partition, ReadOnlySpan<byte> name, bool unpacks = true)
    {
        (Shard shard, ulong hash) = (data.ShardOf(partition), data.HashOf(partition, name));
        KeySlot slot = shard.Table.Locate(hash, name);
        if (slot.Block != 0 && !unpacks && data.Unswept.IsEmpty)
        {
            return null;
        }

        KeyEntry? entry = slot.Block != 0 ? shard.Unpack(hash, slot) : shard.Table.EntryAt(slot);
        bool isMissing = entry is null ? shard.MayHaveCold(hash, name) : data.Unswept.IsStale(entry);
        if (isMissing && !IsLastMissing(name) && Replaced?.Contains(hash) != true)
        {
            _keys.Add((new ColdKey(hash, partition, name.ToArray()), Removed: null));
        }

        return isMissing ? null : entry;
    }

    public bool IsLastMissing(ReadOnlySpan<byte> name) => _keys is [.., var last] && name.SequenceEqual(last.Key.Name);

    /// <summary>Allows the last missing key to be <see cref="Replaced"/>: its writes up to these are about to be removed.</summary>
    public void NoteRemovals(IEnumerable<Dot> removed)
    {
        foreach (Dot dot in removed)
        {
            (CollectionsMarshal.AsSpan(_keys)[^1].Removed ??= new VersionVector()).Raise(dot.Origin, dot.Stamp);
        }
    }

    public void Pin(KeyEntry entry) => Supplies.Pin(entry);

    /// <summary>Needs the key's value in one piece.</summary>
    public void NeedValue(KeyEntry entry)
    {
        if (entry.Value.HasPages)
        {
            Supplies.Pin(entry);
            _values.Add(new ColdValue(entry));
        }
    }

    /// <summary>Needs the pages of the key's value that a delta changes.</summary>
    public void NeedPages(KeyEntry entry, ReadOnlySpan<byte> delta)
    {
        if (CellCodec.IsPatch(delta) && CellCodec.Read(delta).Dots[0] is var added)
        {
            NeedPages(entry, added.Dot, added.Patch);
        }
    }

    /// <summary>The same for a patch of one dot.</summary>
    public void NeedPages(KeyEntry entry, Dot dot, Patch? patch)
    {
        if (Loads < PageLoadsMax && patch is not null && entry.Value.TryGetLive(dot, out CellDot live) && live.Paged is { } value)
        {
            Supplies.Pin(entry);
            _values.AddRange(patch.Offsets.Where(at => value.IsMissing(at, at + 1))
                .Select(at => ColdValue.Of(entry, value, at, at + 1)).Distinct());
        }
    }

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

    /// <summary>Needs a record as <see cref="RemovalChunks"/> sends it.</summary>
    public void NeedTombstone(KeyEntry entry, byte[] suffix)
    {
        NeedRecord(entry, suffix);
        if (suffix[0] == data.Types.Single?.Kind.Tag && !LargeValueRecord.IsNeeded(data, entry.Value))
        {
            NeedValue(entry);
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

        _ranges.Add(PinRange(entry, from, to, bytesMax));
        return true;
    }

    /// <summary>Needs the elements of a paged or large collection that survive a delete.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="delete">The vector of the delete.</param>
    /// <param name="overwrite">See <see cref="DeleteScan.Overwrite"/>.</param>
    /// <param name="coversAll">See <see cref="DeleteScan.CoversAll"/>.</param>
    public void NeedSurvivors(KeyEntry entry, VersionVector delete, byte[]? overwrite = null, bool coversAll = false)
    {
        if (_deletes.TryGetValue(entry, out DeleteScan? earlier) && earlier is { IsResident: true, Overwrite: null } && entry.Elements is { IsPaged: true })
        {
            // Elements may have been unloaded before it reached them.
            earlier.Dispose();
            _deletes.Remove(entry);
        }

        if ((overwrite is not null || NeedsScan(entry)) && !_deletes.ContainsKey(entry))
        {
            _deletes.Add(entry, new DeleteScan(data, reader, PinRange(entry, from: [], to: null, bytesMax: 0), delete) { Overwrite = overwrite, CoversAll = coversAll });
        }
    }

    /// <summary>Whether a key is a paged or large collection.</summary>
    public bool NeedsScan(KeyEntry entry) => entry.Elements is { DamagedBundle: null } elements &&
        (elements.IsPaged || elements.Tree.Count > data.ResidentElementsMax || LargeKeyLimits.CostOf(elements) > data.Memory.WorkingBytes);

    /// <returns>The result of <see cref="NeedSurvivors"/>.</returns>
    public DeleteScan? FindScan(KeyEntry entry) => _deletes.GetValueOrDefault(entry);

    /// <summary>Reads what is missing; no lock is held.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Load(EntryBudget? budget = null)
    {
        foreach ((ColdKey key, VersionVector? removed) in _keys.TakeWhile(_ => IsWithin(budget)))
        {
            bool isFull = LoadedBytes > data.Memory.WorkingBytes;
            bool isLeftOut = Replaced?.Contains(key.Hash) == true ||
                (isFull && removed is not null && (Replaced ??= new ReplacedKeys(data, reader)).TryAdd(key, removed));
            LoadedBytes += isLeftOut ? 0 : reader.Load(isFull ? key.HeadOnly() : data.Memory.ForCommand(key), Supplies).AccountedCost;
        }

        // Their sizes are unknown, so the budget is checked after each.
        foreach (ColdElement[] elements in _elements.Chunk(budget is null ? int.MaxValue : 1).TakeWhile(_ => IsWithin(budget)))
        {
            LoadedBytes += reader.LoadElements(elements, mayEvict: true);
        }

        foreach (ColdValue value in _values.TakeWhile(_ => IsWithin(budget)))
        {
            LoadedBytes += ValueLoader.Load(data, value, bytesMax: 0, mayEvict: true);
        }

        foreach (ElementPageRequest request in _ranges)
        {
            _loaded.Add(_reads.ReadStored(request));
            reader.Ranges.Add(_loaded[^1]);
            LoadedBytes += _loaded[^1].Bytes;
        }

        if (IsOverBudget)
        {
            EndScans();
        }

        NewScans = _deletes.Count == 0 ? Array.Empty<DeleteScan>() : [.. _deletes.Values.Where(static scan => !scan.IsRead)];
        foreach (DeleteScan scan in NewScans)
        {
            scan.Read();
        }

        Loads++;
        ClearNeeds();
    }

    /// <summary>Unpins everything, and is ready for the next operation.</summary>
    public void Release()
    {
        if (Loads == 0 && IsUnused)
        {
            return;
        }

        foreach (StoredRange range in _loaded)
        {
            reader.Ranges.Remove(range);
        }

        _loaded.Clear();
        EndScans();
        _supplies?.Release();
        (_supplies, Loads, LoadedBytes, NewScans, Replaced, IsOverBudget) = (null, 0, 0, [], null, false);
        ClearNeeds();
    }

    private void EndScans()
    {
        for (int i = 0; i < _deletes.Count; i++)
        {
            _deletes.GetAt(i).Value.Dispose();
        }

        _deletes.Clear();
    }

    private bool IsWithin(EntryBudget? budget)
    {
        IsOverBudget = IsOverBudget || budget?.IsExceeded(LoadedBytes) == true;
        return !IsOverBudget;
    }

    private ElementPageRequest PinRange(KeyEntry entry, byte[] from, byte[]? to, int bytesMax)
    {
        Collection elements = entry.Elements!;
        var request = new ElementPageRequest(entry, elements, elements.Generation, elements.TrimVersion, Tag: 0, from, Reverse: false, bytesMax, to);
        Supplies.Pin(request);
        return request;
    }

    private void ClearNeeds()
    {
        _keys.Clear();
        _elements.Clear();
        _ranges.Clear();
        _values.Clear();
    }
}
