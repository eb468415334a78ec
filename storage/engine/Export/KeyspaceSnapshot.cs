using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>The keys of some partitions as they were at one moment. They are read from the store, past memory and its locks.</summary>
public sealed class KeyspaceSnapshot : IDataSnapshot
{
    /// <summary>After so many rows the reader hears something, even if they have made no key yet.</summary>
    private const int RowsInSilenceMax = 100_000;

    private readonly KeyTypeCatalog _types;
    private readonly TimeProvider _time;
    private readonly Func<byte[], ulong> _hashOf;
    private readonly int[] _spaces;
    private readonly long _sortBytes;
    private readonly PartitionSet _partitions;
    private readonly (long Keys, long KeysWithDeadline)[] _sizes;
    private readonly Dictionary<string, long> _leftOut = [];
    private SnapshotTable? _heads;
    private SnapshotTable? _elements;
    private SnapshotTable? _largeValues;
    private SnapshotValues? _pagedValues;

    // A second scan of the page rows, for values whose rows are not in the order of their heads, as after a rename.
    private SnapshotValues? _movedValues;
    private long _rows;

    /// <summary>Takes what the store does not know of the moment; all shards are entered.</summary>
    internal KeyspaceSnapshot(KeyspaceData data, CausalContext context, PartitionSet partitions, TimeProvider time)
    {
        (_types, _time, _spaces, Passed) = (data.Types, time, data.Databases.Spaces, context.Times.Read().Passed);
        _hashOf = name => data.HashOf(name);
        (_partitions, _sortBytes) = (partitions, data.Memory.WorkingBytes / 2);
        _sizes = partitions.IsAll ? Array.ConvertAll(_spaces, space => context.Presence.Count(data, space)) : [];
    }

    /// <summary>Keys written.</summary>
    public long Keys { get; private set; }

    /// <summary>See <see cref="IDataSnapshot.LeftOut"/>.</summary>
    public IReadOnlyDictionary<string, long> LeftOut => _leftOut;

    /// <summary>Keys with deadlines up to here are not in it.</summary>
    internal long Passed { get; }

    /// <summary>Writes all keys, once.</summary>
    /// <param name="file">Receives them.</param>
    /// <param name="openScratch">Creates a temporary file.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    /// <exception cref="IOException">One of the files did.</exception>
    public void WriteTo(RdbFileWriter file, Func<FileStream> openScratch, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(file);
        foreach ((int database, (long keys, long keysWithDeadline)) in _sizes.Index().Where(size => size.Item.Keys > 0))
        {
            file.WriteSize(database, keys, keysWithDeadline);
        }

        ReadKeys((database, key) => Write(file, database, key), file.KeepAlive, openScratch, cancellation);
    }

    /// <summary>Reads all keys, once.</summary>
    /// <param name="receive">See <see cref="Abstractions.Hosting.IScratchStore.ReadKeys"/>.</param>
    /// <param name="keepAlive">Is called every <see cref="RowsInSilenceMax"/> rows.</param>
    /// <param name="openScratch">Creates a temporary file.</param>
    /// <param name="cancellation">Gives up.</param>
    internal void ReadKeys(Action<int, Key> receive, Action? keepAlive, Func<FileStream> openScratch, CancellationToken cancellation)
    {
        using var records = new SnapshotRecords(openScratch);
        var call = new SnapshotCall(_types, records, openScratch, _time);
        using ExternalSort<DeferredHead> deferred = NewSort(), moved = NewSort();
        var row = new RecordWriter();
        while (_heads!.MoveNext([]))
        {
            CountRow(keepAlive, cancellation);
            if (_partitions.Contains(KeyHash.PartitionOf(StorageKeys.HashIn(_heads.Key))) &&
                !StoredName.IsHidden(StorageKeys.NameIn(_heads.Key)))
            {
                Take(StorageKeys.NameIn(_heads.Key).ToArray(), ReadHead(), StorageKeys.HashIn(_heads.Key), _pagedValues!);
            }
        }

        foreach ((byte[] name, _, _, byte[] bytes) in moved.Complete())
        {
            CountRow(keepAlive, cancellation);
            Take(name, HeadRow.Read(bytes), _hashOf(name), _movedValues!);
        }

        foreach ((byte[] name, _, _, byte[] bytes) in deferred.Complete())
        {
            HeadRow head = HeadRow.Read(bytes);
            Fill(call, name, head, ValueOf(head), ReadElements(StorageKeys.Element(StoredName.SpaceOf(name), head.ObjectId, [])));
            Emit(call, receive);
        }

        ExternalSort<DeferredHead> NewSort() =>
            new(DeferredHead.Compare, wanted: long.MaxValue, _sortBytes, () => ScratchFiles.Buffer(openScratch()));

        IEnumerable<StoredElement> ReadElements(byte[] prefix)
        {
            while (_elements!.MoveNext(prefix))
            {
                CountRow(keepAlive, cancellation);
                yield return new StoredElement(StorageKeys.SuffixIn(_elements.Key).ToArray(), RecordState.Read(_elements.Value));
            }
        }

        void Take(byte[] name, scoped HeadRow head, ulong hash, SnapshotValues pages)
        {
            StoredValue[] stored = head.PagedValues.IsEmpty ? [] : Array.FindAll(StoredValue.ReadAll(head.PagedValues, hash), static one => !one.IsIncoming);
            StoredValue shown = stored.Length == 0 ? default : FindShown(head, stored);
            if (shown != default && !((shown.Home == hash || pages == _movedValues) && pages.TryMoveTo(StoredName.SpaceOf(name), shown, openScratch)))
            {
                Invariant.That(pages != _movedValues, "deferred values come in the order of their rows");
                head.Write(row);
                moved.Add(new DeferredHead(name, shown.Home, shown.Id, row.ToArray()));
                return;
            }

            RecordState value = stored.Length == 0 ? ValueOf(head) : Attach(head, stored, shown, pages);
            if (head.ObjectId == 0)
            {
                Fill(call, name, head, value, head.Bundle.IsEmpty ? [] : ElementBundle.Read(_types, head.Bundle));
                Emit(call, receive);
                return;
            }

            if (stored.Length > 0)
            {
                var cell = new RecordWriter();
                value.Load().Write(cell);
                head = head with { Value = cell.Written, PagedValues = default };
            }

            head.Write(row);
            deferred.Add(new DeferredHead(name, Home: 0, head.ObjectId, row.ToArray()));
        }
    }

    /// <summary>Lets the store forget the moment.</summary>
    public void Dispose()
    {
        _heads?.Dispose();
        _elements?.Dispose();
        _largeValues?.Dispose();
        _pagedValues?.Dispose();
        _movedValues?.Dispose();
    }

    /// <summary>Opens the scans. The store has all of the moment, and nothing is committed meanwhile.</summary>
    internal void Open(IStore store)
    {
        try
        {
            _heads = new SnapshotTable(store, StorageKeys.Heads);
            _elements = new SnapshotTable(store, StorageKeys.Elements);
            _largeValues = new SnapshotTable(store, StorageKeys.LargeValues);
            _pagedValues = new SnapshotValues(store);
            _movedValues = new SnapshotValues(store);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    private static RecordState ValueOf(in HeadRow head) => head.Value.IsEmpty ? default : RecordState.Read(head.Value);

    /// <summary>The record of a head row. Values that are not shown read as zeros.</summary>
    private static RecordState Attach(in HeadRow head, StoredValue[] stored, StoredValue shown, SnapshotValues pages) =>
        StoredValue.Attach(head.Value, stored, (value, index) => value == shown ? pages.Read(index) : null);

    /// <summary>The paged value that readers of a key see, or the default.</summary>
    private static StoredValue FindShown(in HeadRow head, StoredValue[] stored)
    {
        ValueOf(head).TryGetBase(out CellDot shown);
        return Array.Find(stored, value => value.Dot == shown.Dot);
    }

    /// <summary>The current head row, with its value even if that is large.</summary>
    private HeadRow ReadHead()
    {
        HeadRow head = HeadRow.Read(_heads!.Value);
        return !head.HasLargeValue ? head
            : _largeValues!.MoveNext([StorageKeys.LargeValues, .. _heads.Key[1..]]) ? head with { Value = _largeValues.Value }
            : throw new RecordFormatException("the row of a large value is missing");
    }

    private void Fill(SnapshotCall call, byte[] name, in HeadRow head, in RecordState value, IEnumerable<StoredElement> elements)
    {
        call.Begin(name);
        if (!value.IsEmpty && _types.Single is { } single)
        {
            call.Add([single.Kind.Tag], value);
        }

        call.HasUnknownRecords = value.IsVisible && _types.Single is null;

        if (!head.Register.IsEmpty)
        {
            call.Add([StorageKeys.RegisterTag], RecordState.Read(head.Register));
        }

        foreach ((byte[] suffix, RecordState state) in elements)
        {
            call.Add(suffix, state);
        }
    }

    private void CountRow(Action? keepAlive, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (++_rows % RowsInSilenceMax == 0)
        {
            keepAlive?.Invoke();
        }
    }

    private void Emit(SnapshotCall call, Action<int, Key> receive)
    {
        Key key = call.Key;
        int database = Array.IndexOf(_spaces, StoredName.SpaceOf(call.Name));
        if ((key.Exists || call.HasUnknownRecords) && key.Deadline > Passed && database >= 0)
        {
            receive(database, key);
        }
    }

    private void Write(RdbFileWriter file, int database, Key key)
    {
        string? obstacle = key.Type?.Rdb?.DescribeObstacleForRedis(key);
        if (key.Type?.Rdb is null || obstacle is not null)
        {
            string type = key.Type?.Name ?? "unknown (its module is not loaded)";
            string what = obstacle is null || _leftOut.Count >= Limits.NamedLeftOutKeysMax ? type : $"{type} (database {database}, {obstacle})";
            _leftOut[what] = _leftOut.GetValueOrDefault(what) + 1;
            return;
        }

        file.WriteKey(database, key);
        Keys++;
    }
}
