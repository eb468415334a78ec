using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The row form of a small collection, which is changed in place: a slotted page of <see cref="PackedElements"/>. It lies in the
/// off-heap block of its key, or in an array.
/// <code>
/// stamp u64 | origin u32 | count u16 | end u16 | bytes in use u16 | elements, as they were added | free | place of each u16, in suffix order
/// </code>
/// </summary>
/// <remarks>Elements are only appended, and a full page is copied instead of compacted. So a span of an old value stays valid until the
/// call ends.</remarks>
internal sealed class ElementRows
{
    /// <summary>The largest page. With the header of its key it fits into a block.</summary>
    public const int BytesMax = BlockSlabs.BlockBytesMax - 1024;

    private const int CountersAt = PackedElements.First;
    private const int HeaderBytes = CountersAt + (3 * sizeof(ushort));

    /// <summary>A search prefetches a page up to this size, which is faster than missing the cache at each step.</summary>
    private const int FetchedBytesMax = 4096;

    private byte[] _array = [];
    private byte[]? _spare;
    private BlockSlabs? _blocks;
    private (uint Block, int Start, int Length) _region;
    private int _end = HeaderBytes;
    private int _used;
    private bool _isFetched;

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

    public Span<byte> Page => _region.Block == 0 ? _array : _blocks!.At(_region.Block).Slice(_region.Start, _region.Length);

    /// <summary>Empties it.</summary>
    /// <param name="spare">An array of <see cref="BytesMax"/> that it may use until <see cref="Detach"/>.</param>
    public void Reset(byte[]? spare)
    {
        (_region, Count, _end, _used, _isFetched) = (default, 0, HeaderBytes, 0, false);
        (_array, _spare) = ([], spare);
    }

    /// <summary>Works on the page in a block from now on.</summary>
    public void Open(BlockSlabs blocks, uint block, int start, int length)
    {
        (_blocks, _region) = (blocks, (block, start, length));
        Span<byte> page = Page;
        Span<ushort> counters = CountersIn(page);
        (Count, _end, _used) = (counters[0], counters[1], counters[2]);

        // Nearly every command reads the first and the last element, and most writes append.
        Span<ushort> places = PlacesIn(page);
        CacheLines.Fetch(page.Slice(places[0], 1));
        CacheLines.Fetch(page.Slice(places[^1], 1));
        CacheLines.Fetch(page.Slice(_end, 1));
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
    public int PlaceOf(int row) => PlacesIn(Page)[row];

    public ReadOnlySpan<byte> SuffixAt(int row)
    {
        Span<byte> page = Page;
        return PackedElements.SuffixAt(page, PlacesIn(page)[row]);
    }

    /// <returns>The row of a suffix, or the complement of the row that would follow it.</returns>
    public int Search(ReadOnlySpan<byte> suffix)
    {
        Span<byte> page = Page;
        Span<ushort> places = PlacesIn(page);

        // Queues change at their ends.
        (int low, int high) = (0, places.Length - 1);
        for (int step = 0; low <= high; step++)
        {
            if (step == 2 && !_isFetched)
            {
                CacheLines.Fetch(page[..Math.Min(_end, FetchedBytesMax)]);
                _isFetched = true;
            }

            int middle = step == 0 ? high : step == 1 ? low : (low + high) >>> 1;
            int order = suffix.SequenceCompareTo(PackedElements.SuffixAt(page, places[middle]));
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (low, middle - 1) : (middle + 1, high);
        }

        return ~low;
    }

    /// <summary>The row behind the last that has the same tag as a given one.</summary>
    public int EndOfKindAt(int row) => SuffixAt(row)[0] is var tag && tag == SuffixAt(Count - 1)[0] ? Count
        : Search([(byte)(tag + 1)]) is int found && found < 0 ? ~found
        : found;

    /// <returns>False if the record is too complex, or the page is full.</returns>
    public bool TryInsert(int row, ReadOnlySpan<byte> suffix, in RecordState state, ElementMarks marks)
    {
        if (Count == Limits.BundledRecordsMax || !TryAppend(suffix, state, marks, out ushort place))
        {
            return false;
        }

        Count++;
        Span<ushort> places = PlacesIn(Page);
        places.Slice(1, row).CopyTo(places);
        places[row] = place;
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
        ref ushort old = ref PlacesIn(page)[row];
        _used -= PackedElements.Next(page, old) - old;
        old = place;
        return true;
    }

    public void RemoveAt(int row)
    {
        Span<byte> page = Page;
        Span<ushort> places = PlacesIn(page);
        _used -= PackedElements.Next(page, places[row]) - places[row];
        places[..row].CopyTo(places[1..]);
        Count--;
    }

    /// <summary>Completes the page in its block.</summary>
    public void Save() => WriteCounters(Page, _end);

    /// <summary>Writes a page without dead elements.</summary>
    /// <param name="to">Has at least <see cref="Length"/> bytes.</param>
    public void CopyTo(Span<byte> to)
    {
        Span<byte> page = Page;
        Span<ushort> places = PlacesIn(to);
        PlacesIn(page).CopyTo(places);
        if (_end == HeaderBytes + _used && Count > 0)
        {
            page[.._end].CopyTo(to);
        }
        else
        {
            (Count > 0 ? page[..CountersAt] : PackedElements.Empty).CopyTo(to);
            int end = HeaderBytes;
            foreach (ref ushort place in places)
            {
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

    private byte[] MoveTo(byte[] array)
    {
        CopyTo(array);
        (_region, _end) = (default, HeaderBytes + _used);
        return _array = array;
    }
}
