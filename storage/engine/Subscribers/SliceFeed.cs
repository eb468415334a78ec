using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>One subscriber's state for one slice: its derived rows, and the changes that they do not reflect yet.</summary>
/// <remarks>Invariant: the rows are right for every key that is neither pending nor being delivered, unless a scan is due or running.
/// <see cref="Save"/> writes all of that in the batch that has the slice's keys. The lock is a leaf lock.</remarks>
internal sealed class SliceFeed(FeedBacklog backlog, int space, ushort partition)
{
    private const int KeyOverheadBytes = 64;

    private readonly Lock _lock = new();
    private Dictionary<byte[], ChangeCauses>? _pending;

    /// <summary>For the pending keys of which only some elements have changed.</summary>
    private Dictionary<byte[], PendingElements>? _elements;
    private ChangeDelivery? _delivery;
    private TaskCompletionSource? _progress;
    private DerivedRows _rows = DerivedRows.None;
    private long _pendingBytes;
    private long _noted;
    private long _delivered;
    private int _generation;
    private bool _needsScan;
    private bool _isQueued;
    private bool _isUnsaved;
    private bool _isBlank = true;

    public int Space => space;

    public ushort Partition => partition;

    public bool IsUnsaved => Volatile.Read(ref _isUnsaved);

    /// <summary>Whether the subscriber knows no key of the slice, and none is pending.</summary>
    public bool IsBlank => Volatile.Read(ref _isBlank);

    /// <summary>The number of changes so far.</summary>
    public long Noted => Volatile.Read(ref _noted);

    public static ReadOnlySpan<byte> NeedsScanState => [1];

    private bool IsRebuilding => _needsScan || _delivery is { IsScan: true };

    public void Note(byte[] storedName, ChangeCauses causes)
    {
        lock (_lock)
        {
            Add(storedName, causes);
            if (backlog.PendingBytes > backlog.BytesMax)
            {
                Restart();
            }

            Announce();
        }
    }

    /// <summary>Notes a key without changes of other elements than the given one, if any. With half of the buffer in use, it notes the whole key.</summary>
    public void NoteElement(byte[] storedName, ChangeCauses causes, bool hasElement, ReadOnlySpan<byte> element)
    {
        lock (_lock)
        {
            PendingElements? changed = _pending?.ContainsKey(storedName) == true ? _elements?.GetValueOrDefault(storedName) : new PendingElements();
            Note(storedName, causes);
            if (changed is not null && !_needsScan && backlog.PendingBytes <= backlog.BytesMax / 2)
            {
                (_elements ??= new Dictionary<byte[], PendingElements>(BytesComparer.Instance))[storedName] = changed;
                CountPending(changed.Bytes + (hasElement ? changed.Add(element) : 0));
            }
        }
    }

    /// <summary>The elements of a key that are pending or being delivered; null if that may be any.</summary>
    public HashSet<byte[]>? PendingElementsOf(byte[] storedName)
    {
        HashSet<byte[]> names = new(BytesComparer.Instance);
        bool tryAdd(Dictionary<byte[], ChangeCauses>? keys, Dictionary<byte[], PendingElements>? elements)
        {
            PendingElements? changed = elements?.GetValueOrDefault(storedName);
            names.UnionWith(changed?.Names ?? Enumerable.Empty<byte[]>());
            return changed is not null || keys?.ContainsKey(storedName) != true;
        }

        lock (_lock)
        {
            return !IsRebuilding && tryAdd(_pending, _elements) && tryAdd(_delivery?.Keys, _delivery?.Elements) ? names : null;
        }
    }

    /// <summary>Adds the keys that are pending or being delivered, except those whose followed elements are unchanged.</summary>
    /// <returns>False if that may be any key.</returns>
    public bool TryAddPendingKeys(List<byte[]> storedNames)
    {
        void add(Dictionary<byte[], ChangeCauses>? keys, Dictionary<byte[], PendingElements>? elements)
        {
            if (keys is not null)
            {
                storedNames.AddRange(keys.Keys.Where(name => elements?.GetValueOrDefault(name) is not { Names.Count: 0 }));
            }
        }

        lock (_lock)
        {
            add(_pending, _elements);
            add(_delivery?.Keys, _delivery?.Elements);
            return !IsRebuilding;
        }
    }

    /// <summary>Drops the rows, and has the slice scanned.</summary>
    public void Reset()
    {
        lock (_lock)
        {
            Restart();
            Announce();
        }
    }

    /// <summary>Takes what is pending, after the slice has left the queue.</summary>
    public ChangeDelivery BeginDelivery()
    {
        lock (_lock)
        {
            _delivery = new ChangeDelivery(_generation, _noted, _needsScan, _pending ?? [], _elements, _pendingBytes);
            (_pending, _elements, _pendingBytes, _needsScan, _isQueued) = (null, null, 0, false, false);
            return _delivery;
        }
    }

    /// <summary>The rows, or null if the slice was reset since.</summary>
    public DerivedRows? RowsOf(int generation)
    {
        lock (_lock)
        {
            return generation == _generation ? _rows : null;
        }
    }

    /// <summary>Applies the writes of one batch.</summary>
    /// <param name="generation">That of its delivery.</param>
    /// <param name="before">The rows when the batch began.</param>
    /// <param name="after">Those with its writes.</param>
    /// <param name="writes">Its writes, for the case that a checkpoint has changed the rows meanwhile.</param>
    public void Write(int generation, DerivedRows before, DerivedRows after, List<DerivedRow> writes)
    {
        lock (_lock)
        {
            if (generation == _generation && writes.Count > 0)
            {
                SetRows(ReferenceEquals(_rows, before) ? after : writes.Aggregate(_rows, static (rows, row) => rows.With(row)));
                MarkUnsaved();
            }
        }
    }

    /// <param name="isEmpty">Whether it was a scan that found no key.</param>
    /// <param name="failure">Null if the subscriber has processed everything.</param>
    public void EndDelivery(bool isEmpty, QueryException? failure)
    {
        TaskCompletionSource? progress;
        lock (_lock)
        {
            ChangeDelivery ended = _delivery!;
            (_delivery, progress, _progress) = (null, _progress, null);
            backlog.CountPending(-ended.Bytes);
            if (ended.Generation != _generation)
            {
                failure = null;
            }
            else if (failure is null)
            {
                (_delivered, _isBlank) = (ended.Noted, isEmpty && _pending is null && _rows.Unsaved.IsEmpty && _rows.Stored != StoredRows.Current);
                MarkUnsaved();
            }
            else
            {
                Repeat(ended);
            }
        }

        _ = failure is null ? progress?.TrySetResult() : progress?.TrySetException(failure);
    }

    /// <summary>Looks whether the rows reflect the first so many changes.</summary>
    /// <returns>Null if they do; otherwise the end of the next delivery.</returns>
    public Task? Await(long noted, out int generation)
    {
        lock (_lock)
        {
            generation = _generation;
            return _delivered >= noted && !IsRebuilding ? null : (_progress ??= new TaskCompletionSource(backlog.Continuations)).Task;
        }
    }

    /// <summary>Takes over the state that <see cref="Save"/> has written.</summary>
    public void Load(ReadOnlySpan<byte> state)
    {
        (_rows, _isBlank) = (_rows with { Stored = StoredRows.Current }, false);
        var reader = new RecordReader(state);
        if (reader.ReadByte() != 0)
        {
            Reset();
        }

        while (reader.Remaining > 0)
        {
            Note(reader.ReadBytes(reader.ReadLength()).ToArray(), ChangeCauses.Recovery);
        }
    }

    /// <summary>Adds the rows and the pending changes to a checkpoint batch; the slice's shard is locked.</summary>
    /// <returns>What to pass to <see cref="EndSave"/>.</returns>
    public (int Generation, DerivedRows Rows) Save(DerivedKeys keys, WriteBatch batch, RecordWriter scratch)
    {
        (int Generation, DerivedRows Rows) saved;
        lock (_lock)
        {
            SaveState(keys.State(space, partition), batch, scratch);
            if (_rows is { Stored: StoredRows.None, Unsaved.IsEmpty: false })
            {
                _rows = _rows with { Stored = StoredRows.Current };
            }

            (saved, _isUnsaved) = ((_generation, _rows), false);
        }

        byte[] prefix = keys.RowPrefix(space, partition);
        if (saved.Rows.Stored == StoredRows.Obsolete)
        {
            batch.DeleteRange(prefix, keys.RowPrefix(space, partition + 1));
        }

        foreach (DerivedRow row in saved.Rows.Unsaved)
        {
            scratch.Clear();
            scratch.WriteBytes(prefix);
            scratch.WriteBytes(row.Key);
            if (row.Value is null)
            {
                batch.Delete(scratch.Written);
            }
            else
            {
                batch.Put(scratch.Written, row.Value);
            }
        }

        return saved;
    }

    /// <param name="saved">The result of <see cref="Save"/>; null if the store does not have it.</param>
    public void EndSave((int Generation, DerivedRows Rows)? saved)
    {
        lock (_lock)
        {
            if (saved is not var (generation, rows))
            {
                MarkUnsaved();
            }
            else if (generation == _generation)
            {
                SetRows(_rows.After(rows));
            }
        }
    }

    private void SaveState(byte[] key, WriteBatch batch, RecordWriter state)
    {
        if (_isBlank)
        {
            batch.Delete(key);
            return;
        }

        if (IsRebuilding)
        {
            batch.Put(key, NeedsScanState);
            return;
        }

        state.Clear();
        state.WriteByte(0);
        foreach ((byte[] name, _) in (_pending ?? []).Concat(_delivery?.Keys ?? []))
        {
            state.WriteLength(name.Length);
            state.WriteBytes(name);
        }

        batch.Put(key, state.Written);
    }

    private void Add(byte[] storedName, ChangeCauses causes)
    {
        if (_needsScan)
        {
            return;
        }

        _pending ??= new Dictionary<byte[], ChangeCauses>(BytesComparer.Instance);
        bool isNew = !_pending.TryGetValue(storedName, out ChangeCauses earlier);
        _pending[storedName] = earlier | causes;
        if (isNew)
        {
            CountPending(KeyOverheadBytes + storedName.Length);
        }
        else if (_elements is not null && _elements.Remove(storedName, out PendingElements? changed))
        {
            CountPending(-changed.Bytes);
        }
    }

    private void CountPending(long bytes)
    {
        _pendingBytes += bytes;
        backlog.CountPending(bytes);
    }

    private void Restart()
    {
        backlog.CountPending(-_pendingBytes);
        (_pending, _elements, _pendingBytes, _needsScan) = (null, null, 0, true);
        _generation++;
        SetRows(DerivedRows.None with { Stored = _rows.Stored == StoredRows.None ? StoredRows.None : StoredRows.Obsolete });
    }

    private void Repeat(ChangeDelivery failed)
    {
        if (failed.IsScan)
        {
            Restart();
        }

        foreach ((byte[] name, ChangeCauses causes) in failed.Keys)
        {
            Add(name, causes);
        }

        Announce();
    }

    private void Announce()
    {
        _noted++;
        _isBlank = false;
        MarkUnsaved();
        if (!_isQueued)
        {
            _isQueued = true;
            backlog.Ready.Enqueue(this);
        }
    }

    private void MarkUnsaved()
    {
        if (!_isUnsaved)
        {
            Volatile.Write(ref _isUnsaved, true);
            backlog.HasUnsaved = true;
        }
    }

    private void SetRows(DerivedRows rows)
    {
        backlog.CountRows(rows.Bytes - _rows.Bytes);
        _rows = rows;
    }
}

/// <summary>The changes of a slice that its subscriber is processing.</summary>
/// <param name="Generation">A reset ends it.</param>
/// <param name="Noted">It covers so many changes.</param>
/// <param name="IsScan">Whether it lists all keys.</param>
/// <param name="Keys">Otherwise, the stored names of the changed keys.</param>
/// <param name="Elements">For those of which only some elements have changed.</param>
/// <param name="Bytes">Their memory.</param>
internal sealed record ChangeDelivery(
    int Generation, long Noted, bool IsScan, Dictionary<byte[], ChangeCauses> Keys, Dictionary<byte[], PendingElements>? Elements, long Bytes);

/// <summary>What the slices of one subscriber share.</summary>
/// <param name="runsInline">Whether waiting queries continue on the thread that ends a delivery, as in a simulation.</param>
internal sealed class FeedBacklog(bool runsInline)
{
    private long _pendingBytes;
    private long _rowBytes;

    /// <summary>The slices with something to deliver.</summary>
    public ConcurrentQueue<SliceFeed> Ready { get; } = new();

    public TaskCreationOptions Continuations => runsInline ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously;

    /// <summary>The limit of <see cref="PendingBytes"/>, and that of <see cref="RowBytes"/>.</summary>
    public long BytesMax { get; set; }

    public long PendingBytes => Volatile.Read(ref _pendingBytes);

    public long RowBytes => Volatile.Read(ref _rowBytes);

    public bool HasUnsaved
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public void CountPending(long bytes) => Interlocked.Add(ref _pendingBytes, bytes);

    public void CountRows(long bytes) => Interlocked.Add(ref _rowBytes, bytes);
}
