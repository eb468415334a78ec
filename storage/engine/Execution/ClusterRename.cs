using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Renames a large key within a partition of a cluster in constant time; see <see cref="RenameRecord"/>.</summary>
internal static class ClusterRename
{
    /// <summary>Whether a key is large, and can move to a stored name.</summary>
    public static bool CanMove(KeyspaceData data, KeyEntry source, byte[] destination, bool isInTransaction) =>
        IsMovable(data, source, isInTransaction) && KeyspaceData.PartitionOf(destination) == source.Partition &&
        StoredName.SpaceOf(destination) == StoredName.SpaceOf(source.Name);

    /// <summary>Whether the record can delete a key. It resets no counter, which only those of its writer can do without: nobody else
    /// continues their totals.</summary>
    public static bool CanDelete(KeyEntry? key, Origin writer) =>
        key is not ({ Value.HasCounter: true } or { Doubt: not null }) &&
        (key?.Elements is not { HasCounters: true } elements || elements.CounterOrigins.AreAtMost(writer));

    /// <summary>Moves the content, for the writer, a peer or a replay. The move is announced to <see cref="HeadMoves"/>.</summary>
    public static void Apply(KeyspaceData data, RenamedTombstones tombstones, CallEffects effects, RenameRecord rename, KeyEntry source, KeyEntry destination)
    {
        int firstStep = effects.Steps.Count;
        List<StoredElement> kept = tombstones.Take(source, effects, rename.Deleted, rename.Dot.Origin);
        Restamp? restamp = null;
        if (ValueMove.CanMove(data, source))
        {
            ValueMove.Apply(data, effects, source, destination, rename.Dot);
        }
        else
        {
            restamp = MoveElements(data, effects, new Restamp(rename.Deleted, rename.Dot), source, destination);
        }

        kept.ForEach(record => effects.Set(source, record.Suffix, record.State));
        effects.Renames.Add(
            new AppliedRename(rename, source, destination, firstStep, effects.Steps.Count, restamp) { Type = data.Types.TypeOf(destination) });
    }

    /// <summary>Whether neither key has an unfinished sweep, or tombstones that stand in the way. Both are in memory or absent.</summary>
    public static bool AreReady(KeyspaceData data, RenamedTombstones tombstones, byte[] source, byte[] destination, VersionVector deleted, Origin writer)
    {
        Shard shard = data.ShardOf(KeyspaceData.PartitionOf(source));
        bool isReady(byte[] name, VersionVector? replaced) =>
            data.RangeSweeps.Find(name) is null && tombstones.Allow(name, shard.Find(data.HashOf(name), name), replaced, writer);
        return isReady(source, replaced: null) && isReady(destination, deleted);
    }

    /// <returns>Null if there are none.</returns>
    private static Restamp? MoveElements(KeyspaceData data, CallEffects effects, Restamp restamp, KeyEntry source, KeyEntry destination)
    {
        RecordState register = restamp.ApplyToRegister(source.Elements?.Register ?? default);
        effects.Drop(destination);
        effects.SetRegister(source, default);
        effects.SetRegister(destination, default);
        if (source.Elements is not { IsVisible: true })
        {
            return null;
        }

        effects.SwapElements(source, destination);
        effects.SetProvisionalDigest(destination, restamp.ProvisionalDigest);
        effects.SetRegister(destination, register);
        HeadMove.ShareRows(data, source, destination);
        return restamp;
    }

    /// <remarks>A transaction whose rename a replica refuses reaches it by repair, and not atomically. So it copies as much as it can afford.</remarks>
    private static bool IsMovable(KeyspaceData data, KeyEntry source, bool isInTransaction) => source switch
    {
        { Value: { IsVisible: true, Length: var length } } => ValueMove.CanMove(data, source) &&
            (isInTransaction ? data.LargeKeys.IsLarge(length, data.Memory.BytesMax) : data.LargeKeys.IsMoved(length, data.Memory.BytesMax)),
        { Doubt: null, Elements: { } elements } => data.LargeKeys.IsLarge(elements, isAlone: !isInTransaction, data.Memory.BytesMax) &&
            data.Types.ElementKinds.All(kind => elements.CountOf(kind.Tag) == 0 || IsMovable(kind, elements)),
        _ => false,
    };

    /// <remarks>Moved counters lose their insertion order.</remarks>
    private static bool IsMovable(RecordKind kind, Collection elements) =>
        (kind.Copy is null || kind.IsMovable || kind.IsRenewed) && (!elements.HasCounters || elements.CountOf(kind.Tag) > kind.InsertionOrderMax);
}
