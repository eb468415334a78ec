using System.IO.Hashing;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Recent totals of counter slots, at most one per slot and millisecond. A blind write resets a slot to its total at the horizon, and
/// the slot of a busy counter has moved on by the time that the write arrives. Callers hold the key's lock.
/// </summary>
internal sealed class CounterHistory(KeyspaceData data, ClusterKnowledge cluster)
{
    private readonly Ring?[] _rings = new Ring?[data.Shards.Length];

    public bool IsKept => cluster is { UsesLocks: false, IsAlone: false };

    /// <summary>Records the state that an increment replaces, unless both are of one millisecond.</summary>
    public void Note(KeyEntry entry, ReadOnlySpan<byte> element, in CounterSlot before, Stamp increment)
    {
        if (IsKept && before.IsPresent && before.Updated.UnixMilliseconds < increment.UnixMilliseconds)
        {
            Ring ring = _rings[data.ShardOf(entry.Partition).Index] ??= new Ring(Limits.CounterHistoryMax / _rings.Length);
            ring.Totals[ring.Added++ % ring.Totals.Length] = new PastTotal(IdOf(entry, element, before), before.Updated, before.Total);
        }
    }

    /// <summary>Records the slots that a join has advanced.</summary>
    public void Note(KeyEntry entry, ReadOnlySpan<byte> element, in RecordState before, in RecordState after)
    {
        if (!IsKept || !before.HasCounter)
        {
            return;
        }

        foreach (CounterSlot slot in before.Cell?.Slots ?? [before.ToSlot()])
        {
            Note(entry, element, slot, SlotIn(after, slot.Origin)?.Updated ?? Stamp.Zero);
        }
    }

    /// <summary>The latest known state of a slot up to a timestamp, or null.</summary>
    public CounterSlot? Find(KeyEntry entry, ReadOnlySpan<byte> element, in CounterSlot slot, Stamp through)
    {
        if (slot.Updated <= through)
        {
            return slot;
        }

        if (slot.Generation > through || _rings[data.ShardOf(entry.Partition).Index] is not { } ring)
        {
            return null;
        }

        ulong id = IdOf(entry, element, slot);
        for (long at = ring.Added - 1; at >= Math.Max(0, ring.Added - ring.Totals.Length); at--)
        {
            ref PastTotal past = ref ring.Totals[at % ring.Totals.Length];
            if (past.Slot == id && past.Updated <= through)
            {
                return slot with { Updated = past.Updated, Total = past.Total };
            }
        }

        return null;
    }

    public static CounterSlot? SlotIn(in RecordState state, Origin origin) =>
        state.IsCounter && state.Origin == origin ? state.ToSlot() : state.Cell?.FindSlot(origin);

    private static ulong IdOf(KeyEntry entry, ReadOnlySpan<byte> element, in CounterSlot slot) =>
        XxHash3.HashToUInt64(element, (long)(entry.Hash ^ slot.Generation.Value)) ^ slot.Origin.Value;

    private readonly record struct PastTotal(ulong Slot, Stamp Updated, CounterSum Total);

    private sealed class Ring(int length)
    {
        public PastTotal[] Totals { get; } = new PastTotal[length];

        public long Added { get; set; }
    }
}
