using System.Collections.Immutable;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Testing;

/// <summary>A store in memory, as simple as the contract allows. What it holds outlives <see cref="Dispose"/>, so
/// that a test can open a keyspace over it again.</summary>
public sealed class SortedStore : IStore
{
    private static readonly ImmutableSortedSet<Row> NoRows = ImmutableSortedSet<Row>.Empty.WithComparer(
        Comparer<Row>.Create((left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key)));

    /// <summary>The first byte of keys under which the keyspace says what goes with the watermark.</summary>
    private const byte MetaSpace = 0;

    private readonly Lock _gate = new();
    private readonly ManualResetEventSlim _commits = new(initialState: true);
    private ImmutableSortedSet<Row> _rows = NoRows;
    private ulong _watermarkBefore;
    private Row[] _metaBefore = [];
    private volatile bool _hasMetDamage;
    private long _read;
    private long _lookups;

    /// <inheritdoc/>
    public ulong Watermark { get; private set; }

    /// <inheritdoc/>
    public ulong DurableWatermark { get; private set; }

    /// <inheritdoc/>
    public long SizeBytes
    {
        get
        {
            lock (_gate)
            {
                return _rows.Sum(row => (long)row.Key.Length + row.Value.Length);
            }
        }
    }

    /// <inheritdoc/>
    public bool CanLoad => true;

    /// <summary>Rows there are.</summary>
    public int Count => _rows.Count;

    /// <summary>Rows read so far.</summary>
    public long RowsRead => Interlocked.Read(ref _read);

    /// <summary>Those of them that were asked for by their keys.</summary>
    public long Lookups => Interlocked.Read(ref _lookups);

    /// <summary>How often it was told to empty its cache.</summary>
    public int CacheClears { get; private set; }

    /// <summary>The number of rows at the last <see cref="ReclaimDeleted"/>.</summary>
    public int? RowsAtReclaim { get; private set; }

    public int MultiGets { get; private set; }

    /// <summary>The rows of the largest batch.</summary>
    public int PeakBatchRows { get; private set; }

    /// <summary>Whether a commit waits before it is applied: a slow disk.</summary>
    public bool HoldsCommits
    {
        get => !_commits.IsSet;
        set
        {
            if (value)
            {
                _commits.Reset();
            }
            else
            {
                _commits.Set();
            }
        }
    }

    /// <summary>Whether commits fail: a full disk.</summary>
    public bool FailsCommits { get; set; }

    /// <summary>Chooses single commits that fail.</summary>
    public Predicate<WriteBatch>? RefusesBatch { get; set; }

    /// <summary>What reading throws.</summary>
    public Exception? ReadFailure { get; set; }

    /// <summary>Whether the next row can be read without a wait; by default none can.</summary>
    public Func<bool>? IsAtHand { get; set; }

    /// <summary>Called before a row is read by its key.</summary>
    public Action? BeforeGet { get; set; }

    /// <summary>Called when a scan has its snapshot.</summary>
    public Action? AfterScanOpened { get; set; }

    /// <summary>Called when a bulk load is about to be taken.</summary>
    public Action? BeforeLoad { get; set; }

    /// <summary>Called when a batch has been taken.</summary>
    public Action? AfterCommit { get; set; }

    /// <summary>Whether a commit has begun and waits.</summary>
    public bool IsHoldingCommit { get; private set; }

    /// <summary>Whether a row of <see cref="Damage"/> is left.</summary>
    public bool IsDamaged => _rows.Any(static row => row.IsDamaged);

    /// <summary>A store that has all but every 29th row at hand.</summary>
    public static SortedStore MostlyCached()
    {
        int rows = 0;
        return new SortedStore { IsAtHand = () => Interlocked.Increment(ref rows) % 29 != 0 };
    }

    /// <summary>Makes rows unreadable until they are replaced or deleted.</summary>
    public void Damage(Predicate<byte[]> keys)
    {
        lock (_gate)
        {
            _rows = NoRows.Union(_rows.Select(row => row with { IsDamaged = row.IsDamaged || keys(row.Key) }));
        }
    }

    /// <summary>All damaged rows, once one has been read.</summary>
    public IReadOnlyList<(byte[] From, byte[] To)> FindDamage() =>
        _hasMetDamage ? [.. _rows.Where(static row => row.IsDamaged).Select(static row => (row.Key, (byte[])[.. row.Key, 0]))] : [];

    /// <summary>A store with the same rows, as a copy of the files would be.</summary>
    /// <param name="withinCheckpoint">As if the newest checkpoint had been interrupted before its last batch: the
    /// records are there, the watermark and what goes with it are those of the checkpoint before.</param>
    public SortedStore Clone(bool withinCheckpoint = false)
    {
        var copy = new SortedStore();
        lock (_gate)
        {
            copy._rows = _rows;
            copy.Watermark = Watermark;
            if (withinCheckpoint && _metaBefore.Length > 0)
            {
                copy.Watermark = _watermarkBefore;
                ImmutableSortedSet<Row>.Builder rows = _rows.ToBuilder();
                foreach (Row row in _metaBefore)
                {
                    Put(rows, row);
                }

                copy._rows = rows.ToImmutable();
            }

            copy.DurableWatermark = Math.Min(DurableWatermark, copy.Watermark);
        }

        return copy;
    }

    /// <inheritdoc/>
    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        Interlocked.Increment(ref _read);
        Interlocked.Increment(ref _lookups);
        BeforeGet?.Invoke();
        if (ReadFailure is { } failure)
        {
            throw failure;
        }

        return Volatile.Read(ref _rows).TryGetValue(new Row(key.ToArray(), []), out Row row) ? Check(row).Value : null;
    }

    /// <inheritdoc/>
    public bool TryGetAtOnce(ReadOnlySpan<byte> key, out byte[]? value)
    {
        bool isAtHand = IsAtHand?.Invoke() == true;
        value = isAtHand ? Get(key) : null;
        return isAtHand;
    }

    /// <inheritdoc/>
    public IStoreScan Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) => Open(from, to, reverse, isAtHand: null);

    /// <inheritdoc/>
    public IStoreScan? TryScanAtOnce(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse) => IsAtHand is null ? null : Open(from, to, reverse, IsAtHand);

    /// <inheritdoc/>
    public void Commit(WriteBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        IsHoldingCommit = !_commits.IsSet;
        _commits.Wait();
        IsHoldingCommit = false;
        if (FailsCommits || RefusesBatch?.Invoke(batch) == true)
        {
            throw new StorageException("the store takes nothing");
        }

        lock (_gate)
        {
            PeakBatchRows = Math.Max(PeakBatchRows, batch.Count);
            if (batch.Watermark is not null)
            {
                _watermarkBefore = Watermark;
                _metaBefore = [.. _rows.TakeWhile(row => row.Key[0] == MetaSpace)];
            }

            ImmutableSortedSet<Row>.Builder rows = _rows.ToBuilder();

            foreach (BatchRow row in batch)
            {
                byte[] key = row.Key.ToArray();
                switch (row.Operation)
                {
                    case BatchOperation.Put:
                        Put(rows, new Row(key, row.Value.ToArray()));
                        break;
                    case BatchOperation.Delete:
                        rows.Remove(new Row(key, []));
                        break;
                    default:
                        DeleteRange(rows, key, row.Value);
                        break;
                }
            }

            Volatile.Write(ref _rows, rows.ToImmutable());
            Watermark = batch.Watermark ?? Watermark;
        }

        AfterCommit?.Invoke();
    }

    /// <inheritdoc/>
    public void Load(WriteBatch batch)
    {
        BeforeLoad?.Invoke();
        Commit(batch);
        Flush();
    }

    /// <inheritdoc/>
    public void Flush() => DurableWatermark = Watermark;

    /// <inheritdoc/>
    public void ClearCache() => CacheClears++;

    public void ReclaimDeleted() => RowsAtReclaim = Count;

    public byte[]?[] MultiGet(IReadOnlyList<byte[]> keys)
    {
        MultiGets++;
        return [.. keys.Select(key => Get(key))];
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // The rows stay for the next keyspace.
    }

    private static int IndexIn(ImmutableSortedSet<Row> rows, ReadOnlySpan<byte> key)
    {
        int index = rows.IndexOf(new Row(key.ToArray(), []));
        return index < 0 ? ~index : index;
    }

    private static void Put(ImmutableSortedSet<Row>.Builder rows, Row row)
    {
        rows.Remove(row);
        rows.Add(row);
    }

    private static void DeleteRange(ImmutableSortedSet<Row>.Builder rows, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        ImmutableSortedSet<Row> before = rows.ToImmutable();
        int end = to.IsEmpty ? before.Count : IndexIn(before, to);
        for (int i = IndexIn(before, from); i < end; i++)
        {
            rows.Remove(before[i]);
        }
    }

    private RowScan Open(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse, Func<bool>? isAtHand)
    {
        ImmutableSortedSet<Row> rows = Volatile.Read(ref _rows);
        int first = IndexIn(rows, from);
        int end = to.IsEmpty ? rows.Count : Math.Max(first, IndexIn(rows, to));
        AfterScanOpened?.Invoke();
        return new RowScan(this, rows, first, end, reverse, isAtHand);
    }

    private Row Check(Row row)
    {
        if (row.IsDamaged)
        {
            _hasMetDamage = true;
            throw new StorageException("a row is damaged");
        }

        return row;
    }

    private readonly record struct Row(byte[] Key, byte[] Value, bool IsDamaged = false);

    /// <summary>Sees the rows there were when it was opened.</summary>
    private sealed class RowScan(SortedStore store, ImmutableSortedSet<Row> rows, int first, int end, bool reverse, Func<bool>? isAtHand) : IStoreScan
    {
        private int _next = reverse ? end - 1 : first;
        private Row _row;

        public ReadOnlySpan<byte> Key => _row.Key;

        public ReadOnlySpan<byte> Value => _row.Value;

        public bool HasStalled { get; private set; }

        public bool MoveNext()
        {
            HasStalled |= isAtHand?.Invoke() == false;
            if (HasStalled || _next < first || _next >= end)
            {
                return false;
            }

            Interlocked.Increment(ref store._read);
            _row = store.Check(rows[_next]);
            _next += reverse ? -1 : 1;
            return true;
        }

        public void Dispose()
        {
            // Nothing is held.
        }
    }
}
