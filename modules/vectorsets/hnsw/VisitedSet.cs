using System.Buffers;
using System.Numerics;

namespace Marekvs.Hnsw;

/// <summary>A set of non-zero IDs with open addressing, in a pooled array.</summary>
internal sealed class VisitedSet : IDisposable
{
    private const int InitialSlots = 2048;
    private const int MaxPooledSlots = 1 << 16;

    private ulong[] _slots = Allocate(InitialSlots);
    private int _count;

    public bool Add(ulong id)
    {
        if (!Insert(_slots, id))
        {
            return false;
        }

        if (++_count > _slots.Length / 2)
        {
            Grow();
        }

        return true;
    }

    public void Dispose()
    {
        if (_slots.Length <= MaxPooledSlots)
        {
            ArrayPool<ulong>.Shared.Return(_slots);
        }
    }

    private static ulong[] Allocate(int length)
    {
        ulong[] slots = length <= MaxPooledSlots ? ArrayPool<ulong>.Shared.Rent(length) : new ulong[length];
        Array.Clear(slots);
        return slots;
    }

    private static bool Insert(ulong[] slots, ulong id)
    {
        int mask = slots.Length - 1;
        int at = (int)((id * 0x9E3779B97F4A7C15) >> BitOperations.LeadingZeroCount((ulong)mask));
        for (; slots[at] != 0; at = (at + 1) & mask)
        {
            if (slots[at] == id)
            {
                return false;
            }
        }

        slots[at] = id;
        return true;
    }

    private void Grow()
    {
        ulong[] larger = Allocate(_slots.Length * 4);
        foreach (ulong id in _slots)
        {
            if (id != 0)
            {
                Insert(larger, id);
            }
        }

        Dispose();
        _slots = larger;
    }
}
