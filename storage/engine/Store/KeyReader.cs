using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Reads keys from the rows of the store, on the thread that asks. None of them comes into memory by that.</summary>
internal sealed class KeyReader(KeyspaceData data, IStore store, ElementReader elementReader)
{
    /// <summary>The memory of a <see cref="StoredKey"/> without its name.</summary>
    private const int StoredKeyBytes = 80;

    /// <summary>Attempts to read a large value that checkpoints keep removing and writing again.</summary>
    private const int AttemptsMax = 8;

    /// <summary>A collection of fewer rows, or their equivalent in bytes, is read about as fast as one of its pages.</summary>
    private const int SkippedRowsMin = 64;

    private readonly ConcurrentQueue<RecordWriter> _sparePages = [];

    /// <summary>The key of the head row.</summary>
    public static byte[] RowKey(in ColdKey key) => StorageKeys.Head(StoredName.SpaceOf(key.Name), key.Hash, key.Name);

    /// <summary>Whether <see cref="Decode"/> reads nothing more.</summary>
    public static bool NeedsNoOtherRow(KeyspaceData data, in ColdKey key, in HeadRow head) => head is { HasLargeValue: false, PagedValues.IsEmpty: true } &&
        (head.ObjectId == 0 || (CollectionRow.Read(head.Summary) is { HasNoRuns: true } summary && IsPaged(data, summary, key.SkipsElements)));

    /// <summary>What the store has of a key; of a collection larger than memory only what its head row says.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry Read(in ColdKey key) => Decode(key, store.Get(RowKey(key)));

    /// <summary>The <see cref="ColdKey.HeadOnly"/> form of a counted key with a hash, for callers that keep no names.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry? ReadHead(int space, ulong hash)
    {
        using IStoreScan scan = store.Scan(StorageKeys.Head(space, hash), StorageKeys.Head(space, hash + 1));
        while (scan.MoveNext())
        {
            if (HeadRow.Read(scan.Value) is { TypeOrder: not null, IsRetained: false })
            {
                return Decode(new ColdKey(hash, KeyHash.PartitionOf(hash), StorageKeys.NameIn(scan.Key).ToArray()).HeadOnly(), scan.Value);
            }
        }

        return null;
    }

    /// <summary>Makes an entry from a head row, which is empty for an absent key.</summary>
    /// <remarks>Only a large key costs more reads. They see no common snapshot, so the result is valid only if the key is not in memory
    /// afterwards and <see cref="Shard.StoreVersion"/> is what it was before the head row was read.</remarks>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry Decode(in ColdKey key, ReadOnlySpan<byte> row)
    {
        var entry = new KeyEntry(key.Name, key.Hash, key.Partition);
        for (int attempt = 1; !row.IsEmpty && !TryFill(entry, HeadRow.Read(row), key); attempt++)
        {
            row = attempt < AttemptsMax ? store.Get(RowKey(key)) : throw new RecordFormatException("the row of a large value is missing");
        }

        data.Room.PaceThread();
        return entry;
    }

    /// <summary>Makes an entry that is only good for being packed at once: its elements are an <see cref="ElementBundle.View"/>.</summary>
    /// <returns>Null unless the row is a bundle with enough elements to make that worthwhile.</returns>
    public KeyEntry? View(in ColdKey key, ReadOnlySpan<byte> row)
    {
        if (row.IsEmpty || key.Name.Length > KeyBlock.NameBytesMax ||
            HeadRow.Read(row) is not { TypeOrder: not null, Bundle.IsEmpty: false, Value.IsEmpty: true, HasLargeValue: false, PagedValues.IsEmpty: true } head ||
            head.IsRetained || (head.Deadline == Cell.NoDeadline && !head.Register.IsEmpty) ||
            ViewBundle(head, RegisterOf(head), checksRows: false) is not { Tree.Count: >= ElementTree.MeasuredFrom } elements)
        {
            return null;
        }

        var entry = new KeyEntry(key.Name, key.Hash, key.Partition) { Elements = elements };
        (entry.IsCounted, entry.StoredAttention) = (true, entry.Attention);
        return entry.HasContent && entry.Elements.IsSimple ? entry : null;
    }

    /// <summary>Type and deadline of a key that the store counts.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public StoredKey? FindKeyRow(in ColdKey key) =>
        !data.Purge.Hides(key) && store.Get(RowKey(key)) is { } found ? Describe(key.Hash, key.Name, found) : null;

    /// <summary>Lists the stored keys of a space in hash order.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    /// <exception cref="InsufficientMemoryException">The rows do not fit into the given heap.</exception>
    public KeyPage ReadPage(KeyPageRequest request, HeapRoom? room = null)
    {
        var meter = new HeapMeter(room);
        long nameBytes = 0;
        long epoch = request.StoreVersion ?? data.StoreVersion;
        var keys = new List<StoredKey>();
        (ulong from, ulong to) = data.Purge.FirstVisible(request.Space, request.From, request.Last + 1);
        foreach ((ulong low, ulong high) in request.Occupied.Where(range => Math.Max(from, range.From) < Math.Min(to, range.To)))
        {
            using IStoreScan scan = store.Scan(StorageKeys.Head(request.Space, Math.Max(from, low)), StorageKeys.Head(request.Space, Math.Min(to, high)));
            while (scan.MoveNext())
            {
                ulong hash = StorageKeys.HashIn(scan.Key);
                if ((keys.Count >= request.Rows || nameBytes >= request.NameBytes) && keys[^1].Hash != hash)
                {
                    return new KeyPage(request.Space, request.From, request.Rows, hash, epoch, keys);
                }

                if (Describe(hash, StorageKeys.NameIn(scan.Key).ToArray(), scan.Value) is { } key)
                {
                    keys.Add(key);
                    nameBytes += key.Name.Length;
                    meter.Add(key.Name.Length + StoredKeyBytes);
                }
            }
        }

        return new KeyPage(request.Space, request.From, request.Rows, to <= KeyHash.Last ? to : null, epoch, keys);
    }

    /// <summary>Names of stored keys whose deadline has passed, oldest first.</summary>
    /// <param name="now">Unix milliseconds.</param>
    /// <param name="atMost">How many.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public List<(ColdKey Key, DeadlineRow Row)> ReadDue(long now, int atMost) => data.StoredDeadlines.ReadDue(store, now, atMost)
        .ConvertAll(row => (new ColdKey(data.HashOf(row.Name), row.Partition, row.Name.ToArray()) { SkipsValue = true }, row));

    /// <summary>See <see cref="PartitionPass.Read"/>.</summary>
    public IEnumerable<PassedKey> Pass(ushort partition, Func<byte[], bool>? isWanted = null, bool withBlank = false) =>
        new PartitionPass(data, store, partition, _sparePages) { WithBlank = withBlank }.Read(isWanted ?? (static _ => true));

    /// <summary>The same for one space.</summary>
    public IEnumerable<PassedKey> Pass(int space, ushort partition) =>
        new PartitionPass(data, store, partition, _sparePages).Read(name => StoredName.SpaceOf(name) == space, [space]);

    private static bool IsPaged(KeyspaceData data, CollectionRow summary, bool skipsElements) =>
        data.PagesEagerly || data.NeedsPaging(summary.Elements, summary.PayloadBytes) ||
        (skipsElements && CollectionPromotion.CostOf(summary.Elements, summary.PayloadBytes) > SkippedRowsMin);

    private static StoredKey? Describe(ulong hash, byte[] name, ReadOnlySpan<byte> row) =>
        HeadRow.Read(row) is { TypeOrder: byte type } head ? new StoredKey(hash, name, KeyHash.PartitionOf(hash), type, head.Deadline) : null;

    private static RecordState RegisterOf(in HeadRow head) => head.Register.IsEmpty ? default : RecordState.Read(head.Register);

    /// <returns>False if its large value is gone.</returns>
    private bool TryFill(KeyEntry entry, in HeadRow head, in ColdKey key)
    {
        ReadOnlySpan<byte> value = head.HasLargeValue ? store.Get(StorageKeys.LargeValue(entry.Hash, entry.Name)) : head.Value;
        if (head.HasLargeValue && value.IsEmpty)
        {
            return false;
        }

        if (head.PagedValues.IsEmpty)
        {
            entry.Value = value.IsEmpty ? default : RecordState.Read(value);
        }
        else
        {
            data.ValuePages.Open(entry, value, StoredValue.ReadAll(head.PagedValues, entry.Hash), data.Unswept.LatestFlush);
            entry.Value = key.SkipsValue || entry.Value.PagedBytes > Limits.LoadedValueBytesMax ? entry.Value : entry.Value.Load();
        }

        entry.HasLargeValueRow = head.HasLargeValue;
        long nextDeadline = head.HasCollection ? ReadCollection(entry, head, key.SkipsElements) : Cell.NoDeadline;
        entry.IsRetained = head.IsRetained;
        entry.IsCounted = head is { TypeOrder: not null, IsRetained: false } && entry.HasContent;
        entry.AnnouncedThrough = head is { IsRetained: true, Deadline: not 0 } ? head.Deadline : long.MinValue;
        entry.StoredAttention = entry.IsCounted
            ? Math.Min(Math.Min(head.Deadline, entry.Elements?.NextDeadline ?? Cell.NoDeadline), nextDeadline)
            : entry.IsRetained ? entry.Attention : Cell.NoDeadline;
        return true;
    }

    /// <returns>The next deadline of an element, as the head row has it. That is only a lower bound if it was written while paged.</returns>
    private long ReadCollection(KeyEntry entry, in HeadRow head, bool skipsElements)
    {
        RecordState register = RegisterOf(head);
        if (head.ObjectId == 0)
        {
            entry.Elements = head.Bundle.IsEmpty ? new Collection(data.Types) { Register = register } : ReadBundle(head, register);
            entry.Elements.DigestSum = new RecordDigests(data.Types).SumOf(entry);
            return Cell.NoDeadline;
        }

        CollectionRow summary = CollectionRow.Read(head.Summary);
        ulong objectId = head.ObjectId;
        Collection attach(Collection elements)
        {
            (elements.ObjectId, elements.Register, elements.DigestSum) = (objectId, register, summary.DigestSum);
            (elements.DigestSeed, elements.Restamp, elements.StoredBytes) = (summary.DigestSeed, summary.Restamp, summary.PayloadBytes);
            elements.Oldest = summary.Oldest;
            return entry.Elements = elements;
        }

        if (IsPaged(data, summary, skipsElements) || !TryReadElements(entry, attach(new Collection(data.Types))))
        {
            Collection paged = attach(Collection.Paged(data.Types, summary));
            CollectionEnds.Load(paged, summary.Ends);
            if (!summary.HasNoRuns)
            {
                ReadRuns(entry, paged);
            }
        }

        return summary.NextDeadline;
    }

    private Collection ReadBundle(in HeadRow head, in RecordState register)
    {
        if (ViewBundle(head, register, checksRows: true) is { } elements)
        {
            elements.Expand();
            return elements;
        }

        return CollectionTypeOf(head) is { } type ? Collection.Damaged(data.Types, type, head.Bundle.ToArray(), register) : throw ElementBundle.Damaged();
    }

    /// <returns>Null if the bundle is damaged, or not of the type that its head says.</returns>
    private Collection? ViewBundle(in HeadRow head, in RecordState register, bool checksRows)
    {
        Collection? elements = ElementBundle.View(data.Types, head.Bundle, checksRows) is { } view
            ? Collection.Bundled(data.Types, view, register, head.HasCounters)
            : null;
        return CollectionTypeOf(head) is not { } type || elements?.HasContentOf(type) == true ? elements : null;
    }

    private KeyType? CollectionTypeOf(in HeadRow head) => head.TypeOrder is byte order && data.Types.TypeOfOrder(order) is { IsSingle: false } type ? type : null;

    private void ReadRuns(KeyEntry entry, Collection elements)
    {
        elements.Runs.Load(elementReader.ReadKind(entry, StorageKeys.RunTag), data.Runs, elements.CountOf);
        foreach (ElementRuns runs in elements.Runs.Kinds)
        {
            runs.First = elementReader.ReadEnd(entry, runs.Tag, reverse: false);
            runs.Last = elementReader.ReadEnd(entry, runs.Tag, reverse: true);
        }
    }

    /// <returns>False if it has too many tombstones, which its head row does not count.</returns>
    private bool TryReadElements(KeyEntry entry, Collection elements)
    {
        using IStoreScan scan = elementReader.Open(entry, [], [StorageKeys.BehindAllTags], reverse: false, out int prefix);
        while (scan.MoveNext())
        {
            ReadOnlySpan<byte> suffix = scan.Key[prefix..];
            if (suffix[0] == StorageKeys.RunTag)
            {
                elements.Runs.Ignore();
            }
            else
            {
                elements.Load(suffix, elements.Decode(scan.Value), data.Types.KindOf(suffix[0]) is { IsQueued: true });
                if (elements.Tree.Count - elements.Counts.Total > data.ResidentElementsMax)
                {
                    return false;
                }
            }
        }

        return true;
    }
}
