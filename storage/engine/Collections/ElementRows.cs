using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The row form of a small collection, which is changed in place: a slotted page of <see cref="PackedElements"/>. It lies in the
/// off-heap block of its key, or in an array.
/// <code>
/// stamp u64 | origin u32 | count u16 | end u16 | bytes in use u16 | elements, as they were added | free | place of each u16, in descending suffix order
/// </code>
/// </summary>
/// <remarks>Elements are only appended, and a full page is copied instead of compacted. So a span of an old value stays valid until the
/// call ends.</remarks>
internal sealed unsafe class ElementRows
{
    /// <summary>The largest page. With the header of its key it fits into a block.</summary>
    public const int BytesMax = BlockSlabs.BlockBytesMax - 1024;

    private const int CountersAt = PackedElements.First;
    private const int HeaderBytes = CountersAt + (3 * sizeof(ushort));

    /// <summary>A search prefetches a page up to this size, which is faster than missing the cache at each step.</summary>
    private const int FetchedBytesMax = 4096;

    private byte[] _array = [];
    private byte[]? _spare;
    private byte* _start;
    private (uint Block, int Start, int Length) _region;
    private int _end = HeaderBytes;
    private int _used;
    private bool _isFetched;

    // Where the last search ended; -1 before the first.
    private int _searched = -1;

    public int Count { get; private set; }

    public int ElementBytes => PackedElements.First + _used;

    /// <summary>The size of a page without free space.</summary>
    public int Length => HeaderBytes + _used + (Count * sizeof(ushort));

    /// <summary>The size of a new page, which leaves room to grow.</summary>
    public int RoomyLength => Math.Min(BytesMax, Length + (Length / 4));

    /// <summary>The memory that the page takes.</summary>
    public int Cost => _array.Length == BytesMax ? Length : Math.Max(Length, _array.Length);

    /// <summary>Where the page lies, if that is in a block.</summary>
    public (uint Block, int Start, int Length) Region => _region;

    /// <remarks>A page in a block is used only until that block is freed or moved.</remarks>
    public Span<byte> Page
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _region.Block == 0 ? _array : new Span<byte>(_start, _region.Length);
    }

    /// <summary>Empties it.</summary>
    /// <param name="spare">An array of <see cref="BytesMax"/> that it may use until <see cref="Detach"/>.</param>
    public void Reset(byte[]? spare)
    {
        (_region, Count, _end, _used, _isFetched, _searched) = (default, 0, HeaderBytes, 0, false, -1);
        if (_array.Length > 0 || _spare != spare)
        {
            (_array, _spare) = ([], spare);
        }
    }

    /// <summary>Works on the page in a block from now on.</summary>
    public void Open(BlockSlabs blocks, uint block, int start, int length)
    {
        Span<byte> page = blocks.At(block).Slice(start, length);
        _region = (block, start, length);
        _start = (byte*)Unsafe.AsPointer(ref page[0]);
        Span<ushort> counters = CountersIn(page);
        (Count, _end, _used) = (counters[0], counters[1], counters[2]);

        // Nearly every command reads the first and the last element, and most writes append.
        CacheLines.Fetch(_start + PlaceIn(page, 0));
        CacheLines.Fetch(_start + PlaceIn(page, Count - 1));
        CacheLines.Fetch(_start + _end);
    }

    /// <summary>Moves the page out of a block or the spare array, into an array of its own.</summary>
    public void Detach()
    {
        _spare = null;
        if (_region.Block != 0 || _array.Length == BytesMax)
        {
            MoveTo(GC.AllocateUninitializedArray<byte>(RoomyLength));
        }
    }

    /// <summary>Where an element begins in the <see cref="Page"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int PlaceOf(int row) => PlaceIn(Page, row);

    /// <summary>The first byte of an element, which has its marks.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ref byte MarkerOf(int row)
    {
        Span<byte> page = Page;
        return ref page[PlaceIn(page, row)];
    }

    public ReadOnlySpan<byte> SuffixAt(int row) => SuffixIn(Page, row);

    /// <summary>Prefetches some rows, which lie in the order in which they were added.</summary>
    public void Fetch(int first, int last)
    {
        Span<byte> page = Page;
        for (int row = first; row <= last; row++)
        {
            CacheLines.Fetch((byte*)Unsafe.AsPointer(ref page[PlaceIn(page, row)]));
        }
    }

    /// <returns>The row of a suffix, or the complement of the row that would follow it.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public int Search(ReadOnlySpan<byte> suffix)
    {
        // A write often follows a read of its element, and queues change at their ends. So the first steps go there.
        Span<byte> page = Page;
        (int low, int high) = (0, Count - 1);
        int middle = _searched < 0 ? high : Math.Min(_searched, high);
        for (bool isFirst = true; low <= high; isFirst = false)
        {
            int order = PackedElements.Compare(suffix, SuffixIn(page, middle));
            if (order == 0)
            {
                return _searched = middle;
            }

            (low, high) = order < 0 ? (low, middle - 1) : (middle + 1, high);
            middle = !isFirst ? (low + high) >>> 1 : order < 0 && _searched >= 0 ? high : low;
            if (!isFirst && !_isFetched && low <= high)
            {
                CacheLines.Fetch(page[..Math.Min(_end, FetchedBytesMax)]);
                _isFetched = true;
            }
        }

        return ~(_searched = low);
    }

    /// <returns>False if the record is too complex, or the page is full.</returns>
    public bool TryInsert(int row, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        if (Count == Limits.BundledRecordsMax || !TryAppend(suffix, state, marks, out ushort place))
        {
            return false;
        }

        Count++;
        Span<ushort> places = PlacesIn(Page);
        int later = Count - 1 - row;
        if (later > 0)
        {
            places.Slice(1, later).CopyTo(places);
        }

        places[later] = place;
        return true;
    }

    /// <inheritdoc cref="TryInsert"/>
    public bool TryReplace(int row, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        if (!TryAppend(suffix, state, marks, out ushort place))
        {
            return false;
        }

        Span<byte> page = Page;
        ref ushort old = ref PlaceIn(page, row);
        _used -= PackedElements.Next(page, old) - old;
        old = place;
        return true;
    }

    public void RemoveAt(int row)
    {
        Span<byte> page = Page;
        Span<ushort> places = PlacesIn(page);
        int later = Count - 1 - row;
        _used -= PackedElements.Next(page, places[later]) - places[later];
        places[..later].CopyTo(places[1..]);
        Count--;
    }

    /// <summary>Completes the page in its block.</summary>
    public void Save() => WriteCounters(Page, _end);

    /// <summary>Writes a page without dead elements.</summary>
    /// <param name="to">Has at least <see cref="Length"/> bytes.</param>
    public void CopyTo(Span<byte> to)
    {
        Span<byte> page = Page;
        PlacesIn(page).CopyTo(PlacesIn(to));
        if (_end == HeaderBytes + _used && Count > 0)
        {
            page[.._end].CopyTo(to);
        }
        else
        {
            (Count > 0 ? page[..CountersAt] : PackedElements.Empty).CopyTo(to);
            int end = HeaderBytes;
            for (int row = 0; row < Count; row++)
            {
                ref ushort place = ref PlaceIn(to, row);
                ReadOnlySpan<byte> element = page[place..PackedElements.Next(page, place)];
                element.CopyTo(to[end..]);
                (place, end) = ((ushort)end, end + element.Length);
            }
        }

        WriteCounters(to, HeaderBytes + _used);
    }

    private static Span<ushort> CountersIn(Span<byte> page) => MemoryMarshal.Cast<byte, ushort>(page[CountersAt..HeaderBytes]);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<ushort> PlacesIn(Span<byte> page) => MemoryMarshal.Cast<byte, ushort>(page[^(Count * sizeof(ushort))..]);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref ushort PlaceIn(Span<byte> page, int row)
    {
        Invariant.That((uint)row < (uint)Count, "a row is in its page");
        return ref Unsafe.As<byte, ushort>(ref page[page.Length - ((row + 1) * sizeof(ushort))]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> SuffixIn(Span<byte> page, int row) => PackedElements.SuffixAt(page, PlaceIn(page, row));

    private void WriteCounters(Span<byte> page, int end)
    {
        Span<ushort> counters = CountersIn(page);
        (counters[0], counters[1], counters[2]) = ((ushort)Count, (ushort)end, (ushort)_used);
    }

    /// <summary>Writes an element behind the others, and leaves room for one more place.</summary>
    private bool TryAppend(ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks, out ushort place)
    {
        place = 0;
        if (!PackedElements.CanHold(suffix, state))
        {
            return false;
        }

        Span<byte> page = Page;
        int needed = PackedElements.SizeAtMost(suffix, state) + sizeof(ushort);

        // The size of a block is rounded up, so it may offer more than the largest page.
        if (_end + needed + (Count * sizeof(ushort)) > Math.Min(page.Length, BytesMax))
        {
            // The headroom keeps a page that is nearly full from being copied at each change.
            if (Length + needed > BytesMax - (BytesMax / 16))
            {
                return false;
            }

            page = MoveTo(_spare ?? GC.AllocateUninitializedArray<byte>(Math.Min(BytesMax - 1, (Length + needed) * 3 / 2)));
            _spare = null;
        }

        place = (ushort)_end;
        _end = PackedElements.Put(page, _end, suffix, state, marks);
        _used += _end - place;
        return true;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private byte[] MoveTo(byte[] array)
    {
        CopyTo(array);
        (_region, _end) = (default, HeaderBytes + _used);
        return _array = array;
    }
}
