using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>What becomes of a stream entry at the <see cref="PublishGate"/>.</summary>
internal enum GateVerdict
{
    Apply,

    /// <summary>The sender is asked for it again.</summary>
    Postpone,

    /// <summary>It is applied already, or lies in a gap that repair will fill.</summary>
    Skip,
}

/// <summary>
/// Decides whether this node can apply a peer's <see cref="PublishRecord"/>. It cannot if it has missed a part of the result, or
/// has too much that the publication has to be merged with. Then it skips the entry like any that it has missed: the stream
/// begins again with a gap that covers it, and repair brings the key.
/// </summary>
internal sealed class PublishGate(KeyspaceData data, CausalContext context)
{
    private readonly Lock _lock = new();
    private readonly RecordDigests _digests = new(data.Types);
    private readonly List<Refusal> _refusals = [];

    /// <summary>The shards are locked, and the keys are in memory or absent.</summary>
    /// <param name="record">The publication.</param>
    /// <param name="entry">Its entry.</param>
    /// <param name="position">A position in the sender's journal at or before the entry.</param>
    /// <param name="preload">Has scanned the key for the delete in that entry.</param>
    public GateVerdict Decide(PublishRecord record, in ReplicatedEntry entry, long position, Preload preload)
    {
        var dot = new Dot(entry.Stamp, entry.Origin);
        lock (_lock)
        {
            if (context.IsApplied(record.Partition, dot))
            {
                return GateVerdict.Apply;
            }

            if (_refusals.Exists(refusal => refusal.Entry == dot) || !HasResult(record) || IsOvertaken(record) ||
                HasManySurvivors(record, preload))
            {
                return LeaveToRepair(entry, position);
            }

            return data.Moves.TryAddReplicated(record.Partition, isOfPeer: true) ? GateVerdict.Apply : GateVerdict.Postpone;
        }
    }

    /// <summary>Leaves an entry to repair. It is postponed until its gap is open.</summary>
    public GateVerdict LeaveToRepair(in ReplicatedEntry entry, long position)
    {
        var dot = new Dot(entry.Stamp, entry.Origin);
        lock (_lock)
        {
            if (_refusals.Find(refusal => refusal.Entry == dot) is { } known)
            {
                return known.HasGap ? GateVerdict.Skip : GateVerdict.Postpone;
            }

            _refusals.AddRange(PartitionsOf(entry).Distinct().Where(static partition => partition != JournalEntry.EveryPartition)
                .Select(partition => new Refusal(partition, dot, position)));
            return GateVerdict.Postpone;
        }
    }

    /// <summary>Opens the gaps for the refused entries of a node whose stream begins again.</summary>
    /// <returns>False if one could not be opened.</returns>
    public bool TryOpenGaps(ushort node, Predicate<Dot> tryOpen)
    {
        lock (_lock)
        {
            foreach (IGrouping<Dot, Refusal> entry in RefusalsOf(node).Where(static refusal => !refusal.HasGap).GroupBy(static refusal => refusal.Entry))
            {
                if (!tryOpen(entry.Key))
                {
                    return false;
                }

                entry.ToList().ForEach(static refusal => refusal.HasGap = true);
            }

            return true;
        }
    }

    /// <summary>See <see cref="Abstractions.Cluster.IStreamTarget.CompleteThrough"/>.</summary>
    public long CompleteThrough(Origin writer)
    {
        lock (_lock)
        {
            return _refusals.Count == 0
                ? long.MaxValue
                : RefusalsOf(writer.Node).Find(refusal => refusal.Entry.Origin == writer)?.Position ?? long.MaxValue;
        }
    }

    /// <summary>Forgets the refusals that repair has made up for, and those of partitions that have left.</summary>
    private List<Refusal> RefusalsOf(ushort node)
    {
        _refusals.RemoveAll(refusal => context.IsApplied(refusal.Partition, refusal.Entry) ||
            (!context.Presence.IsHere(refusal.Partition) && context.Applied.StreamedOf(refusal.Entry.Origin) >= refusal.Entry.Stamp));
        return _refusals.FindAll(refusal => refusal.Entry.Origin.Node == node);
    }

    private bool HasResult(PublishRecord record) =>
        (Find(record.Partition, record.Result) is { } result ? _digests.Of(result) : 0) == record.Digest;

    /// <summary>Whether a delete that has seen the publication has come first.</summary>
    private bool IsOvertaken(PublishRecord record) =>
        context.Clears.FlushedIn(record.Partition, record.Key).Covers(record.Dot) ||
        context.Clears.OfKey(record.Partition, record.Key).Any(clear => clear.Vector.Common.Covers(record.Dot));

    /// <summary>Whether the key has more concurrent writes than can be joined into the result in one step.</summary>
    private bool HasManySurvivors(PublishRecord record, Preload preload) =>
        Find(record.Partition, record.Key) is { } key &&
        (key.Value.Cell?.Dots.Any(dot => dot.Paged is not null && !record.Deleted.Covers(dot.Dot)) == true ||
            (key.Value.Cell?.Folded?.Paged is not null && !record.Deleted.Covers(key.Value.Dot)) ||
            (preload.NeedsScan(key) && preload.FindScan(key)?.FindCandidates(record.Deleted) is null));

    private KeyEntry? Find(ushort partition, byte[] name) => data.ShardOf(partition).Find(data.HashOf(name), name);

    /// <summary>The partition of each record that writes something.</summary>
    private static List<ushort> PartitionsOf(in ReplicatedEntry entry)
    {
        List<ushort> partitions = [];
        for (JournalEntry.RecordEnumerator record = entry.Records; record.MoveNext();)
        {
            if (!JournalEntry.IsMoment(record, out _))
            {
                partitions.Add(record.Partition);
            }
        }

        return partitions;
    }

    /// <summary>A refused entry has one for each partition that it writes.</summary>
    private sealed record Refusal(ushort Partition, Dot Entry, long Position)
    {
        public bool HasGap { get; set; }
    }
}
