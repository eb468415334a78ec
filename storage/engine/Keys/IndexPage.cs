using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Marekvs.Storage.Engine;

/// <summary>
/// A bucket of a <see cref="SliceIndex"/>: the keys of one hash range, unordered, in a single array of four cache lines.
/// <code>
/// first hash u64 | count u16 | capacity u16 | depth u8 | listed u8 | unused u16
/// | low byte of each hash | SlotMarks of each key | place of each key u32
/// </code>
/// A place is a block number, or a position in the entries of the <see cref="KeyTable"/>.
/// </summary>
internal readonly struct IndexPage
{
    private const int CountAt = 8;
    private const int CapacityAt = 10;
    private const int DepthAt = 12;
    private const int ListedAt = 13;
    private const int HeaderBytes = 16;
    private const int SlotBytes = 2 + sizeof(uint);

    private readonly byte[] _bytes;

    public IndexPage(ulong start, int depth, int capacity)
    {
        _bytes = new byte[HeaderBytes + (capacity * SlotBytes)];
        MemoryMarshal.Write(_bytes, start);
        MemoryMarshal.Write(_bytes.AsSpan(CapacityAt), checked((ushort)capacity));
        Depth = depth;
    }

    public ulong Start => MemoryMarshal.Read<ulong>(_bytes);

    /// <summary>The first hash beyond the page.</summary>
    public ulong End => Start + (1UL << (KeyHash.SeededBits - Depth));

    public int Count
    {
        get => At<ushort>(CountAt);
        private set => At<ushort>(CountAt) = (ushort)value;
    }

    public int Capacity => At<ushort>(CapacityAt);

    /// <summary>How many leading seeded bits the hashes have in common.</summary>
    public int Depth
    {
        get => _bytes[DepthAt];
        set => _bytes[DepthAt] = (byte)value;
    }

    /// <summary>Whether the page is among the <see cref="SliceIndex.UnsavedPages"/>.</summary>
    public bool IsListed
    {
        get => _bytes[ListedAt] != 0;
        set => _bytes[ListedAt] = value ? (byte)1 : (byte)0;
    }

    public ReadOnlySpan<byte> Tags => _bytes.AsSpan(HeaderBytes, Count);

    public Span<SlotMarks> Marks => MemoryMarshal.Cast<byte, SlotMarks>(_bytes.AsSpan(HeaderBytes + Capacity, Capacity));

    public Span<uint> Places => MemoryMarshal.Cast<byte, uint>(_bytes.AsSpan(HeaderBytes + (2 * Capacity)));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ref SlotMarks MarksAt(int slot) => ref At<SlotMarks>(HeaderBytes + Capacity + slot);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ref uint PlaceAt(int slot) => ref At<uint>(HeaderBytes + (2 * Capacity) + (slot * sizeof(uint)));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Has(int slot, SlotMarks any) => (MarksAt(slot) & any) != 0;

    /// <summary>The slot of an entry that is in the page.</summary>
    /// <param name="place">Its position among the entries.</param>
    /// <param name="hint">Where it probably is.</param>
    public int SlotOfEntry(uint place, int hint)
    {
        if (hint < Count && PlaceAt(hint) == place && Has(hint, SlotMarks.Entry))
        {
            return hint;
        }

        int slot = Places.IndexOf(place);
        return Has(slot, SlotMarks.Entry) ? slot : slot + 1 + Places[(slot + 1)..].IndexOf(place);
    }

    public void Fetch() => CacheLines.Fetch(_bytes, lines: 4);

    public void Fetch(ref Prefetches lines) => lines.Add(_bytes, lines: 4);

    public void Add(byte tag, SlotMarks marks, uint place)
    {
        int slot = Count++;
        (_bytes[HeaderBytes + slot], MarksAt(slot), PlaceAt(slot)) = (tag, marks, place);
    }

    /// <summary>Removes a slot by moving the last one into it.</summary>
    public void RemoveAt(int slot)
    {
        int last = --Count;
        (_bytes[HeaderBytes + slot], MarksAt(slot), PlaceAt(slot)) = (_bytes[HeaderBytes + last], MarksAt(last), PlaceAt(last));
    }

    public void CopySlot(int slot, IndexPage to) => to.Add(Tags[slot], MarksAt(slot), PlaceAt(slot));

    /// <summary>Every field is aligned, and so is the array's length, so one bounds check covers a whole field.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref T At<T>(int offset)
        where T : unmanaged => ref Unsafe.As<byte, T>(ref _bytes[offset]);
}
