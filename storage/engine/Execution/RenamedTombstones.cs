using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>What a <see cref="ClusterRename"/> does with tombstones. They belong to a name, so the source keeps its own, as after a delete.
/// Those of the destination go with its collection.</summary>
/// <remarks>The keys are locked. A record that is not in memory is read from the store.</remarks>
internal sealed class RenamedTombstones(KeyspaceData data, Tombstones tombstones)
{
    /// <summary>Whether the tombstones of a key let it be renamed, or replaced.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="key">Its entry, if it has one.</param>
    /// <param name="replaced">For the destination, the vector that deletes it.</param>
    /// <param name="writer">The origin of the rename.</param>
    public bool Allow(byte[] name, KeyEntry? key, VersionVector? replaced, Origin writer) =>
        !data.StoredTombstones.MayHaveInRecords(data.HashOf(name)) && (key is null || Array.TrueForAll(data.Tombstones.Of(key), record =>
            IsOfCollection(record.Suffix)
                ? replaced is null || IsObsolete(tombstones.StateOf(record), replaced, writer)
                : record is { Suffix: [StorageKeys.IncomingTag], Entry.Incoming: null }));

    /// <summary>Whether a suffix names an element or the register.</summary>
    public bool IsOfCollection(byte[] suffix) => !Tombstones.IsMark(suffix) && !tombstones.IsValue(suffix);

    /// <summary>Takes the tombstones out of a collection that is about to move. The <see cref="Restamp"/> does that for visible elements.</summary>
    /// <returns>What the source has to be given back afterwards.</returns>
    public List<StoredElement> Take(KeyEntry source, CallEffects effects, VersionVector deleted, Origin writer)
    {
        List<StoredElement> kept = [];
        foreach (Tombstone record in tombstones.ListedOf(source, effects.Tombstones).Where(record => IsOfCollection(record.Suffix)).ToArray())
        {
            RecordState state = tombstones.StateOf(record);
            if (Left(state, deleted, writer) is { IsEmpty: false } left)
            {
                kept.Add(new StoredElement(record.Suffix, RecordState.From(left)));
            }

            if (state is { IsVisible: false, IsEmpty: false } && record.Suffix[0] != StorageKeys.RegisterTag)
            {
                effects.SetElement(source, record.Suffix, default);
            }
        }

        return kept;
    }

    /// <summary>What a rename's delete leaves of a record. The writer's counters need no reset, since nobody else continues their totals.</summary>
    private static Cell Left(in RecordState state, VersionVector deleted, Origin writer)
    {
        var own = new VersionVector();
        own.Raise(writer, deleted[writer]);
        Cell cell = state.ToCell();
        cell.Clear(deleted);
        cell.Clear(own, withCounters: true);
        return cell;
    }

    /// <summary>A final removal that the writer has seen must not hide what moves in.</summary>
    private static bool IsObsolete(in RecordState state, VersionVector deleted, Origin writer) =>
        Left(state, deleted, writer) is { Slots: [], Deadlines: [] } left && left.Dots.All(dot => deleted.Covers(dot.Dot));
}
