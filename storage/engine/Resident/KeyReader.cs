using System.Buffers.Binary;
using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>Reads keys from the rows of the store, on the thread that asks. None of them comes into memory by that.</summary>
internal sealed class KeyReader(KeyspaceData data, IStore store, ElementReader elementReader)
{
    /// <summary>Partition, type order and deadline in a key row, before what it says of elements.</summary>
    private const int KeyRowBytes = 2 + 1 + 8;

    /// <summary>The memory of a <see cref="StoredKey"/> without its name.</summary>
    private const int StoredKeyBytes = 80;

    /// <summary>Who lists keys steps over so many rows of one, which costs about as much as a new scan behind it.</summary>
    private const int RowsPassedMax = 256;

    private readonly RecordDigests _digests = new(data.Types);
    private readonly ConcurrentQueue<RecordWriter> _sparePages = [];

    /// <summary>What the store shows of a key; of a collection larger than memory only what its row says.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry Read(in ColdKey key)
    {
        var entry = new KeyEntry(key.Name, key.Hash, key.Partition);
        var storageKey = new RecordWriter(key.Name.Length + 32);
        byte? tag = data.Types.Single?.Kind.Tag;
        if (tag is byte single)
        {
            StorageKeys.WriteRecord(storageKey, key.Partition, key.Name, single, default);
            byte[]? value = store.Get(storageKey.Written);
            if (value is not null)
            {
                entry.Value = RecordState.Read(value);
                entry.IsValueStored = true;
                if (entry.Value is { Cell: null, IsVisible: true } && !data.Masking.Has(key.Name))
                {
                    entry.IsStored = true;
                    entry.StoredAttention = entry.Attention;
                    return entry;
                }

                // What is left of a value, a tombstone say, may lie beside a collection that took its place.
            }
        }

        StorageKeys.WriteKey(storageKey, key.Hash, key.Name);
        byte[]? row = store.Get(storageKey.Written);
        if (row is null)
        {
            return entry;
        }

        CollectionRow counts = CollectionRow.Read(row.AsSpan(KeyRowBytes));
        Collection elements = counts.Elements > data.ResidentElementsMax && !counts.IsBundled
            ? ReadPaged(entry, counts)
            : ReadResident(entry, counts);
        entry.Elements = entry.IsValueStored && elements.IsBlank ? null : elements;
        entry.IsStored = entry.HasContent;
        entry.StoredAttention = entry.HasContent ? entry.Attention : Cell.NoDeadline;
        return entry;
    }

    /// <summary>As <see cref="Read"/>, with the records that no reader sees.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry Peek(in ColdKey key)
    {
        KeyEntry entry = Read(key);
        if (entry.Elements is null && ReadHidden(entry) is { IsBlank: false } hidden)
        {
            entry.Elements = hidden;
            hidden.DigestSum = _digests.SumOf(entry);

            // Earlier versions did not list such keys.
            data.Masking.TryAdd(entry);
        }

        return entry;
    }

    /// <summary>Whether the store counts a key. One that it does not count may have records all the same: removals, and
    /// what was hidden when they were written.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public bool HasKeyRow(KeyEntry entry) => FindKeyRow(new ColdKey(entry.Hash, entry.Partition, entry.Name)) is not null;

    /// <summary>What the store says of a key that it counts.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public StoredKey? FindKeyRow(in ColdKey key)
    {
        var row = new RecordWriter(key.Name.Length + 16);
        StorageKeys.WriteKey(row, key.Hash, key.Name);
        return store.Get(row.Written) is { } found ? ReadKeyRow(key.Hash, key.Name, found) : null;
    }

    /// <summary>The records of a collection without content, of which the store has no key row.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public Collection ReadHidden(KeyEntry entry) => ReadResident(entry, new CollectionRow([], 0, HasCounters: false));

    /// <summary>Reads key rows in hash order.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    /// <exception cref="InsufficientMemoryException">The rows do not fit into the given heap.</exception>
    public KeyPage ReadPage(KeyPageRequest request, HeapRoom? room = null)
    {
        var meter = new HeapMeter(room);
        long nameBytes = 0;
        long epoch = data.StoreVersion;
        var keys = new List<StoredKey>();
        Span<byte> from = stackalloc byte[9];
        from[0] = StorageKeys.KeySpace;
        BinaryPrimitives.WriteUInt64BigEndian(from[1..], request.From);
        using IStoreScan scan = store.Scan(from, [StorageKeys.KeySpace + 1]);
        ulong? end = null;
        while (scan.MoveNext())
        {
            ulong hash = BinaryPrimitives.ReadUInt64BigEndian(scan.Key[1..]);
            if (hash > request.Last || ((keys.Count >= request.Rows || nameBytes >= request.NameBytes) && keys[^1].Hash != hash))
            {
                end = hash;
                break;
            }

            keys.Add(ReadKeyRow(hash, scan.Key[9..].ToArray(), scan.Value));
            nameBytes += keys[^1].Name.Length;
            meter.Add(keys[^1].Name.Length + StoredKeyBytes);
        }

        return new KeyPage(request.From, end, epoch, keys);
    }

    /// <summary>Names of stored keys whose deadline has passed, oldest first.</summary>
    /// <param name="now">Unix milliseconds.</param>
    /// <param name="atMost">How many.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public List<ColdKey> ReadDue(long now, int atMost) => data.StoredDeadlines.ReadDue(store, now, atMost)
        .ConvertAll(key => new ColdKey(data.HashOf(key.Name), key.Partition, key.Name));

    /// <summary>The keys of a partition that have records, in the store or in memory.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="withBlank">Those as well of which memory only knows that they have none.</param>
    /// <param name="storedFrom">The store is not asked for keys that lie before this row.</param>
    /// <remarks>Memory is asked first: a key leaves it only when the store has it, so one that is on its way is seen.
    /// </remarks>
    /// <exception cref="StorageException">The store failed.</exception>
    public List<ColdKey> KeysOf(ushort partition, bool withBlank = false, byte[]? storedFrom = null)
    {
        Shard shard = data.ShardOf(partition);
        List<ColdKey> resident;
        lock (shard.Lock)
        {
            resident =
            [
                .. shard.Table.OfPartition(partition)
                    .Where(entry => withBlank || !entry.IsBlank)
                    .Select(entry => new ColdKey(entry.Hash, partition, entry.Name)),
                .. shard.Staged.NamesOf(partition).Select(name => new ColdKey(data.HashOf(name), partition, name)),
            ];
        }

        return [.. StoredKeysOf(partition, storedFrom).UnionBy(resident, static key => key.Name, SuffixComparer.Instance)];
    }

    /// <summary>See <see cref="PartitionPass.Read"/>.</summary>
    public IEnumerable<PassedKey> Pass(ushort partition, Func<byte[], bool>? isWanted = null) =>
        new PartitionPass(data, store, partition, _sparePages).Read(isWanted ?? (static _ => true));

    private static StoredKey ReadKeyRow(ulong hash, byte[] name, ReadOnlySpan<byte> row) => new(
        hash,
        name,
        BinaryPrimitives.ReadUInt16BigEndian(row),
        row[2],
        BinaryPrimitives.ReadInt64LittleEndian(row[3..]));

    private List<ColdKey> StoredKeysOf(ushort partition, byte[]? first)
    {
        var keys = new List<ColdKey>();
        for (byte[]? from = first ?? StorageKeys.RecordsOf(partition); from is not null && !data.Purge.IsPending;)
        {
            from = AddStoredKeys(partition, from, keys);
        }

        return keys;
    }

    /// <returns>Where to go on behind a key with many rows; null at the end.</returns>
    private byte[]? AddStoredKeys(ushort partition, byte[] from, List<ColdKey> keys)
    {
        using IStoreScan scan = store.Scan(from, StorageKeys.RecordsOf(partition + 1));
        for (int rows = 0; scan.MoveNext(); rows++)
        {
            ReadOnlySpan<byte> name = StorageKeys.NameIn(scan.Key);
            if (rows > 0 && name.SequenceEqual(keys[^1].Name))
            {
                if (rows >= RowsPassedMax)
                {
                    return StorageKeys.BehindKeyOf(scan.Key);
                }

                continue;
            }

            rows = 0;
            keys.Add(new ColdKey(data.HashOf(name), partition, name.ToArray()));
        }

        return null;
    }

    private Collection ReadPaged(KeyEntry entry, CollectionRow counts)
    {
        var elements = Collection.Paged(counts);
        elements.Register = elementReader.Read(entry, [StorageKeys.RegisterTag]);
        elements.IsRegisterStored = !elements.Register.IsEmpty;
        elements.Runs.Load(elementReader.ReadKind(entry, StorageKeys.RunTag), data.Runs, elements.CountOf);
        foreach (ElementRuns runs in elements.Runs.Kinds)
        {
            runs.First = elementReader.ReadEnd(entry, runs.Tag, reverse: false);
            runs.Last = elementReader.ReadEnd(entry, runs.Tag, reverse: true);
        }

        return elements;
    }

    private Collection ReadResident(KeyEntry entry, CollectionRow counts)
    {
        var elements = new Collection();
        bool hasRows = false;
        using IStoreScan scan = elementReader.Open(entry, [], [byte.MaxValue], reverse: false, out int prefix);
        while (scan.MoveNext())
        {
            ReadOnlySpan<byte> suffix = scan.Key[prefix..];
            if (suffix.IsEmpty)
            {
                ElementBundle.Check(scan.Value);
                elements = Collection.Packed(scan.Value.ToArray(), default, counts.HasCounters, isBundled: true);
            }
            else if (suffix[0] == StorageKeys.RegisterTag)
            {
                elements.Register = RecordState.Read(scan.Value);
                elements.IsRegisterStored = true;
            }
            else if (suffix[0] == StorageKeys.RunTag)
            {
                elements.Runs.Ignore();
            }
            else if (suffix[0] != data.Types.Single?.Kind.Tag)
            {
                hasRows = true;
                if (!elements.IsBundled || !elements.Tree.Find(suffix).IsValid)
                {
                    elements.Load(suffix, RecordState.Read(scan.Value), data.Types.KindOf(suffix[0]) is { IsQueued: true });
                }
            }
        }

        if (hasRows && elements.IsBundled)
        {
            // A value masked them, in a version that did not list such keys, so who wrote the bundle knew nothing of them.
            elements.WriteAnew();
        }

        elements.DigestSum = counts.DigestSum;
        return elements;
    }
}
