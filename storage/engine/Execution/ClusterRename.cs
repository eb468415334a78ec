using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Renames a large key within a partition of a cluster in constant time; see <see cref="RenameRecord"/>.</summary>
internal static class ClusterRename
{
    /// <summary>Writes and applies the rename, as the only write of a call.</summary>
    /// <returns>False if nothing was done, and the key has to be copied.</returns>
    public static bool TryRun(EngineCall call, KeyspaceData data, CallDeltas deltas, KeyEntry source, Key destination)
    {
        byte[] name = call.StoredNameOf(destination);
        if (!CanMove(data, source) || KeyspaceData.PartitionOf(destination.Name) != source.Partition ||
            StoredName.SpaceOf(name) != StoredName.SpaceOf(source.Name))
        {
            return false;
        }

        call.Needs.Obstacle ??= data.RangeSweeps.Find(name);
        if (!call.Needs.IsEmpty)
        {
            return true;
        }

        // One vector has to delete both keys: it cannot reset a counter, and covers only what has arrived in order.
        KeyEntry? replaced = EngineCall.Find(destination);
        if (replaced is { Elements.HasCounters: true } or { Value.HasCounter: true } or { Doubt: not null } || !deltas.IsTidy(source) ||
            !AreReady(data, source.Partition, source.Name, name))
        {
            return false;
        }

        if (!data.Moves.TryAddReplicated(source.Partition, isOfPeer: false))
        {
            call.Needs.Obstacle = data.Moves;
            return true;
        }

        ulong digest = replaced is null ? 0 : call.DigestOf(replaced);
        KeyEntry to = call.Keys.ForWrite(destination);
        Apply(data, call.Effects, deltas.Rename(source, to, digest), source, to);
        return true;
    }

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
        if (source.Elements!.IsVisible)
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

    private static bool CanMove(KeyspaceData data, KeyEntry source) => data.Kinds.RefusalOf(RenameRecord.Tag) is null && source switch
    {
        { Value.IsVisible: true } => data.LargeKeys.IsMoved(source.Value.Length, data.Memory.BytesMax) && ValueMove.CanMove(data, source),
        { Doubt: null, Elements: { HasCounters: false } elements } => data.LargeKeys.IsLarge(elements, isAlone: true, data.Memory.BytesMax) &&
            data.Types.ElementKinds.All(kind => kind.Copy is null || kind.IsMovable || elements.CountOf(kind.Tag) == 0),
        _ => false,
    };
}
