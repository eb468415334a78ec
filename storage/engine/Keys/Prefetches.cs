using System.Runtime.CompilerServices;

namespace Marekvs.Storage.Engine;

/// <summary>Collects cache lines and then prefetches them in one tight loop. A prefetch that misses the TLB stalls the processor, so
/// only prefetches that are close together overlap.</summary>
/// <param name="room">Holds the addresses; lines beyond it are not fetched.</param>
internal unsafe ref struct Prefetches(Span<nint> room)
{
    /// <summary>Room that suffices for an index page, or a batch of keys.</summary>
    public const int LinesMax = 192;

    private readonly Span<nint> _lines = room;
    private int _count;

    /// <summary>Adds the first lines of an object.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(object? target, int lines)
    {
        if (CacheLines.HasInstruction)
        {
            Add((byte*)Unsafe.As<object?, nint>(ref target), lines);
        }
        else
        {
            CacheLines.Fetch(target, lines);
        }
    }

    /// <summary>Adds an element without reading the array's length. An index out of range does no harm.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void AddElement<T>(T[] array, int index) =>
        Add((byte*)Unsafe.As<T[], nint>(ref array) + (2 * sizeof(nint)) + ((nint)index * Unsafe.SizeOf<T>()), lines: 1);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(byte* address, int lines)
    {
        if (address is null || lines > _lines.Length - _count)
        {
            return;
        }

        foreach (ref nint line in _lines.Slice(_count, lines))
        {
            line = (nint)address;
            address += CacheLines.LineBytes;
        }

        _count += lines;
    }

    /// <summary>Prefetches what was added since the last time.</summary>
    public void Issue()
    {
        foreach (nint line in _lines[.._count])
        {
            CacheLines.Fetch((byte*)line);
        }

        _count = 0;
    }
}
