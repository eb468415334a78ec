using System.Buffers.Binary;
using System.Collections.Concurrent;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Brings data from the store into memory on threads of its own, so that no thread that serves sockets ever waits for
/// a disk. A request belongs to a parked call, which runs again when all it asked for is there.
/// </summary>
internal sealed class ColdReader : IDisposable
{
    /// <summary>Partition, type order and deadline in a key row, before what it says of elements.</summary>
    private const int KeyRowBytes = 2 + 1 + 8;

    /// <summary>Reading ahead ends at one in so many bytes of the bound of memory: more would be dropped before its turn.
    /// </summary>
    private const int ReadAheadShare = 256;

    /// <summary>Who lists keys steps over so many rows of one, which costs about as much as a new scan behind it.</summary>
    private const int RowsPassedMax = 256;

    private readonly KeyspaceData _data;
    private readonly IStore _store;
    private readonly ILogger _logger;
    private readonly ElementReader _elements;
    private readonly CallCounts _counts;
    private readonly RecordDigests _digests;
    private readonly BlockingCollection<Action> _requests = [];
    private readonly HashSet<ElementStream> _streams = [];
    private readonly int _threadCount;
    private readonly bool _isInline;
    private Thread[] _threads = [];
    private Thread? _learner;
    private volatile bool _cannotLearn;
    private volatile bool _closing;

    /// <param name="data">Where it brings data.</param>
    /// <param name="store">Where it finds them.</param>
    /// <param name="counts">Counts the calls that wait for it.</param>
    /// <param name="threads">How many threads read.</param>
    /// <param name="isInline">Whether everything is read on the thread that asks for it, as in simulations; then there are no
    /// others.</param>
    /// <param name="logger">Told of failures.</param>
    public ColdReader(
        KeyspaceData data, IStore store, CallCounts counts, int threads, bool isInline, ILogger logger)
    {
        _isInline = isInline;
        _data = data;
        _counts = counts;
        _store = store;
        _elements = new ElementReader(store, data.Room);
        _digests = new RecordDigests(_data.Types);
        _logger = logger;
        _threadCount = isInline ? 0 : threads;
    }

    public long Failures { get; private set; }

    public int Waiting => _requests.Count;

    /// <summary>Begins to answer requests.</summary>
    public void Begin()
    {
        _threads =
        [
            .. Enumerable.Range(0, _threadCount)
                .Select(i => new Thread(Serve) { IsBackground = true, Name = $"cold-reader-{i}" }),
        ];
        Array.ForEach(_threads, static thread => thread.Start());
    }

    /// <summary>Asks for what a call missed; the ticket is parked and is resumed when it is there.</summary>
    public void Ask(ColdRequest request) => Post(() => Serve(request));

    /// <summary>Reads what a call missed on its own thread, between two of its commands. Nothing is evicted for it: what the
    /// call has changed so far does not count as changed yet.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    /// <exception cref="InsufficientMemoryException">The call has taken what there is.</exception>
    public void ReadAtOnce(ColdRequest request)
    {
        _data.Room.Take(0);
        try
        {
            _data.Room.Retry(() => Fetch(request, mayEvict: false));
        }
        catch (Exception e) when (IsFailure(e))
        {
            throw OnFailure(e);
        }
    }

    /// <summary>Asks for a key that no call has missed.</summary>
    /// <param name="key">The key.</param>
    /// <param name="supplies">Keep it in memory.</param>
    /// <param name="done">Called when it is there, or cannot be read: who looks at it then is told why.</param>
    public void Ask(ColdKey key, CallSupplies supplies, Action done) => Ask(() => Load(key, supplies), done);

    /// <summary>Reads records of a paged collection into the cache of the store.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="from">The suffix of the first record.</param>
    /// <param name="bytesMax">About how much to read.</param>
    /// <param name="done">Called when that has been done, or has failed.</param>
    public Task ReadAhead(KeyEntry entry, byte[] from, int bytesMax, Action done) =>
        ReadAhead(() => _elements.ReadAhead(entry, from, bytesMax), done);

    /// <summary>Brings in keys that calls will probably miss, as far as the store may have them. Nothing keeps them.</summary>
    /// <returns>Completes on the thread that has read them, whatever came of it.</returns>
    public Task ReadAhead(IEnumerable<byte[]> names) => ReadAhead(
        () =>
        {
            long bytes = 0;
            foreach (ColdKey key in names.Select(name => new ColdKey(_data.HashOf(name), KeyspaceData.PartitionOf(name), name)))
            {
                bytes += bytes < _data.Memory.BytesMax / ReadAheadShare && IsCold(key) ? Load(key).AccountedCost : 0;
            }
        },
        done: null);

    /// <summary>Opens a stream over elements of a paged collection; the lock of its key is held.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="kind">The elements' kind.</param>
    /// <param name="first">The suffix of the first element; null for an end of the collection.</param>
    /// <param name="range">How many follow it, and in which direction.</param>
    /// <param name="answer">Writes one element.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public ElementStream OpenStream(
        KeyEntry entry, RecordKind kind, byte[]? first, ElementRange range, ElementAnswer answer)
    {
        byte[] low = first is null || range.Reverse ? [kind.Tag] : first;
        byte[] high = first is null || !range.Reverse ? [(byte)(kind.Tag + 1)] : [.. first, 0];
        List<StoredElement> changed =
            entry.Elements!.Changed(low, high, range.Reverse, range.Count, entry.IsFlushing);
        IStoreScan scan = _elements.Open(entry, low, high, range.Reverse, out int prefix);
        var stream = new ElementStream(kind, scan, prefix, changed, range, answer);
        lock (_streams)
        {
            _streams.Add(stream);
        }

        return stream;
    }

    /// <summary>Writes the next part of a stream.</summary>
    /// <returns>False when that was the last.</returns>
    public Task<bool> ReadPart(ElementStream stream, RespWriter writer)
    {
        var part = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            try
            {
                part.SetResult(stream.WritePart(writer));
            }
            catch (Exception e) when (IsFailure(e))
            {
                part.SetException(OnFailure(e));
            }
        });
        return part.Task;
    }

    /// <summary>Closes a stream, read to its end or not.</summary>
    public void Close(ElementStream stream)
    {
        lock (_streams)
        {
            _streams.Remove(stream);
        }

        stream.Dispose();
    }

    /// <summary>Brings one key in, unless it is there already.</summary>
    /// <param name="key">The key.</param>
    /// <param name="supplies">Those of the call it is for; it stays in memory until that has run.</param>
    /// <param name="mayEvict">Whether other keys may make room for it.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry Load(in ColdKey key, CallSupplies? supplies = null, bool mayEvict = true)
    {
        Shard shard = _data.ShardOf(key.Partition);
        while (true)
        {
            long epoch;
            lock (shard.Lock)
            {
                if (shard.Find(key.Hash, key.Name) is { } resident)
                {
                    supplies?.Pin(resident);
                    return resident;
                }

                epoch = shard.StoreVersion;
            }

            KeyEntry entry = Read(key);
            lock (shard.Lock)
            {
                if (shard.StoreVersion != epoch || shard.Find(key.Hash, key.Name) is not null)
                {
                    // Somebody else brought it in, or a checkpoint of this shard passed meanwhile: what was read may be older
                    // than what was dropped.
                    continue;
                }

                if (_data.Purge.IsPending)
                {
                    entry = new KeyEntry(key.Name, key.Hash, key.Partition);
                }

                supplies?.Pin(entry);
                _data.Resident.Admit(shard, entry, mayEvict);
                return entry;
            }
        }
    }

    /// <summary>What the store has of a key, without bringing it into memory; of a collection larger than memory only
    /// what its row says.</summary>
    /// <param name="key">The key.</param>
    /// <param name="isLoneValue">Whether the store was seen to have nothing of it but a value.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry Peek(in ColdKey key, bool isLoneValue = false)
    {
        KeyEntry entry = Read(key);
        if (entry.Elements is null && !isLoneValue && ReadHidden(entry) is { IsBlank: false } hidden)
        {
            entry.Elements = hidden;
            hidden.DigestSum = _digests.SumOf(entry);

            // Earlier versions did not list such keys.
            _data.Masking.TryAdd(entry);
        }

        return entry;
    }

    /// <summary>Copies a key that is at rest or only in the store. Memory stays as it is: who passes over a whole partition
    /// would else push out what clients use.</summary>
    /// <returns>Null when it is awake, absent or larger than memory, or has changed meanwhile.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry? CopyAsleep(ushort partition, ReadOnlySpan<byte> name)
    {
        Shard shard = _data.ShardOf(partition);
        ulong hash = _data.HashOf(name);
        long epoch;
        lock (shard.Lock)
        {
            if (shard.Resting.Find(hash, name) is not 0 and uint block)
            {
                return shard.Resting.Copy(hash, block);
            }

            if (shard.Table.Find(hash, name) is not null || !shard.MayHaveCold(hash))
            {
                return null;
            }

            epoch = shard.StoreVersion;
        }

        KeyEntry entry = Read(new ColdKey(hash, partition, name.ToArray()));
        lock (shard.Lock)
        {
            bool isCurrent = shard.StoreVersion == epoch && !shard.Has(hash, name) && !_data.Purge.IsPending;
            return isCurrent && entry.Elements is not { IsPaged: true } ? entry : null;
        }
    }

    /// <summary>Brings a key into memory, where it stays as long as the supplies are kept.</summary>
    /// <returns>Its entry, or null when there is none.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry? Bring(ushort partition, byte[] name, CallSupplies supplies)
    {
        Shard shard = _data.ShardOf(partition);
        ulong hash = _data.HashOf(name);
        if (!TryKeep(partition, name, supplies))
        {
            Load(new ColdKey(hash, partition, name), supplies);
        }

        lock (shard.Lock)
        {
            return shard.Find(hash, name);
        }
    }

    /// <summary>Keeps a key in memory that is there.</summary>
    /// <returns>False when it may be in the store.</returns>
    public bool TryKeep(ushort partition, byte[] name, CallSupplies supplies)
    {
        Shard shard = _data.ShardOf(partition);
        ulong hash = _data.HashOf(name);
        lock (shard.Lock)
        {
            if (shard.Find(hash, name) is not { } entry)
            {
                return !shard.MayHaveCold(hash);
            }

            supplies.Pin(entry);
            return true;
        }
    }

    /// <summary>Brings one element of a paged collection in; the lock of its key is held.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void LoadElement(KeyEntry entry, byte[] suffix) =>
        entry.Elements!.Load(suffix, _elements.Read(entry, suffix));

    /// <summary>Whether the store has a record of an element; the lock of its key is held.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public bool HasElement(KeyEntry entry, ReadOnlySpan<byte> suffix) => !_elements.Read(entry, suffix).IsEmpty;

    /// <summary>Reads a part of a paged collection; the lock of its key is held.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public ElementPage LoadPage(ElementPageRequest request, CallSupplies supplies)
    {
        ElementPage page = _elements.Read(request);
        supplies.Pin(request);
        supplies.Add(request, page);
        return page;
    }

    /// <summary>All elements of a collection, wherever they are. The lock of its key is held; they may be changed on
    /// the way, and what is brought in meanwhile is left out.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public IEnumerable<StoredElement> ElementsOf(KeyEntry entry)
    {
        Collection elements = entry.Elements!;
        var resident = new List<StoredElement>(elements.Tree.Count);
        for (ElementTree.Position at = elements.Tree.First(); at.IsValid; at = at.Next())
        {
            if (!_data.Types.IsDerived(at.Tag))
            {
                resident.Add(new StoredElement(at.Suffix, at.State));
            }
        }

        return elements.IsPaged ? resident.Concat(ReadUnknown(entry)) : resident;
    }

    /// <summary>All records of a key in the store from a suffix on; the lock of the key is held.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public IEnumerable<StoredElement> ReadFrom(KeyEntry entry, byte[] suffix) => _elements.ReadAll(entry, suffix);

    /// <summary>The keys of a partition that have records, in the store or in memory.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="withBlank">Those as well of which memory only knows that they have none.</param>
    /// <param name="loneValues">Receives the names of those of which the store has nothing but a value.</param>
    /// <remarks>Memory is asked first: a key leaves it only when the store has it, so one that is on its way is seen.
    /// </remarks>
    /// <exception cref="StorageException">The store failed.</exception>
    public List<ColdKey> KeysOf(ushort partition, bool withBlank = false, ISet<byte[]>? loneValues = null)
    {
        Shard shard = _data.ShardOf(partition);
        List<ColdKey> resident;
        lock (shard.Lock)
        {
            resident =
            [
                .. shard.Table.OfPartition(partition)
                    .Where(entry => withBlank || !entry.IsBlank)
                    .Select(entry => new ColdKey(entry.Hash, partition, entry.Name)),
                .. shard.Staged.NamesOf(partition).Select(name => new ColdKey(_data.HashOf(name), partition, name)),
            ];
        }

        return [.. StoredKeysOf(partition, loneValues).UnionBy(resident, static key => key.Name, SuffixComparer.Instance)];
    }

    /// <summary>See <see cref="PartitionPass.Read"/>.</summary>
    public IEnumerable<PassedKey> Pass(ushort partition, Func<byte[], bool>? isWanted = null) =>
        new PartitionPass(_data, _store, partition).Read(isWanted ?? (static _ => true));

    private List<ColdKey> StoredKeysOf(ushort partition, ISet<byte[]>? loneValues)
    {
        var keys = new List<ColdKey>();
        for (byte[]? from = StorageKeys.RecordsOf(partition); from is not null && !_data.Purge.IsPending;)
        {
            from = AddStoredKeys(partition, from, keys, loneValues);
        }

        return keys;
    }

    /// <returns>Where to go on behind a key with many rows; null at the end.</returns>
    private byte[]? AddStoredKeys(ushort partition, byte[] from, List<ColdKey> keys, ISet<byte[]>? loneValues)
    {
        using IStoreScan scan = _store.Scan(from, StorageKeys.RecordsOf(partition + 1));
        for (int rows = 0; scan.MoveNext(); rows++)
        {
            ReadOnlySpan<byte> name = StorageKeys.NameIn(scan.Key, out ReadOnlySpan<byte> suffix);
            if (rows > 0 && name.SequenceEqual(keys[^1].Name))
            {
                loneValues?.Remove(keys[^1].Name);
                if (rows >= RowsPassedMax)
                {
                    return StorageKeys.BehindKeyOf(scan.Key);
                }

                continue;
            }

            rows = 0;
            keys.Add(new ColdKey(_data.HashOf(name), partition, name.ToArray()));
            if (suffix is [byte tag] && tag == _data.Types.Single?.Kind.Tag)
            {
                loneValues?.Add(keys[^1].Name);
            }
        }

        return null;
    }

    /// <summary>Reads key rows in hash order.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyPage ReadPage(KeyPageRequest request)
    {
        long epoch = _data.StoreVersion;
        var keys = new List<StoredKey>();
        Span<byte> from = stackalloc byte[9];
        from[0] = StorageKeys.KeySpace;
        BinaryPrimitives.WriteUInt64BigEndian(from[1..], request.From);
        using IStoreScan scan = _store.Scan(from, [StorageKeys.KeySpace + 1]);
        ulong? end = null;
        while (scan.MoveNext())
        {
            ulong hash = BinaryPrimitives.ReadUInt64BigEndian(scan.Key[1..]);
            if (hash > request.Last || (keys.Count >= request.Rows && keys[^1].Hash != hash))
            {
                end = hash;
                break;
            }

            keys.Add(ReadKeyRow(hash, scan.Key[9..].ToArray(), scan.Value));
        }

        return new KeyPage(request.From, end, epoch, keys);
    }

    /// <summary>Names of stored keys whose deadline has passed, oldest first.</summary>
    /// <param name="now">Unix milliseconds.</param>
    /// <param name="atMost">How many.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public List<ColdKey> ReadDue(long now, int atMost) => _data.StoredDeadlines.ReadDue(_store, now, atMost)
        .ConvertAll(key => new ColdKey(_data.HashOf(key.Name), key.Partition, key.Name));

    /// <summary>Tells every shard, in the background, which keys the store has, so that it can tell which it has not:
    /// at the start, and again when most of those that it knows are gone.</summary>
    public void LearnStoredKeys()
    {
        if (_learner is { IsAlive: true } || _cannotLearn || !_data.Shards.Any(NeedsLearning))
        {
            return;
        }

        foreach (Shard shard in _data.Shards)
        {
            lock (shard.Lock)
            {
                shard.BeginLearning();
            }
        }

        if (_isInline)
        {
            Learn();
            return;
        }

        _learner = new Thread(Learn) { IsBackground = true, Name = "stored-keys" };
        _learner.Start();
    }

    private static bool NeedsLearning(Shard shard)
    {
        lock (shard.Lock)
        {
            if (shard.StoredKeys == 0 && !shard.StoredFilter.IsComplete)
            {
                shard.BeginLearning();
                shard.Learn([], isLast: true);
            }

            return !shard.StoredFilter.IsComplete || shard.StoredFilter.IsWorn(shard.StoredKeys);
        }
    }

    public void Dispose()
    {
        _closing = true;
        _learner?.Join();
        _requests.CompleteAdding();
        foreach (Thread thread in _threads)
        {
            thread.Join();
        }

        _requests.Dispose();
        foreach (ElementStream stream in _streams)
        {
            stream.Dispose();
        }
    }

    private static StoredKey ReadKeyRow(ulong hash, byte[] name, ReadOnlySpan<byte> row) => new(
        hash,
        name,
        BinaryPrimitives.ReadUInt16BigEndian(row),
        row[2],
        BinaryPrimitives.ReadInt64LittleEndian(row[3..]));

    private void Learn()
    {
        const int AtOnce = 4096;
        var learnt = new List<ulong>[_data.Shards.Length];
        for (int i = 0; i < learnt.Length; i++)
        {
            learnt[i] = new List<ulong>(AtOnce);
        }

        try
        {
            using IStoreScan scan = _store.Scan([StorageKeys.KeySpace], [StorageKeys.KeySpace + 1]);
            while (!_closing && scan.MoveNext())
            {
                Shard shard = _data.ShardOf(BinaryPrimitives.ReadUInt16BigEndian(scan.Value));
                List<ulong> hashes = learnt[shard.Index];
                hashes.Add(BinaryPrimitives.ReadUInt64BigEndian(scan.Key[1..]));
                if (hashes.Count == AtOnce)
                {
                    Teach(shard, hashes, isLast: false);
                }
            }
        }
        catch (Exception e) when (e is StorageException or OutOfMemoryException)
        {
            // Not knowing costs reads, nothing else.
            _cannotLearn = true;
            Failures++;
            _logger.LogError(e, "The stored keys could not be listed; new keys are looked up in the store.");
            return;
        }

        for (int i = 0; !_closing && i < learnt.Length; i++)
        {
            Teach(_data.Shards[i], learnt[i], isLast: true);
        }
    }

    private static void Teach(Shard shard, List<ulong> hashes, bool isLast)
    {
        lock (shard.Lock)
        {
            shard.Learn(hashes, isLast);
        }

        hashes.Clear();
    }

    private void Serve()
    {
        foreach (Action request in _requests.GetConsumingEnumerable())
        {
            request();
        }
    }

    private void Serve(ColdRequest request)
    {
        try
        {
            _data.Room.Retry(() => Fetch(request, mayEvict: true));
        }
        catch (Exception e) when (IsFailure(e))
        {
            request.Supplies.Fail(OnFailure(e));
        }

        _counts.AddParked(-1);
        request.Resume();
    }

    /// <summary>Whether a key may be in the store alone. It is not waited for a shard that a script holds.</summary>
    private bool IsCold(in ColdKey key)
    {
        Shard shard = _data.ShardOf(key.Partition);
        if (!shard.Lock.TryEnter(millisecondsTimeout: 1))
        {
            return false;
        }

        try
        {
            return !shard.Has(key.Hash, key.Name) && shard.MayHaveCold(key.Hash);
        }
        finally
        {
            shard.Lock.Exit();
        }
    }

    private Task ReadAhead(Action read, Action? done)
    {
        var ended = new TaskCompletionSource();
        Ask(read, () =>
        {
            ended.SetResult();
            done?.Invoke();
        });
        return ended.Task;
    }

    /// <summary>Reads something on one of its threads, and then says so, also when the store has failed.</summary>
    public void Ask(Action read, Action done)
    {
        void serve()
        {
            try
            {
                read();
            }
            catch (Exception e) when (IsFailure(e))
            {
                OnFailure(e);
            }

            done();
        }

        Post(serve);
    }

    private void Post(Action request)
    {
        if (_isInline)
        {
            request();
        }
        else
        {
            _requests.Add(request);
        }
    }

    private static bool IsFailure(Exception e) => e is StorageException or RecordFormatException or OutOfMemoryException;

    private Exception OnFailure(Exception failure)
    {
        if (failure is OutOfMemoryException)
        {
            _logger.LogWarning("There was no memory for what a command asked of the store.");
            return failure;
        }

        Failures++;
        _logger.LogError(failure, "The store could not be read.");
        return failure as StorageException ??
            new StorageException("A stored record is damaged; restore the data directory from a backup.", failure);
    }

    private bool Fetch(ColdRequest request, bool mayEvict)
    {
        foreach (ColdKey key in request.Keys)
        {
            Load(key, request.Supplies, mayEvict);
        }

        if (request.KeyPage is not null)
        {
            request.Supplies.Add(ReadPage(request.KeyPage));
        }

        foreach (ElementPageRequest page in request.ElementPages)
        {
            request.Supplies.Add(page, _elements.Read(page));
        }

        LoadElements(request.Elements, mayEvict);
        return true;
    }

    /// <summary>
    /// Brings elements of paged collections in, each key's together. No epoch has to be compared: an element that is
    /// not in memory has not changed since it was missed, because it is kept once it is, and only the collection as a
    /// whole can have gone.
    /// </summary>
    private void LoadElements(ColdElement[] missed, bool mayEvict)
    {
        for (int next = 0; next < missed.Length;)
        {
            int first = next;
            KeyEntry entry = missed[first].Entry;
            while (next < missed.Length && ReferenceEquals(missed[next].Entry, entry))
            {
                next++;
            }

            RecordState[] states =
                [.. missed.Skip(first).Take(next - first).Select(element => _elements.Read(entry, element.Suffix))];
            Shard shard = _data.ShardOf(entry.Partition);
            lock (shard.Lock)
            {
                for (int i = 0; i < states.Length; i++)
                {
                    ColdElement element = missed[first + i];
                    Collection elements = element.Elements;
                    if (!entry.IsDropped && ReferenceEquals(entry.Elements, elements) &&
                        elements.Generation == element.Generation && !elements.Knows(element.Suffix))
                    {
                        elements.Load(element.Suffix, states[i]);
                    }
                }

                _data.Resident.AdmitElements(shard, entry, mayEvict);
            }
        }
    }

    private KeyEntry Read(in ColdKey key)
    {
        var entry = new KeyEntry(key.Name, key.Hash, key.Partition);
        var storageKey = new RecordWriter(key.Name.Length + 32);
        byte? tag = _data.Types.Single?.Kind.Tag;
        if (tag is byte single)
        {
            StorageKeys.WriteRecord(storageKey, key.Partition, key.Name, single, default);
            byte[]? value = _store.Get(storageKey.Written);
            if (value is not null)
            {
                entry.Value = RecordState.Read(value);
                entry.IsValueStored = true;
                if (entry.Value is { Cell: null, IsVisible: true } && !_data.Masking.Has(key.Name))
                {
                    entry.IsStored = true;
                    entry.StoredAttention = entry.Attention;
                    return entry;
                }

                // What is left of a value, a tombstone say, may lie beside a collection that took its place.
            }
        }

        StorageKeys.WriteKey(storageKey, key.Hash, key.Name);
        byte[]? row = _store.Get(storageKey.Written);
        if (row is null)
        {
            return entry;
        }

        CollectionRow counts = CollectionRow.Read(row.AsSpan(KeyRowBytes));
        Collection elements = counts.Elements > _data.ResidentElementsMax && !counts.IsBundled
            ? ReadPaged(entry, counts)
            : ReadResident(entry, counts);
        entry.Elements = entry.IsValueStored && elements.IsBlank ? null : elements;
        entry.IsStored = entry.HasContent;
        entry.StoredAttention = entry.HasContent ? entry.Attention : Cell.NoDeadline;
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
        return _store.Get(row.Written) is { } found ? ReadKeyRow(key.Hash, key.Name, found) : null;
    }

    /// <summary>The records of a collection without content, of which the store has no key row.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public Collection ReadHidden(KeyEntry entry) => ReadResident(entry, new CollectionRow([], 0, HasCounters: false));

    private Collection ReadPaged(KeyEntry entry, CollectionRow counts)
    {
        var elements = Collection.Paged(counts);
        elements.Register = _elements.Read(entry, [StorageKeys.RegisterTag]);
        elements.IsRegisterStored = !elements.Register.IsEmpty;
        elements.Runs.Load(_elements.ReadKind(entry, StorageKeys.RunTag), _data.Runs, elements.CountOf);
        foreach (ElementRuns runs in elements.Runs.Kinds)
        {
            runs.First = _elements.ReadEnd(entry, runs.Tag, reverse: false);
            runs.Last = _elements.ReadEnd(entry, runs.Tag, reverse: true);
        }

        return elements;
    }

    private Collection ReadResident(KeyEntry entry, CollectionRow counts)
    {
        var elements = new Collection();
        bool hasRows = false;
        using IStoreScan scan = _elements.Open(entry, [], [byte.MaxValue], reverse: false, out int prefix);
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
            else if (suffix[0] != _data.Types.Single?.Kind.Tag)
            {
                hasRows = true;
                if (!elements.IsBundled || !elements.Tree.Find(suffix).IsValid)
                {
                    elements.Load(suffix, RecordState.Read(scan.Value), _data.Types.KindOf(suffix[0]) is { IsQueued: true });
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

    private IEnumerable<StoredElement> ReadUnknown(KeyEntry entry) => _elements.ReadAll(entry).Where(stored =>
        _data.Types.TypeOf(stored.Suffix[0]) is not { IsSingle: true } &&
        !_data.Types.IsDerived(stored.Suffix[0]) &&
        stored.Suffix[0] != StorageKeys.RegisterTag &&
        !entry.Elements!.Knows(stored.Suffix));
}
