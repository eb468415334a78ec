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
        data.Kinds.RefusalOf(RenameRecord.Tag) is null && IsMovable(data, source, isInTransaction) &&
        KeyspaceData.PartitionOf(destination) == source.Partition && StoredName.SpaceOf(destination) == StoredName.SpaceOf(source.Name);

    /// <summary>Whether the record can delete a key. It resets no counter, which only those of its writer can do without: nobody else
    /// continues their totals.</summary>
    public static bool CanDelete(KeyspaceData data, KeyEntry? key, Origin writer) =>
        key is not ({ Value.HasCounter: true } or { Doubt: not null }) &&
        (key?.Elements is not { HasCounters: true } elements ||
            (data.Kinds.RefusalOf(KindsInUse.CounterRenameTag) is null && elements.CounterOrigins.AreAtMost(writer)));

    /// <summary>Moves the content, for the writer, a peer or a replay. The move is announced to <see cref="HeadMoves"/>.</summary>
    public static void Apply(KeyspaceData data, CallEffects effects, RenameRecord rename, KeyEntry source, KeyEntry destination)
    {
        int firstStep = effects.Steps.Count;
        Restamp? restamp = null;
        if (ValueMove.CanMove(data, source))
        {
            ValueMove.Apply(data, effects, source, destination, rename.Dot);
        }
        else
        {
            restamp = MoveElements(data, effects, new Restamp(rename.Deleted, rename.Dot), source, destination);
        }

        effects.Renames.Add(
            new AppliedRename(rename, source, destination, firstStep, effects.Steps.Count, restamp) { Type = data.Types.TypeOf(destination) });
    }

    /// <summary>Whether neither key has an unfinished sweep, or tombstones that outlive the rename. Those belong to a name, and must not move.
    /// </summary>
    public static bool AreReady(KeyspaceData data, ushort partition, byte[] source, byte[] destination, Origin writer) =>
        data.RangeSweeps.Find(source) is null && data.RangeSweeps.Find(destination) is null &&
        !data.Removals.MayHave(data.HashOf(source)) && !data.Removals.MayHave(data.HashOf(destination)) &&
        !(data.Tombstones.HasIn(partition) && Array.Exists(
            data.Tombstones.In(partition),
            record => (record.Entry.Name.SequenceEqual(source) || record.Entry.Name.SequenceEqual(destination)) &&
                record is not { Suffix: [StorageKeys.IncomingTag], Entry.Incoming: null } && WithoutResets(record, writer) is null));

    /// <summary>The writer's removed counters need no reset after the rename, just as those that it moves need none.</summary>
    /// <returns>What is left of an element; null unless such a reset is its only tombstone.</returns>
    private static RecordState? WithoutResets(Tombstone record, Origin writer)
    {
        if (record.Entry.Elements is not { HasCounters: true } elements || !elements.Knows(record.Suffix) ||
            elements.Get(record.Suffix).Cell is not { Slots: [{ IsPresent: false } reset] } cell || reset.Origin != writer ||
            cell.Dots.Any(static dot => !dot.IsLive))
        {
            return null;
        }

        cell = cell.Clone();
        cell.Prune(static _ => false, Stamp.Latest);
        return RecordState.From(cell) is { IsTombstone: false } left ? left : null;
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

        foreach (Tombstone record in data.Tombstones.In(source.Partition))
        {
            if (record.Entry == source && WithoutResets(record, restamp.Dot.Origin) is { } left)
            {
                effects.SetElement(source, record.Suffix, left);
            }
        }

        data.Moves.HasRestampedCounters |= source.Elements.HasCounters;
        effects.SwapElements(source, destination);
        effects.SetProvisionalDigest(destination, restamp.ProvisionalDigest);
        effects.SetRegister(destination, register);
        HeadMove.ShareRows(data, source, destination);
        HeadMove.MoveTombstones(data, effects, source, destination);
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
