using System.Numerics;

namespace Marekvs.Modules.Arrays;

/// <summary>
/// How the elements of an array are spread, in the terms of ARINFO. No slices are kept here: these are the ones that the
/// elements would need, each with room for a power of two.
/// </summary>
internal sealed class SliceCensus
{
    internal const ulong SlotsEach = 4096;

    private const ulong SlicesPerDirectory = 2048;
    private const long SparseElementsMax = 10;
    private const ulong RoomAtLeast = 4;

    /// <param name="array">The array.</param>
    /// <param name="isFull">Whether <see cref="Dense"/> and <see cref="Sparse"/> are wanted.</param>
    internal SliceCensus(SparseArray array, bool isFull)
    {
        ulong directories = 0;
        ulong slice = 0;
        for (ulong from = 0; from <= ArrayIndex.Max; Count++)
        {
            ElementWalk walk = array.Walk(new SlotRange(from, ArrayIndex.Max));
            if (!walk.MoveNext())
            {
                break;
            }

            ulong first = walk.Index;
            directories += Count == 0 || first / SlotsEach / SlicesPerDirectory != slice / SlicesPerDirectory ? 1u : 0;
            slice = first / SlotsEach;
            from = Math.Min(first | (SlotsEach - 1), ArrayIndex.Max) + 1;
            if (isFull)
            {
                Measure(walk with { Range = new SlotRange(first, from - 1) });
            }
        }

        Directories = slice < SlicesPerDirectory ? 0 : directories;
        DirectorySize = Directories == 0 ? BitOperations.RoundUpToPowerOf2(slice + 1) : RoomFor(directories);
    }

    /// <summary>Slices that have elements.</summary>
    internal long Count { get; }

    /// <summary>Directories below the topmost, which alone will do for small indexes.</summary>
    internal ulong Directories { get; }

    /// <summary>Room in the topmost directory.</summary>
    internal ulong DirectorySize { get; }

    /// <summary>Slices with room for every slot between their first and last element.</summary>
    internal Sums Dense { get; private set; }

    /// <summary>Slices with room for their few elements only.</summary>
    internal Sums Sparse { get; private set; }

    private static ulong RoomFor(ulong count) => Math.Max(RoomAtLeast, BitOperations.RoundUpToPowerOf2(count));

    /// <param name="slice">Stands on the first element of a slice.</param>
    private void Measure(ElementWalk slice)
    {
        ulong elements = 1;
        ulong last = slice.Index;
        for (; slice.MoveNext(); elements++)
        {
            last = slice.Index;
        }

        if (elements <= SparseElementsMax)
        {
            Sparse = Sparse.Add(elements, RoomFor(elements));
        }
        else
        {
            Dense = Dense.Add(elements, RoomFor(last - slice.Range.First + 1));
        }
    }

    /// <summary>What some slices add up to.</summary>
    internal readonly record struct Sums(long Count, ulong Elements, ulong Room)
    {
        internal double AverageSize => Count == 0 ? 0 : (double)Room / Count;

        internal double Fill => Count == 0 ? 0 : (double)Elements / Room;

        internal Sums Add(ulong elements, ulong room) => new(Count + 1, Elements + elements, Room + room);
    }
}
