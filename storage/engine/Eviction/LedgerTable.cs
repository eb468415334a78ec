using System.Runtime.CompilerServices;

namespace Marekvs.Storage.Engine;

/// <summary>What the ledger knows of a key, in sixteen bytes.</summary>
/// <param name="hash">The hash of its name, by which memory and store find it.</param>
/// <param name="bytes">Its size.</param>
/// <param name="isVolatile">Whether it has a deadline.</param>
/// <param name="mark">See <see cref="UsageMarks"/>.</param>
/// <param name="isEstimate">Whether the key may have another size once it is read from the store.</param>
internal struct LedgerRow(ulong hash, long bytes, bool isVolatile, uint mark, bool isEstimate = false)
{
    private const int UnitBytes = 16;

    private readonly ulong _key = (hash << 1) | (isVolatile ? 1UL : 0);
    private readonly uint _size = ((uint)Math.Clamp((bytes + (UnitBytes / 2)) / UnitBytes, 1, int.MaxValue) << 1) | (isEstimate ? 1U : 0);

    public uint Mark = mark;

    public readonly ulong Hash => _key >> 1;

    public readonly ushort Partition => KeyHash.PartitionOf(Hash);

    public readonly bool IsVolatile => (_key & 1) != 0;

    public readonly long Bytes => (long)(_size >> 1) * UnitBytes;

    public readonly bool IsEstimate => (_size & 1) != 0;

    public readonly bool IsEmpty => _size == 0;

    public readonly bool Is(LedgerRow other) => (_key, _size, Mark) == (other._key, other._size, other.Mark);
}

/// <summary>The rows of one slice: open addressing with linear probing, guarded by the lock of its shard. Its sums
/// may be read without.</summary>
internal sealed class LedgerTable
{
    private const int SlotsAtLeast = 4;

    /// <summary>Draws that may miss before the next row behind the last is taken, which is less fair.</summary>
    private const int Draws = 8;

    private LedgerRow[] _slots = new LedgerRow[SlotsAtLeast];

    public int Space { get; init; }

    public int Count { get; private set; }

    public int VolatileCount { get; private set; }

    /// <summary>The sizes of all rows together.</summary>
    public long Bytes { get; private set; }

    public UnlistedKeys Unlisted { get; set; }

    /// <summary>What the table itself takes.</summary>
    public long Cost => (long)_slots.Length * Unsafe.SizeOf<LedgerRow>();

    /// <summary>The row of a key; an empty one when there is none.</summary>
    public ref LedgerRow Find(ulong hash) => ref _slots[SlotOf(hash)];

    public void Put(LedgerRow row)
    {
        ref LedgerRow slot = ref Find(row.Hash);
        Sum(slot, -1);
        Sum(slot = row, 1);
        if (Count * 5L > _slots.Length * 4L)
        {
            Resize();
        }
    }

    public void Remove(ulong hash)
    {
        int hole = SlotOf(hash);
        if (_slots[hole].IsEmpty)
        {
            return;
        }

        // Rows that had to pass the hole move up, so that no search ends early.
        Sum(_slots[hole], -1);
        for (int at = Next(hole); !_slots[at].IsEmpty; at = Next(at))
        {
            if (Distance(HomeOf(_slots[at].Hash), at) >= Distance(hole, at))
            {
                _slots[hole] = _slots[at];
                hole = at;
            }
        }

        _slots[hole] = default;
        if ((Count + SlotsAtLeast) * 4L < _slots.Length)
        {
            Resize();
        }
    }

    /// <summary>How many keys a policy may evict.</summary>
    public int CountCandidates(EvictionPolicy policy) =>
        policy.Order == EvictionOrder.None ? 0 : policy.IsVolatile ? VolatileCount : Count;

    /// <summary>Some of them by chance, maybe one twice; all, when there are no more than are wanted.</summary>
    public void Sample(EvictionPolicy policy, int wanted, Random random, List<LedgerRow> drawn)
    {
        int candidates = CountCandidates(policy);
        bool takesAll = wanted >= candidates;
        int at = 0;
        for (int left = Math.Min(wanted, candidates); left > 0; left--)
        {
            int draws = takesAll ? 0 : Draws;
            do
            {
                at = draws-- > 0 ? random.Next(_slots.Length) : Next(at);
            }
            while (_slots[at].IsEmpty || (policy.IsVolatile && !_slots[at].IsVolatile));

            drawn.Add(_slots[at]);
        }
    }

    private void Sum(LedgerRow row, int sign)
    {
        Count += row.IsEmpty ? 0 : sign;
        VolatileCount += row.IsVolatile ? sign : 0;
        Bytes += sign * row.Bytes;
    }

    private void Resize()
    {
        LedgerRow[] rows = _slots;
        _slots = new LedgerRow[SlotsAtLeast + (Count * 7L / 4)];
        foreach (LedgerRow row in rows)
        {
            if (!row.IsEmpty)
            {
                Find(row.Hash) = row;
            }
        }
    }

    private int SlotOf(ulong hash)
    {
        int at = HomeOf(hash);
        while (!_slots[at].IsEmpty && _slots[at].Hash != hash)
        {
            at = Next(at);
        }

        return at;
    }

    /// <summary>By the low half: the keys of a partition have their highest bits in common.</summary>
    private int HomeOf(ulong hash) => (int)(((hash & uint.MaxValue) * (ulong)_slots.Length) >> 32);

    private int Next(int at) => at + 1 == _slots.Length ? 0 : at + 1;

    private int Distance(int from, int to) => to >= from ? to - from : to - from + _slots.Length;
}
