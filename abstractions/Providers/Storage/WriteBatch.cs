using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Marekvs.Abstractions.Storage;

/// <summary>What one row of a batch does.</summary>
public enum BatchOperation : byte
{
    /// <summary>Sets a key.</summary>
    Put,

    /// <summary>Removes a key; removing an absent one is no mistake.</summary>
    Delete,

    /// <summary>Removes every key from the first (inclusive) to the second (exclusive).</summary>
    DeleteRange,
}

/// <summary>One row of a batch.</summary>
public readonly ref struct BatchRow
{
    internal BatchRow(BatchOperation operation, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Operation = operation;
        Key = key;
        Value = value;
    }

    /// <summary>What to do.</summary>
    public BatchOperation Operation { get; }

    /// <summary>The key, or the first key of a range.</summary>
    public ReadOnlySpan<byte> Key { get; }

    /// <summary>The value of a put; the exclusive end of a range.</summary>
    public ReadOnlySpan<byte> Value { get; }
}

/// <summary>
/// Changes that a store applies in order, whole or not at all. Reused by its owner.
/// <para>
/// Rows lie one behind the other in blocks, so that a batch of any size is written without moving what is there:
/// </para>
/// <code>
/// row = lengths of key and value, two native int | operation u8 | key | value        none lies in two blocks
/// </code>
/// </summary>
/// <remarks>A batch lies in blocks. One array that grows would be copied, and would touch fresh memory, while the
/// shard waits.</remarks>
public sealed class WriteBatch
{
    private const int FirstBlockBytes = 64 * 1024;
    private const int BlockBytes = 1024 * 1024;
    private const int TouchedTogether = 32;
    private const int HeaderBytes = (2 * sizeof(int)) + 1;

    /// <summary>Two arrays each of places and of key prefixes, and one of flags.</summary>
    private const int SortBytesPerRow = (4 * sizeof(long)) + 1;

    private readonly List<Block> _blocks = [new(new byte[FirstBlockBytes])];

    // Blocks for the next time, unless the memory is wanted before.
    private readonly Stack<WeakReference<byte[]>> _spare = new();

    // Where the rows begin that remove ranges which are not empty.
    private readonly List<long> _ranges = [];

    // Where the rows of a sorted batch begin: the block in the upper half, the place there in the lower.
    private long[]? _order;
    private int _ordered;

    // The batches that it was joined from; it has no rows of its own then.
    private WriteBatch[]? _parts;

    // Whether it has the blocks of other batches.
    private bool _isView;

    /// <summary>Whether nothing was added since <see cref="Sort"/>. A batch of several <see cref="Parts"/> is never sorted as a whole.</summary>
    public bool IsSorted => _order is not null;

    /// <summary>The batches that it was joined from, or only itself. A store may prepare them concurrently, but applies them in order,
    /// and all or none.</summary>
    public IReadOnlyList<WriteBatch> Parts => _parts ?? [this];

    /// <summary>The key of the last row of a sorted batch; otherwise empty.</summary>
    public ReadOnlySpan<byte> LastKey => _order is not null && _ordered > 0 ? RowAt(_order[_ordered - 1]).Key : default;

    /// <summary>How many rows were added.</summary>
    public int Count { get; private set; }

    /// <summary>Bytes of all keys and values.</summary>
    public long ByteCount { get; private set; }

    /// <summary>The store's watermark after the batch, or null to leave it as it is.</summary>
    public ulong? Watermark { get; set; }

    /// <summary>Joins batches without copying their rows.</summary>
    /// <param name="parts">At least one. They must not change while the result is in use.</param>
    /// <returns>A batch with the rows of all parts in order, and the watermark of the last. It cannot be added to or sorted.</returns>
    public static WriteBatch Join(IReadOnlyList<WriteBatch> parts)
    {
        ArgumentNullException.ThrowIfNull(parts);
        ArgumentOutOfRangeException.ThrowIfZero(parts.Count);
        return parts.Count == 1 ? parts[0] : new WriteBatch
        {
            _parts = [.. parts.SelectMany(static part => part.Parts)],
            Count = parts.Sum(static part => part.Count),
            ByteCount = parts.Sum(static part => part.ByteCount),
            Watermark = parts[^1].Watermark,
        };
    }

    /// <summary>The rows in order.</summary>
    public RowEnumerator GetEnumerator() => new(this);

    /// <summary>Sets a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Add(BatchOperation.Put, key, value);

    /// <summary>Removes a key.</summary>
    /// <param name="key">The key.</param>
    public void Delete(ReadOnlySpan<byte> key) => Add(BatchOperation.Delete, key, default);

    /// <summary>Removes a range.</summary>
    /// <param name="from">Inclusive.</param>
    /// <param name="to">Exclusive; not empty.</param>
    public void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        Add(BatchOperation.DeleteRange, from, to);

    /// <summary>Gives the rows an order with the same effect that stores take in faster: ranges that are not empty first,
    /// then what is left of the others by key, each key once.</summary>
    public void Sort()
    {
        ThrowIfJoined();
        HeapRoom.OfProcess.Pace((long)Count * SortBytesPerRow);
        long[] order = GC.AllocateUninitializedArray<long>(Count);
        int count = 0;
        for (int block = 0; block < _blocks.Count; block++)
        {
            foreach (int at in CollectionsMarshal.AsSpan(_blocks[block].Rows))
            {
                order[count++] = ((long)block << 32) | (uint)at;
            }
        }

        count = RowOrder.Sort(this, order.AsSpan(0, count), CollectionsMarshal.AsSpan(_ranges));
        Array.Copy(order, 0, order, _ranges.Count, count);
        _ranges.CopyTo(order);
        (_order, _ordered) = (order, _ranges.Count + count);
    }

    /// <summary>Shows a sorted batch with other rows in some tables, without copying any. Its range deletes stay.</summary>
    /// <param name="tables">The keys whose puts and deletes are left out.</param>
    /// <param name="instead">Puts and deletes in those tables, or null. It is sorted by this.</param>
    /// <returns>A sorted batch without a watermark. It cannot be added to, and the two batches must not change while it is in use.</returns>
    public WriteBatch Replace(LookupTables tables, WriteBatch? instead)
    {
        Invariant.That(IsSorted, "only a sorted batch has its tables apart");
        instead?.Sort();
        var view = new WriteBatch { _isView = true };
        IEnumerable<long> share(WriteBatch batch, Range rows, long firstBlock) => new ArraySegment<long>(batch._order!)[rows].Select(place => place + (firstBlock << 32));
        view._blocks.AddRange([.. _blocks, .. instead?._blocks ?? []]);
        view._order =
        [
            .. share(this, ..FirstRowFrom(tables.First), firstBlock: 1),
            .. instead is null ? [] : share(instead, ..instead._ordered, 1 + _blocks.Count),
            .. share(this, FirstRowFrom(tables.Last + 1).._ordered, firstBlock: 1),
        ];
        view.Count = view._ordered = view._order.Length;
        foreach (BatchRow row in view)
        {
            view.ByteCount += row.Key.Length + row.Value.Length;
        }

        return view;
    }

    /// <summary>Empties the batch, and gives back what it needed beyond its first block.</summary>
    public void Clear()
    {
        Invariant.That(!_isView, "a view does not own its blocks");
        foreach (Block block in CollectionsMarshal.AsSpan(_blocks)[1..])
        {
            if (block.Bytes.Length == BlockBytes)
            {
                _spare.Push(new WeakReference<byte[]>(block.Bytes));
            }
        }

        _blocks.RemoveRange(1, _blocks.Count - 1);
        (_order, _parts) = (null, null);
        _blocks[0].Length = 0;
        _blocks[0].Rows.Clear();
        _ranges.Clear();
        Count = 0;
        ByteCount = 0;
        Watermark = null;
    }

    internal BatchRow RowAt(long place)
    {
        ReadOnlySpan<byte> row = _blocks[(int)(place >> 32)].Bytes.AsSpan((int)place);
        int key = MemoryMarshal.Read<int>(row);
        int value = MemoryMarshal.Read<int>(row[sizeof(int)..]);
        return new BatchRow((BatchOperation)row[HeaderBytes - 1], row.Slice(HeaderBytes, key), row.Slice(HeaderBytes + key, value));
    }

    /// <summary>Reads a byte of rows that lie all over the batch, so that the waits for memory overlap.</summary>
    /// <returns>What was read, which means nothing: the compiler drops a read that has no result, even a volatile one.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private int Touch(ReadOnlySpan<long> places)
    {
        int read = 0;
        foreach (long place in places)
        {
            read |= _blocks[(int)(place >> 32)].Bytes[(int)place];
        }

        return read;
    }

    /// <summary>Moves from the end of a block to the next row.</summary>
    /// <returns>False behind the last.</returns>
    private bool TrySettle(ref long place)
    {
        int block = (int)(place >> 32);
        while (block < _blocks.Count && (int)place == _blocks[block].Length)
        {
            place = (long)++block << 32;
        }

        return block < _blocks.Count;
    }

    /// <summary>The number of the first put or delete of a sorted batch whose key begins with at least some byte.</summary>
    private int FirstRowFrom(int table)
    {
        (int low, int high) = (_ranges.Count, _ordered);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = RowAt(_order![middle]).Key is [byte first, ..] && first >= table ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    private void ThrowIfJoined()
    {
        if (_parts is not null || _isView)
        {
            throw new InvalidOperationException("A batch that shows the rows of others cannot be changed.");
        }
    }

    private void Add(BatchOperation operation, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ThrowIfJoined();
        Span<byte> row = Reserve(checked(HeaderBytes + key.Length + value.Length));
        MemoryMarshal.Write(row, key.Length);
        MemoryMarshal.Write(row[sizeof(int)..], value.Length);
        row[HeaderBytes - 1] = (byte)operation;
        key.CopyTo(row[HeaderBytes..]);
        value.CopyTo(row[(HeaderBytes + key.Length)..]);
        int at = _blocks[^1].Length - row.Length;
        if (operation != BatchOperation.DeleteRange)
        {
            _blocks[^1].Rows.Add(at);
        }
        else if (key.SequenceCompareTo(value) < 0)
        {
            _ranges.Add(((long)(_blocks.Count - 1) << 32) | (uint)at);
        }

        _order = null;
        Count++;
        ByteCount += key.Length + value.Length;
    }

    private Span<byte> Reserve(int length)
    {
        Block block = _blocks[^1];
        if (block.Bytes.Length - block.Length < length)
        {
            HeapRoom.OfProcess.Pace(Math.Max(length, BlockBytes));
            block = new Block(
                length <= BlockBytes && _spare.TryPop(out WeakReference<byte[]>? spare) && spare.TryGetTarget(out byte[]? bytes)
                    ? bytes
                    : GC.AllocateUninitializedArray<byte>(Math.Max(length, BlockBytes)));
            _blocks.Add(block);
        }

        Span<byte> room = block.Bytes.AsSpan(block.Length, length);
        block.Length += length;
        return room;
    }

    /// <summary>Walks the rows of a batch that does not change meanwhile.</summary>
    public ref struct RowEnumerator
    {
        private WriteBatch _batch;
        private ReadOnlySpan<WriteBatch> _laterParts;

        // A place, or where the batch is sorted the number of a row.
        private long _next;

        internal RowEnumerator(WriteBatch batch)
        {
            _batch = batch;
            _laterParts = batch._parts;
        }

        /// <summary>The row that was reached.</summary>
        public BatchRow Current { get; private set; }

        /// <summary>Goes on to the next row.</summary>
        /// <returns>False behind the last.</returns>
        public bool MoveNext()
        {
            while (_batch._order is null ? !_batch.TrySettle(ref _next) : _next == _batch._ordered)
            {
                if (_laterParts.IsEmpty)
                {
                    return false;
                }

                (_batch, _next) = (_laterParts[0], 0);
                _laterParts = _laterParts[1..];
            }

            long[]? order = _batch._order;
            if (order is not null && _next % TouchedTogether == 0)
            {
                _ = _batch.Touch(order.AsSpan((int)_next, Math.Min(TouchedTogether, _batch._ordered - (int)_next)));
            }

            Current = _batch.RowAt(order?[_next] ?? _next);
            _next += order is null ? HeaderBytes + Current.Key.Length + Current.Value.Length : 1;
            return true;
        }
    }

    private sealed class Block(byte[] bytes)
    {
        public byte[] Bytes => bytes;

        public int Length { get; set; }

        /// <summary>Where its puts and deletes begin. To find that out by a walk, each step would wait for memory.</summary>
        public List<int> Rows { get; } = [];
    }
}
