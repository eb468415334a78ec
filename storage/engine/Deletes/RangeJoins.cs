using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Joins range tombstones from peers and from the journal. That reads no element, and leaves them to the sweep.</summary>
internal sealed class RangeJoins(KeyspaceData data, CausalContext context)
{
    /// <summary>Resumes the sweeps that the last checkpoint lists as unfinished.</summary>
    public void Resume(IStore store, ColdReader reader)
    {
        foreach (PendingClear clear in context.Clears.Partitions.SelectMany(context.Clears.In).Where(static clear => clear.IsUnswept))
        {
            RangeSweep sweep = SweepOf(clear);
            sweep.Stored = SweepProgress.Load(store, sweep);
            (ulong digest, sweep.Remaining) = sweep.Stored.Value;
            KeyEntry entry = reader.Load(new ColdKey(data.HashOf(clear.Name), clear.Partition, clear.Name), sweep.Pins);
            lock (data.ShardOf(clear.Partition).Lock)
            {
                Start(sweep, entry, digest);
            }
        }
    }

    /// <param name="clear">The tombstone.</param>
    /// <param name="entry">Its key, which is locked; null if it is absent.</param>
    /// <param name="effects">Learns that the key has changed.</param>
    public void Join(PendingClear clear, KeyEntry? entry, CallEffects effects)
    {
        RangeSweep sweep = SweepOf(clear);
        sweep.Tombstone.IsSwept = entry?.Elements is null;
        context.Clears.Add(clear);
        if (entry?.Elements is not null)
        {
            effects.NoteTrimmed(entry);
            Start(sweep, entry, sweep.Tombstone.Digest);
        }
    }

    /// <summary>Applies tombstones to a joined record, which may have arrived after them or moved behind their sweep.</summary>
    public RecordState Filter(PendingClears clears, KeyEntry entry, ReadOnlySpan<byte> suffix, RecordState state)
    {
        if (clears.HasIn(entry.Partition) && data.Types.KindOf(suffix[0]) is RecordKind kind)
        {
            foreach (PendingClear clear in clears.AwaitedRanges(entry.Partition, entry.Name, context.IsSettled))
            {
                state = clear.Range is { } range && range.TryRemove(kind, suffix, state, out RecordState left) ? left : state;
            }
        }

        return state;
    }

    /// <summary>Starts a sweep. Its range is hidden if the collection has the digest for which its remaining elements are known.</summary>
    /// <remarks>That of a tombstone lacks the register, which the same entry may carry first. A stored one has it.</remarks>
    private void Start(RangeSweep sweep, KeyEntry entry, ulong digest)
    {
        if (entry is { Elements: { HasEndedLife: false } elements } &&
            (digest == new RecordDigests(data.Types).OfElements(entry) || digest == elements.DigestSum) &&
            HiddenRanges.TryAdd(elements, sweep) && elements.Hidden!.AreAllOf(elements, data.Types))
        {
            elements.Hidden = null;
        }

        data.RangeSweeps.Add(sweep, entry);
    }

    private RangeSweep SweepOf(PendingClear clear) => new(clear.Partition, clear.Name, clear.Range!, clear.Range!.KindIn(data.Types));
}
