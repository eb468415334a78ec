using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Brings data from the store into memory on threads of its own, so that no thread that serves sockets ever waits for
/// a disk. A request belongs to a parked call, which runs again when all it asked for is there.
/// </summary>
/// <remarks>A call that has missed before is served first, because it pins what it has loaded. So about one call per
/// thread holds data, however many wait.</remarks>
internal sealed class ColdReader : IDisposable, IAsyncDisposable
{
    private readonly KeyspaceData _data;
    private readonly ILogger _logger;
    private readonly ElementReader _elements;
    private readonly KeyPrefetcher _prefetcher;
    private readonly CollectionPromotion _promotion;
    private readonly CallCounts _counts;
    private readonly BlockingCollection<Action> _requests = [];
    private readonly ConcurrentQueue<Action> _followUps = [];
    private readonly int _threadCount;
    private readonly bool _isInline;
    private Thread[] _threads = [];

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
        _elements = new ElementReader(store, data.Room);
        Keys = new KeyReader(data, store, _elements);
        _prefetcher = new KeyPrefetcher(data, store, Keys);
        _promotion = new CollectionPromotion(data, _elements);
        AtOnce = new AtOnceReader(data, store, _prefetcher, _elements, _promotion);
        Expired = new ExpiredKeyScan(data, store, Keys);
        Streams = new ReplyStreams(store, _elements, data.Room);
        _logger = logger;
        _threadCount = isInline ? 0 : threads;
    }

    /// <summary>For those who read on their own thread, and bring nothing into memory.</summary>
    public KeyReader Keys { get; }

    public ElementReader Elements => _elements;

    public AtOnceReader AtOnce { get; }

    public ExpiredKeyScan Expired { get; }

    public ReplyStreams Streams { get; }

    /// <summary>Parts of paged collections that were read ahead for replication.</summary>
    public StoredRanges Ranges { get; } = new();

    public long Failures { get; private set; }

    public int Waiting => _requests.Count;

    public static bool IsFailure(Exception e) => e is StorageException or RecordFormatException or OutOfMemoryException;

    /// <summary>Begins to answer requests.</summary>
    public void Begin()
    {
        _threads =
        [
            .. Enumerable.Range(0, _threadCount)
                .Select(i => new Thread(() => OutOfMemoryGuard.Run(Serve)) { IsBackground = true, Name = $"cold-reader-{i}" }),
        ];
        Array.ForEach(_threads, static thread => thread.Start());
    }

    /// <summary>Asks for what a call missed; the ticket is parked and is resumed when it is there.</summary>
    /// <param name="request">What it missed.</param>
    /// <param name="next">The keys of the commands behind it. A failure to read those does not fail the call.</param>
    public void Ask(ColdRequest request, List<byte[]> next)
    {
        if (request.Supplies.Misses > 1 && !_isInline)
        {
            // The empty request wakes a thread if all are idle.
            _followUps.Enqueue(Defer(request));
            Post(static () => { });
        }
        else if (next.Count == 0)
        {
            Post(Defer(request));
        }
        else
        {
            // The next commands are probably of the same kind.
            ColdKey first = request.Keys[0];
            Ask(
                () => _prefetcher.Load([first, .. next.ConvertAll(name => Identify(name) with { SkipsValue = first.SkipsValue })], mayEvict: true),
                () => Serve(request));
        }
    }

    /// <summary>The work of a request, for a caller that runs it on its own thread.</summary>
    public Action Defer(ColdRequest request) => () => Serve(request);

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
        ReadAhead(() => _elements.ReadAhead(entry, from, bytesMax), done, TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Brings in keys that calls will probably miss, as far as the store may have them. Nothing keeps them.</summary>
    /// <returns>Completes on the thread that has read them, whatever came of it.</returns>
    public Task ReadAhead(IEnumerable<byte[]> names) =>
        ReadAhead(() => _prefetcher.Load([.. names.Select(Identify)], mayEvict: true), done: null, TaskCreationOptions.None);

    /// <summary>The same on the caller's thread, for at most <see cref="KeyPrefetcher.KeysMax"/> keys.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void Prefetch(ReadOnlySpan<ColdKey> keys) => _prefetcher.Load(keys, mayEvict: true);

    /// <summary>Writes the next part of a stream.</summary>
    /// <returns>False when that was the last.</returns>
    public Task<bool> ReadPart(ReplyStream stream, RespWriter writer)
    {
        var part = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            try
            {
                _data.Room.PaceThread();
                part.SetResult(stream.WritePart(writer));
            }
            catch (Exception e) when (IsFailure(e))
            {
                part.SetException(OnFailure(e));
            }
        });
        return part.Task;
    }

    /// <summary>Brings one key in, unless it is there already.</summary>
    /// <param name="key">The key.</param>
    /// <param name="supplies">Those of the call it is for; it stays in memory until that has run.</param>
    /// <param name="mayEvict">Whether other keys may make room for it.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry Load(in ColdKey key, CallSupplies? supplies = null, bool mayEvict = true) =>
        _data.Unswept.Sweep(LoadUnswept(key, supplies, mayEvict));

    /// <summary>The same, but the key may still have records that a flush has deleted.</summary>
    public KeyEntry LoadUnswept(in ColdKey key, CallSupplies? supplies, bool mayEvict = true)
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

            KeyEntry entry = Keys.Read(key);
            lock (shard.Lock)
            {
                if (shard.StoreVersion != epoch || shard.Find(key.Hash, key.Name) is not null)
                {
                    // Somebody else brought it in, or a checkpoint of this shard passed meanwhile: what was read may be older
                    // than what was dropped.
                    continue;
                }

                if (_data.Purge.Hides(key))
                {
                    entry = new KeyEntry(key.Name, key.Hash, key.Partition);
                }

                supplies?.Pin(entry);
                _data.Resident.Admit(shard, entry, mayEvict);
                return entry;
            }
        }
    }

    /// <summary>Copies a key that is packed or only in the store. Memory stays as it is: who passes over a whole partition
    /// would else push out what clients use.</summary>
    /// <returns>Null when it has an entry, is absent, damaged or larger than memory, or has changed meanwhile.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry? CopyWithoutLoading(ushort partition, ReadOnlySpan<byte> name)
    {
        Shard shard = _data.ShardOf(partition);
        ulong hash = _data.HashOf(name);
        long epoch;
        lock (shard.Lock)
        {
            if (_data.Unswept.IsStale(shard, hash, name))
            {
                return null;
            }

            if (shard.Table.FindBlock(hash, name) is not 0 and uint block)
            {
                return shard.Blocks.Copy(hash, block) is { IsDamaged: false } copy ? copy : null;
            }

            if (!shard.IsCold(hash, name))
            {
                return null;
            }

            epoch = shard.StoreVersion;
        }

        KeyEntry entry = Keys.Read(new ColdKey(hash, partition, name.ToArray()));
        lock (shard.Lock)
        {
            bool isCurrent = shard.StoreVersion == epoch && !shard.Has(hash, name) && !_data.Purge.Hides(StoredName.SpaceOf(name), partition);
            return isCurrent && entry is { Elements: not { IsPaged: true }, Value.HasPages: false } ? entry : null;
        }
    }

    /// <summary>Brings a key into memory, where it stays as long as the supplies are kept.</summary>
    /// <returns>Its entry, or null when there is none.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public KeyEntry? Bring(ushort partition, byte[] name, CallSupplies supplies)
    {
        if (TryKeep(partition, name, supplies, out KeyEntry? entry))
        {
            return entry;
        }

        Shard shard = _data.ShardOf(partition);
        ulong hash = _data.HashOf(name);
        Load(new ColdKey(hash, partition, name), supplies);
        lock (shard.Lock)
        {
            return shard.Find(hash, name);
        }
    }

    /// <summary>Keeps a key in memory that is there.</summary>
    /// <returns>False when it may be in the store.</returns>
    public bool TryKeep(ushort partition, byte[] name, CallSupplies supplies, out KeyEntry? entry)
    {
        Shard shard = _data.ShardOf(partition);
        ulong hash = _data.HashOf(name);
        lock (shard.Lock)
        {
            entry = shard.Find(hash, name);
            if (entry is null)
            {
                return !shard.MayHaveCold(hash, name);
            }

            supplies.Pin(entry);
            return !_data.Unswept.IsStale(entry);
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

    /// <summary>The element rows of a key from a suffix on; the lock of the key is held.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public IEnumerable<StoredElement> ReadFrom(KeyEntry entry, byte[] suffix) => _elements.ReadAll(entry, suffix);

    /// <summary>Safe on its own threads, which continue whatever awaited a read. <see cref="Dispose"/> would wait for itself there.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_threads.Contains(Thread.CurrentThread))
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        Dispose();
    }

    public void Dispose()
    {
        _requests.CompleteAdding();
        foreach (Thread thread in _threads)
        {
            thread.Join();
        }

        _requests.Dispose();
        Streams.Dispose();
    }

    private void Serve()
    {
        foreach (Action request in _requests.GetConsumingEnumerable())
        {
            request();
            while (_followUps.TryDequeue(out Action? followUp))
            {
                followUp();
            }
        }
    }

    private void Serve(ColdRequest request)
    {
        try
        {
            PackEarlierLoads(request);
            _data.Room.Retry(() => Fetch(request, mayEvict: true));
            _data.Room.PaceThread();
        }
        catch (Exception e) when (IsFailure(e))
        {
            request.Supplies.Fail(OnFailure(e));
            if (e is OutOfMemoryException && !_isInline)
            {
                // What was loaded in vain would keep the heap full until the next checkpoint.
                request.Supplies.Release();
                _data.Memory.Relieve();
                _data.Room.NoteGarbage();
            }
        }
        finally
        {
            _counts.AddParked(-1);
            request.Resume();
        }
    }

    private ColdKey Identify(byte[] name)
    {
        KeyIdentity key = _data.Identify(name);
        return new ColdKey(key.Hash, key.Partition, name);
    }

    /// <summary>Otherwise only writes would pack entries, and those of a read-only load would reach the old generation.</summary>
    private void PackEarlierLoads(ColdRequest request)
    {
        if (!_isInline && request.Keys is [ColdKey first, ..])
        {
            Shard shard = _data.ShardOf(first.Partition);
            lock (shard.Lock)
            {
                _data.Packing.PackRecent(shard);
            }
        }
    }

    private Task ReadAhead(Action read, Action? done, TaskCreationOptions options)
    {
        var ended = new TaskCompletionSource(options);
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

    [MethodImpl(MethodImplOptions.NoInlining)] // Simulations look for this stack frame.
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

    private Exception OnFailure(Exception failure)
    {
        if (failure is OutOfMemoryException)
        {
            // Logging would need memory too. The client gets the error.
            return failure;
        }

        Failures++;
        _logger.LogError(failure, "The store could not be read.");
        return failure as StorageException ??
            new StorageException("A stored record is damaged; restore the data directory from a backup.", failure);
    }

    private bool Fetch(ColdRequest request, bool mayEvict)
    {
        var meter = new HeapMeter(_data.Room);
        for (int i = mayEvict && TryLoadPacked(request) ? 1 : 0; i < request.Keys.Length && !request.Supplies.IsExhausted; i++)
        {
            if (i % KeyPrefetcher.KeysMax == 0 && request.Keys.Length - i is > 1 and int left)
            {
                _prefetcher.Load(request.Keys.AsSpan(i, Math.Min(left, KeyPrefetcher.KeysMax)), mayEvict);
            }

            long bytes = Load(_data.Memory.ForCommand(request.Keys[i]), request.Supplies, mayEvict).AccountedCost;
            request.Supplies.Bytes += CallSupplies.ItemBytes + bytes;
            meter.Add(bytes);
        }

        if (request.KeyPage is not null)
        {
            request.Supplies.Add(Keys.ReadPage(request.KeyPage, _data.Room));
        }

        for (int i = 0; i < request.ElementPages.Length && !request.Supplies.IsExhausted; i++)
        {
            if (!request.Supplies.ElementPages.Answers(request.ElementPages[i]))
            {
                // Thousands of calls may be parked, each with pages that are too small to ask for.
                if (request.ElementPages[i].Bytes > ElementPageCache.BytesAtLeast && !_data.Room.HasSome)
                {
                    throw new InsufficientMemoryException("The heap has no room for more pages of a collection.");
                }

                ElementPageRequest wanted = request.ElementPages[i];
                ElementPage page = _elements.Read(wanted);
                request.Supplies.Add(wanted, page);
                NoteRead(wanted.Entry, wanted.Elements, page.Rows.Length);
            }
        }

        for (int i = 0; i < request.Values.Length && !request.Supplies.IsExhausted; i++)
        {
            // A pin on the key of a queued request would also keep the value that another call has loaded.
            request.Supplies.Pin(request.Values[i].Entry);

            // The read-ahead doubles with each miss.
            request.Supplies.Bytes += CallSupplies.ItemBytes + ValueLoader.Load(_data, request.Values[i], request.Supplies.Bytes, mayEvict);
        }

        // The sizes of elements are unknown until they are read, so the batches start small.
        for (int from = 0, to; from < request.Elements.Length && !request.Supplies.IsExhausted; from = to)
        {
            to = Math.Min(request.Elements.Length, (2 * from) + 4);
            ColdElement[] batch = request.Elements[from..to];
            ColdElement[] pinned = Array.FindAll(batch, element => TryPin(element, request.Supplies));
            request.Supplies.Bytes += LoadElements(pinned, mayEvict, bytesMax: request.Supplies.Allowance - request.Supplies.Bytes) +
                batch.Sum(static element => CallSupplies.ItemBytes + (long)element.Suffix.Length);
            Array.ForEach(batch, element => NoteRead(element.Entry, element.Elements, rows: 1));
        }

        return true;

        // A call that reads on its own thread may be walking the collection.
        void NoteRead(KeyEntry entry, Collection elements, int rows)
        {
            if (mayEvict)
            {
                _promotion.NoteRead(entry, elements, rows);
            }
        }
    }

    /// <summary>The only key of a call's first miss is not unpacked just to be pinned. If it is unloaded too soon, the next miss does that.</summary>
    private bool TryLoadPacked(ColdRequest request)
    {
        if (request is not { Keys: [ColdKey key], Supplies.Misses: 1 })
        {
            return false;
        }

        _prefetcher.Load(request.Keys, mayEvict: true);
        Shard shard = _data.ShardOf(key.Partition);
        lock (shard.Lock)
        {
            return shard.Table.FindBlock(key.Hash, key.Name) != 0 && !_data.Unswept.IsStale(shard, key.Hash, key.Name);
        }
    }

    /// <summary>An element is pinned only now. While its request was queued, the pin would have kept what other calls loaded.</summary>
    /// <returns>False if its collection has been renamed, and may be guarded by another lock.</returns>
    private bool TryPin(in ColdElement element, CallSupplies supplies)
    {
        lock (_data.ShardOf(element.Entry.Partition).Lock)
        {
            if (element.Entry.Elements != element.Elements)
            {
                return false;
            }

            supplies.Pin(element);
            return true;
        }
    }

    /// <summary>
    /// Brings elements of paged collections in, each key's together. No epoch has to be compared: an element that is
    /// not in memory has not changed since it was pinned, because it is kept once it is, and only the collection as a
    /// whole can have gone.
    /// </summary>
    /// <returns>The bytes read. Once they reach <paramref name="bytesMax"/>, the remaining elements are left out.</returns>
    public long LoadElements(ColdElement[] missed, bool mayEvict, long bytesMax = long.MaxValue)
    {
        long bytes = 0;
        var meter = new HeapMeter(_data.Room);
        for (int next = 0; next < missed.Length && bytes < bytesMax;)
        {
            int first = next;
            KeyEntry entry = missed[first].Entry;
            while (next < missed.Length && ReferenceEquals(missed[next].Entry, entry))
            {
                next++;
            }

            var states = new List<RecordState>(next - first);
            for (int i = first; i < next && bytes < bytesMax; i++)
            {
                states.Add(_elements.Read(missed[i]));
                long length = states[^1].Length + states[^1].SiblingBytes;
                meter.Add(missed[i].Suffix.Length + length);
                bytes += length;
            }

            Shard shard = _data.ShardOf(entry.Partition);
            lock (shard.Lock)
            {
                for (int i = 0; i < states.Count; i++)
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

        return bytes;
    }

    private IEnumerable<StoredElement> ReadUnknown(KeyEntry entry) => _elements.ReadAll(entry).Where(stored =>
        !_data.Types.IsDerived(stored.Suffix[0]) && !entry.Elements!.Knows(stored.Suffix));
}
