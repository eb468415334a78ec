using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Renames a large key within a partition of a cluster in constant time; see <see cref="RenameRecord"/>.</summary>
internal static class ClusterRename
{
    /// <summary>Whether a key is large, and can move to a stored name.</summary>
    public static bool CanMove(KeyspaceData data, KeyEntry source, byte[] destination) =>
        data.Kinds.RefusalOf(RenameRecord.Tag) is null && IsMovable(data, source) &&
        KeyspaceData.PartitionOf(destination) == source.Partition && StoredName.SpaceOf(destination) == StoredName.SpaceOf(source.Name);

    /// <summary>Whether a vector can delete a key. It cannot reset a counter.</summary>
    public static bool CanReplace(KeyEntry? destination) =>
        destination is not ({ Elements.HasCounters: true } or { Value.HasCounter: true } or { Doubt: not null });

    /// <summary>Moves the content, for the writer, a peer or a replay. The move is announced to <see cref="HeadMoves"/>.</summary>
    public static void Apply(KeyspaceData data, CallEffects effects, RenameRecord rename, KeyEntry source, KeyEntry destination)
    {
        if (ValueMove.CanMove(data, source))
        {
            ValueMove.Apply(data, effects, source, destination, rename.Dot);
            return;
        }

        var restamp = new Restamp(rename.Deleted, rename.Dot);
        RecordState register = restamp.ApplyToRegister(source.Elements?.Register ?? default);
        effects.Drop(destination);
        effects.SetRegister(source, default);
        effects.SetRegister(destination, default);
        if (source.Elements is { IsVisible: true })
        {
            effects.SwapElements(source, destination);
            effects.Restamp(destination, restamp);
            effects.SetRegister(destination, register);
            HeadMove.ShareRows(data, source, destination);
        }
    }

    /// <summary>Whether neither key has tombstones or an unfinished sweep. Those belong to a name, and must not move.</summary>
    public static bool AreReady(KeyspaceData data, ushort partition, byte[] source, byte[] destination) =>
        data.RangeSweeps.Find(source) is null && data.RangeSweeps.Find(destination) is null &&
        !(data.Tombstones.HasIn(partition) && Array.Exists(
            data.Tombstones.In(partition), record => record.Entry.Name.SequenceEqual(source) || record.Entry.Name.SequenceEqual(destination)));

    private static bool IsMovable(KeyspaceData data, KeyEntry source) => source switch
    {
        { Value.IsVisible: true } => data.LargeKeys.IsMoved(source.Value.Length, data.Memory.BytesMax) && ValueMove.CanMove(data, source),
        { Doubt: null, Elements: { HasCounters: false } elements } => data.LargeKeys.IsLarge(elements, isAlone: true, data.Memory.BytesMax) &&
            data.Types.ElementKinds.All(kind => kind.Copy is null || kind.IsMovable || elements.CountOf(kind.Tag) == 0),
        _ => false,
    };
}
