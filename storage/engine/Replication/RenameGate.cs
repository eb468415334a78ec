using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>What becomes of a stream entry with a <see cref="RenameRecord"/>.</summary>
internal enum RenameVerdict
{
    Apply,

    /// <summary>The sender is asked for it again.</summary>
    Postpone,

    /// <summary>It is applied already, or lies in a gap that repair will fill.</summary>
    Skip,
}

/// <summary>
/// Decides whether a peer's rename can be applied here. If the keys differ from the writer's for good, the rename is <i>refused</i>:
/// the stream begins again with a gap that covers it, and repair brings its result.
/// </summary>
internal sealed class RenameGate(KeyspaceData data, CausalContext context)
{
    /// <summary>How long a rename holds up its stream for writes of third nodes, or for a sweep.</summary>
    private const int PatienceMilliseconds = 1000;

    private readonly Lock _lock = new();
    private readonly RecordDigests _digests = new(data.Types);
    private readonly Dictionary<ushort, (Dot Rename, long Since)> _postponed = [];
    private readonly List<Refusal> _refusals = [];

    /// <summary>The shard is locked, and both keys are in memory or absent.</summary>
    /// <param name="rename">The record.</param>
    /// <param name="entry">The dot of its entry.</param>
    /// <param name="position">A position in the sender's journal at or before that entry.</param>
    public RenameVerdict Decide(RenameRecord rename, Dot entry, long position)
    {
        Shard shard = data.ShardOf(rename.Partition);
        KeyEntry? source = shard.Find(data.HashOf(rename.Source), rename.Source);
        KeyEntry? destination = shard.Find(data.HashOf(rename.Destination), rename.Destination);
        lock (_lock)
        {
            if (destination?.Elements?.Restamp?.Dot == rename.Dot || destination?.Value.Dot == rename.Dot)
            {
                return RenameVerdict.Skip;
            }

            if (_refusals.Find(refusal => refusal.Entry == entry) is { } known)
            {
                return known.HasGap ? RenameVerdict.Skip : RenameVerdict.Postpone;
            }

            bool isReady = ClusterRename.AreReady(data, rename.Partition, rename.Source, rename.Destination);
            bool isBehind = rename.Deleted.Entries.Any(
                seen => seen.Key != entry.Origin && !context.IsApplied(rename.Partition, new Dot(seen.Value, seen.Key)));
            if (isReady && Matches(rename, source, destination, isBehind))
            {
                return data.Moves.TryAddReplicated(rename.Partition, isOfPeer: true) ? RenameVerdict.Apply : RenameVerdict.Postpone;
            }

            if ((isReady && !isBehind) || HasWaited(entry))
            {
                _refusals.Add(new Refusal(rename.Partition, entry, position));
            }

            return RenameVerdict.Postpone;
        }
    }

    /// <summary>Opens the gaps for the refused renames of a node whose stream begins again.</summary>
    /// <returns>False if one could not be opened.</returns>
    public bool TryOpenGaps(ushort node, Predicate<Dot> tryOpen)
    {
        lock (_lock)
        {
            return RefusalsOf(node).TrueForAll(refusal => refusal.HasGap = refusal.HasGap || tryOpen(refusal.Entry));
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
    private bool Matches(RenameRecord rename, KeyEntry? source, KeyEntry? destination, bool isBehind)
    {
        ulong replaced = destination is null ? 0 : _digests.Of(destination);
        return source is { HasContent: true, Doubt: null } && _digests.Of(source) == rename.SourceDigest &&
            destination?.Doubt is null && (replaced == rename.DestinationDigest || (replaced == 0 && !isBehind)) &&
            context.Clears.NewestOf(rename.Partition, rename.Destination) < rename.Dot.Stamp;
    }

    private bool HasWaited(Dot entry)
    {
        long now = context.Times.ElapsedMilliseconds;
        if (_postponed.GetValueOrDefault(entry.Origin.Node).Rename != entry)
        {
            _postponed[entry.Origin.Node] = (entry, now);
        }

        return now - _postponed[entry.Origin.Node].Since >= PatienceMilliseconds;
    }

    private sealed record Refusal(ushort Partition, Dot Entry, long Position)
    {
        public bool HasGap { get; set; }
    }
}
