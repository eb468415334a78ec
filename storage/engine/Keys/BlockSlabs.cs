using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Memory for small blocks outside the collected heap. Blocks of one size lie side by side in a slab, which goes back
/// to the system when its last block is free. Whoever holds the lock of the shard is alone here.
/// <code>
/// the number of a block:  slab 15 bits | place in the slab, in units of 8 bytes, 17 bits; 0 is none
/// a free block:           number of the next free one u32 | DD DD DD DD to its end
/// </code>
/// </summary>
/// <remarks>What is free is overwritten and checked, so that a use after free is an error and no wrong answer. In use a
/// block never has <see cref="Freed"/> in its second four bytes.</remarks>
internal sealed unsafe class BlockSlabs
{
    /// <summary>The largest block.</summary>
    public const int BlockBytesMax = 32 * 1024;

    private const int SlabBits = 20;
    private const int SlabBytes = 1 << SlabBits;
    private const int UnitBits = 3;
    private const int PlaceBits = SlabBits - UnitBits;
    private const int SlabsMax = 1 << (32 - PlaceBits);

    /// <summary>Sizes up to here are a unit apart, then <see cref="CoarseBytes"/>, and then <see cref="LargeBytes"/>.</summary>
    private const int FineBytesMax = 512;
    private const int CoarseBytes = 64;
    private const int CoarseBytesMax = 4096;
    private const int LargeBytes = 1024;
    private const int FineSizes = (FineBytesMax >> UnitBits) + 1;
    private const int CoarseSizes = FineSizes + ((CoarseBytesMax - FineBytesMax) / CoarseBytes);
    private const int Sizes = CoarseSizes + ((BlockBytesMax - CoarseBytesMax) / LargeBytes);
    private const int LeastBytes = 16;

    /// <summary>Memory is noted as used in steps of so many bytes.</summary>
    private const int StepBits = 12;

    /// <summary>A slab is sparse if one in so many of its blocks is free.</summary>
    private const int SparseShare = 8;

    /// <summary>Even the only slab of a size is replaced if one in so many of its touched bytes is free. There are over a hundred sizes
    /// in each shard, and growing keys pass through them all.</summary>
    private const int ReplacedShare = 4;
    private const int ReplacedBytesMin = 8 * 1024;

    private const int PopulatedBytes = 64 * 1024;
    private const int PopulatedFrom = 4 * PopulatedBytes;

    private const int MovesPerStep = 2000;

    private const byte FreedByte = 0xDD;
    private const uint Freed = 0xDDDDDDDD;

    /// <summary>The first slab with room for each size; 0 for none.</summary>
    private readonly int[] _open = new int[Sizes];

    // Slab 0 stands for none.
    private Slab[] _slabs = new Slab[4];
    private int _count = 1;
    private int _unused;

    // The slab whose blocks are being moved out. It is in no list, so it gets no new ones.
    private int _draining;
    private int _drainedBytes;

    ~BlockSlabs()
    {
        foreach (ref Slab slab in _slabs.AsSpan())
        {
            Release(ref slab);
        }
    }

    /// <summary>Slabs in use.</summary>
    public int Slabs { get; private set; }

    /// <summary>The memory that blocks have ever used in those slabs. The rest of a slab is only address space.</summary>
    public long TouchedBytes => _slabs.Sum(static slab => (long)slab.Begun);

    /// <summary>What a block for so many bytes takes.</summary>
    public static int SizeFor(int bytes) => bytes <= FineBytesMax
        ? Math.Max(LeastBytes, (bytes + (1 << UnitBits) - 1) & -(1 << UnitBits))
        : bytes <= CoarseBytesMax ? (bytes + CoarseBytes - 1) & -CoarseBytes
        : (bytes + LargeBytes - 1) & -LargeBytes;

    public int SizeOf(uint block) => _slabs[block >> PlaceBits].Size;

    /// <summary>Takes a block; what is in it is not defined.</summary>
    /// <param name="bytes">How much is needed, up to <see cref="BlockBytesMax"/>.</param>
    /// <returns>Its number, or 0 when there is no memory.</returns>
    public uint TryAllocate(int bytes)
    {
        int size = SizeFor(bytes);
        int order = OrderOf(size);
        int index = _open[order];
        if (index == 0 && (index = Open(size)) == 0)
        {
            return 0;
        }

        ref Slab slab = ref _slabs[index];
        uint block = slab.Free;
        if (block != 0)
        {
            slab.Free = *(uint*)AddressOf(block);
        }
        else
        {
            block = ((uint)index << PlaceBits) | (uint)(slab.Begun >> UnitBits);
            int steps = StepsOf(slab.Begun);
            slab.Begun += size;
            if (StepsOf(slab.Begun) > steps)
            {
                HeapRoom.NoteOutside((long)(StepsOf(slab.Begun) - steps) << StepBits);
                Populate(slab, size);
            }
        }

        slab.Used++;
        *((uint*)AddressOf(block) + 1) = 0;
        if (slab.IsFull)
        {
            Unlink(index);
        }

        return block;
    }

    /// <summary>Gives a block back.</summary>
    public void Free(uint block)
    {
        Span<byte> bytes = At(block);
        int index = (int)(block >> PlaceBits);
        ref Slab slab = ref _slabs[index];
        bool wasFull = slab.IsFull;
        bytes.Fill(FreedByte);
        *(uint*)AddressOf(block) = slab.Free;
        slab.Free = block;
        slab.Used--;
        if (wasFull)
        {
            Link(index);
        }

        if (slab.Used == 0 && (slab.Previous != 0 || slab.Next != 0))
        {
            // The last with room of its size stays, or a key that comes and goes would cost a slab each time.
            Unlink(index);
            Close(index);
        }
    }

    /// <summary>The bytes of a block in use.</summary>
    /// <exception cref="InvariantException">It is free.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> At(uint block)
    {
        ref Slab slab = ref _slabs[block >> PlaceBits];
        Invariant.That(slab.Start is not null, "a block is used only until it is freed");
        byte* address = AddressOf(block);
        Invariant.That(*((uint*)address + 1) != Freed, "a block is used only until it is freed");
        return new Span<byte>(address, slab.Size);
    }

    /// <summary>Prefetches the first bytes of a block, and for more than a line also its end, where rows have their places. No lock need be held: a block that is
    /// gone is no harm.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Fetch(uint block, int bytes, ref Prefetches lines)
    {
        Slab[] slabs = Volatile.Read(ref _slabs);
        uint index = block >> PlaceBits;
        byte* start = index < (uint)slabs.Length ? slabs[index].Start : null;
        if (start is not null)
        {
            byte* address = start + ((block & ((1u << PlaceBits) - 1)) << UnitBits);
            int size = slabs[index].Size;
            lines.Add(address, (Math.Min(bytes, size) + CacheLines.LineBytes - 1) / CacheLines.LineBytes);
            lines.Add(address + (bytes <= CacheLines.LineBytes ? Math.Min(bytes, size) : size) - 1, lines: 1);
        }
    }

    /// <summary>Moves some blocks of a sparse slab into the others of its size or a new one, and frees it after the last.</summary>
    /// <param name="move">Is told the old and the new number of a block that was copied; the old one is freed
    /// then.</param>
    /// <returns>False when no slab is worth it.</returns>
    public bool TryJoin(Action<uint, uint> move)
    {
        if (_draining == 0)
        {
            (_draining, _drainedBytes) = (FindSparse(), 0);
            if (_draining == 0)
            {
                return false;
            }

            Unlink(_draining);
        }

        int size = _slabs[_draining].Size;
        for (int left = MovesPerStep; left > 0 && _slabs[_draining].Used > 0; _drainedBytes += size)
        {
            uint block = ((uint)_draining << PlaceBits) | (uint)(_drainedBytes >> UnitBits);
            if (*((uint*)AddressOf(block) + 1) == Freed)
            {
                continue;
            }

            uint moved = TryAllocate(size);
            if (moved == 0)
            {
                return false;
            }

            At(block).CopyTo(At(moved));
            move(block, moved);
            Free(block);
            left--;
        }

        if (_slabs[_draining].Used == 0)
        {
            Close(_draining);
            _draining = 0;
        }

        return true;
    }

    /// <returns>The emptiest slab of some size whose blocks fit into the others, or one that is worth replacing; 0 if there is none.</returns>
    private int FindSparse()
    {
        foreach (int first in _open)
        {
            int capacity = first == 0 ? 0 : SlabBytes / _slabs[first].Size;
            (int least, int replaced, long free) = (first, 0, 0);
            for (int index = first; index != 0; index = _slabs[index].Next)
            {
                free += capacity - _slabs[index].Used;
                least = _slabs[index].Used < _slabs[least].Used ? index : least;
                replaced = _slabs[index].IsWasteful ? index : replaced;
            }

            if (least != 0 && free >= capacity && capacity - _slabs[least].Used >= capacity / SparseShare &&
                (least != first || _slabs[first].Next != 0))
            {
                return least;
            }

            if (replaced != 0)
            {
                return replaced;
            }
        }

        return 0;
    }

    private static int OrderOf(int size) =>
        size <= FineBytesMax ? size >> UnitBits
        : size <= CoarseBytesMax ? FineSizes - 1 + ((size - FineBytesMax) / CoarseBytes)
        : CoarseSizes - 1 + ((size - CoarseBytesMax) / LargeBytes);

    private static int StepsOf(int bytes) => (bytes + (1 << StepBits) - 1) >> StepBits;

    private byte* AddressOf(uint block) =>
        _slabs[block >> PlaceBits].Start + ((block & ((1u << PlaceBits) - 1)) << UnitBits);

    /// <summary>Faults the next pages of a well-used slab in together, which costs a fraction of a fault for each.</summary>
    private static void Populate(in Slab slab, int allocated)
    {
        int from = slab.Begun & -PopulatedBytes;
        if (OperatingSystem.IsLinux() && from >= PopulatedFrom && from > slab.Begun - allocated && from < SlabBytes)
        {
            nuint page = (nuint)Environment.SystemPageSize;
            MemoryAdvice.Give(((nuint)slab.Start + (nuint)from) & ~(page - 1), PopulatedBytes, MemoryAdvice.PopulateForWriting);
        }
    }

    private static void Release(ref Slab slab)
    {
        HeapRoom.NoteOutside(-((long)StepsOf(slab.Begun) << StepBits));
        NativeMemory.Free(slab.Start);
        slab = default;
    }

    private int Open(int size)
    {
        int index = _unused != 0 ? _unused : _count;
        if (index == SlabsMax)
        {
            return 0;
        }

        byte* start;
        try
        {
            start = (byte*)NativeMemory.Alloc(SlabBytes);
        }
        catch (OutOfMemoryException)
        {
            return 0;
        }

        if (OperatingSystem.IsLinux())
        {
            // The C library may have reused resident memory.
            nuint page = (nuint)Environment.SystemPageSize;
            MemoryAdvice.Give(((nuint)start + page - 1) & ~(page - 1), SlabBytes - page, MemoryAdvice.DontNeed);
        }

        if (index == _slabs.Length)
        {
            Array.Resize(ref _slabs, 2 * index);
        }

        if (index == _unused)
        {
            _unused = _slabs[index].Next;
        }
        else
        {
            _count++;
        }

        _slabs[index] = new Slab { Start = start, Size = size };
        Slabs++;
        Link(index);
        return index;
    }

    private void Close(int index)
    {
        ref Slab slab = ref _slabs[index];
        Release(ref slab);
        slab.Next = _unused;
        _unused = index;
        Slabs--;
    }

    private void Link(int index)
    {
        ref Slab slab = ref _slabs[index];
        ref int first = ref _open[OrderOf(slab.Size)];
        (slab.Previous, slab.Next) = (0, first);
        if (first != 0)
        {
            _slabs[first].Previous = index;
        }

        first = index;
    }

    private void Unlink(int index)
    {
        ref Slab slab = ref _slabs[index];
        if (slab.Previous != 0)
        {
            _slabs[slab.Previous].Next = slab.Next;
        }
        else
        {
            _open[OrderOf(slab.Size)] = slab.Next;
        }

        if (slab.Next != 0)
        {
            _slabs[slab.Next].Previous = slab.Previous;
        }

        slab.Previous = slab.Next = 0;
    }

    private struct Slab
    {
        public byte* Start;

        /// <summary>Bytes of each block.</summary>
        public int Size;

        /// <summary>Blocks in use.</summary>
        public int Used;

        /// <summary>Bytes from the start that have ever been in use.</summary>
        public int Begun;

        /// <summary>The first free block among these, or 0.</summary>
        public uint Free;

        /// <summary>Neighbours among the slabs of the size that have room.</summary>
        public int Previous;
        public int Next;

        public readonly bool IsFull => Free == 0 && Begun + Size > SlabBytes;

        public readonly bool IsWasteful => Begun - (Used * Size) >= Math.Max(ReplacedBytesMin, Begun / ReplacedShare);
    }
}
