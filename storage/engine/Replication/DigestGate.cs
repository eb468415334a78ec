using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>What becomes of a stream entry at the <see cref="DigestGate"/>.</summary>
internal enum GateVerdict
{
    Apply,

    /// <summary>The sender is asked for it again.</summary>
    Postpone,

    /// <summary>It is applied already, or lies in a gap that repair will fill.</summary>
    Skip,
}

/// <summary>
/// Decides about a peer's records that are only right for keys as their writer had them: a <see cref="RenameRecord"/>, and a
/// <see cref="RangeTombstone"/> with counters. If the keys differ for good, the entry is <i>refused</i>: the stream begins again with a gap
/// that covers it, and repair brings its result.
/// </summary>
internal sealed class DigestGate(KeyspaceData data, CausalContext context, RenamedTombstones tombstones)
{
    /// <summary>How long an entry holds up its stream for writes of third nodes, or for a sweep.</summary>
    private const int PatienceMilliseconds = 1000;

    private readonly Lock _lock = new();
    private readonly RecordDigests _digests = new(data.Types);
    private readonly Dictionary<ushort, (Dot Entry, long Since)> _postponed = [];
    private readonly List<Refusal> _refusals = [];

    /// <summary>The shards are locked, the keys are in memory or absent, and the trimmed ones have no unfinished sweep.
    /// An entry is applied whole or not at all.</summary>
    /// <param name="records">The gated records of the entry.</param>
    /// <param name="entry">The entry.</param>
    /// <param name="position">A position in the sender's journal at or before it.</param>
    public GateVerdict Decide(GatedRecords records, in ReplicatedEntry entry, long position)
    {
        var dot = new Dot(entry.Stamp, entry.Origin);
        bool isSole = PartitionsOf(entry).Count == 1;
        List<RenameRecord> renames = records.Renames.FindAll(rename => !context.IsApplied(rename.Partition, dot));
        List<PendingClear> trims = records.Trims.FindAll(trim => !context.IsApplied(trim.Partition, dot));
        lock (_lock)
        {
            if (isSole && trims.Count == 0 && renames.TrueForAll(HasArrived))
            {
                return GateVerdict.Skip;
            }

            if (_refusals.Exists(refusal => refusal.Entry == dot))
            {
                return Refuse(entry, position);
            }

            RenameRecord? unmatched = renames.Find(rename => !IsReady(rename) || !Matches(rename, isSole));
            if (trims.Exists(trim => IsBehind(trim.Partition, trim.Range!.Vector, dot.Origin)) ||
                (unmatched is not null && (!IsReady(unmatched) || IsBehind(unmatched))))
            {
                return HasWaited(dot) ? Refuse(entry, position) : GateVerdict.Postpone;
            }

            if (unmatched is not null || !trims.TrueForAll(trim => Matches(trim, dot.Origin)))
            {
                return Refuse(entry, position);
            }

            return renames.TrueForAll(rename => data.Moves.TryAddReplicated(rename.Partition, isOfPeer: true)) ? GateVerdict.Apply : GateVerdict.Postpone;
        }
    }

    /// <summary>Leaves an entry to repair. It is postponed until its gap is open.</summary>
    public GateVerdict Refuse(in ReplicatedEntry entry, long position)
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

    /// <summary>Whether the move would give the writer's result. The destination may have been deleted or have expired here,
    /// but a delete that has overtaken the rename would be lost.</summary>
    private bool Matches(RenameRecord rename, bool isSole)
    {
        (KeyEntry? source, KeyEntry? destination) = (Find(rename.Partition, rename.Source), Find(rename.Partition, rename.Destination));
        ulong replaced = DigestOf(destination);

        // Other records may fill the source first, and must not meet such a delete either.
        bool hasSource = isSole ? source is { HasContent: true } : context.Clears.NewestOf(rename.Partition, rename.Source) < rename.Dot.Stamp;

        // Only the applied vector rejects the writer's old counters if repair brings them again.
        bool mayHaveCounters = source?.Elements?.HasCounters == true || destination?.Elements?.HasCounters == true || replaced != rename.DestinationDigest;
        return hasSource && (!mayHaveCounters || context.Applied.IsContinuous(rename.Partition, rename.Dot.Origin)) && source?.Doubt is null &&
            DigestOf(source) == rename.SourceDigest && destination?.Doubt is null && (replaced == rename.DestinationDigest || (replaced == 0 && !IsBehind(rename))) &&
            context.Clears.NewestOf(rename.Partition, rename.Destination) < rename.Dot.Stamp;
    }

    /// <summary>Only the applied vector rejects the writer's removed counters if repair brings them again, so its stream must have no gap.</summary>
    private bool Matches(PendingClear trim, Origin writer) =>
        Find(trim.Partition, trim.Name) is { Doubt: null, Elements: { } elements } && elements.DigestSum == trim.Range!.Digest &&
        context.Applied.IsContinuous(trim.Partition, writer);

    private bool HasArrived(RenameRecord rename) =>
        Find(rename.Partition, rename.Destination) is { } key && (key.Elements?.Restamp?.Dot == rename.Dot || key.Value.Dot == rename.Dot);

    private bool IsReady(RenameRecord rename) => ClusterRename.AreReady(data, tombstones, rename.Source, rename.Destination, rename.Deleted, rename.Dot.Origin);

    private bool IsBehind(RenameRecord rename) => IsBehind(rename.Partition, rename.Deleted, rename.Dot.Origin);

    /// <summary>Whether writes of third nodes are missing that the writer had.</summary>
    private bool IsBehind(ushort partition, VersionVector vector, Origin writer) =>
        vector.Entries.Any(seen => seen.Key != writer && !context.IsApplied(partition, new Dot(seen.Value, seen.Key)));

    private KeyEntry? Find(ushort partition, byte[] name) => data.ShardOf(partition).Find(data.HashOf(name), name);

    private ulong DigestOf(KeyEntry? key) => key is null ? 0 : _digests.Of(key);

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

    private bool HasWaited(Dot entry)
    {
        long now = context.Times.ElapsedMilliseconds;
        if (_postponed.GetValueOrDefault(entry.Origin.Node).Entry != entry)
        {
            _postponed[entry.Origin.Node] = (entry, now);
        }

        return now - _postponed[entry.Origin.Node].Since >= PatienceMilliseconds;
    }

    /// <summary>A refused entry has one for each partition that it writes.</summary>
    private sealed record Refusal(ushort Partition, Dot Entry, long Position)
    {
        public bool HasGap { get; set; }
    }
}
