using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Replays the record with which a cluster of format 3 renamed a key within a partition. It stands for a delete of both keys by
/// one vector, and a write of the source's content to the destination under one new dot.
/// <code>key: the source | element: the destination, which may be the source | delta: vector | stamp u64 | two digests</code>
/// </summary>
internal sealed class LegacyRename(KeyspaceData data, CausalContext context, Tombstones tombstones, CallEffects effects)
{
    /// <summary>The shard is locked, and the move is announced to <see cref="HeadMoves"/>.</summary>
    public void Apply(in JournalEntry.RecordEnumerator record, Origin writer, KeyEntry source, KeyEntry destination)
    {
        VersionVector deleted = VersionVector.Read(record.Delta, out int length);
        var dot = new Dot(new Stamp(new RecordReader(record.Delta[length..]).ReadUInt64()), writer);
        context.Clears.Add(new PendingClear(record.Partition, source.Name, new ClearVector(deleted), dot.Stamp));
        context.Clears.Add(new PendingClear(record.Partition, destination.Name, new ClearVector(deleted), dot.Stamp));

        List<StoredElement> kept = TakeTombstones(source, deleted, writer);
        if (ValueMove.CanMove(data, source))
        {
            ValueMove.Apply(data, effects, source, destination, dot);
        }
        else
        {
            MoveElements(source, destination, new Restamp(deleted, dot));
        }

        kept.ForEach(tombstone => effects.Set(source, tombstone.Suffix, tombstone.State));
    }

    private void MoveElements(KeyEntry source, KeyEntry destination, Restamp restamp)
    {
        long deadline = source.Elements?.Register.Deadline ?? Cell.NoDeadline;
        effects.Drop(destination);
        if (source.Elements is { IsVisible: true })
        {
            Publication.MoveElements(data, effects, source, destination, restamp);
            var register = new CellDeadline(restamp.Dot.Origin, restamp.Dot.Stamp, deadline);
            effects.SetRegister(destination, deadline == Cell.NoDeadline ? default : RecordState.Register(register));
        }
    }

    /// <summary>Tombstones belong to a name, so they leave the collection that is about to move.</summary>
    /// <returns>What the delete leaves of them. The writer's counters need no reset.</returns>
    private List<StoredElement> TakeTombstones(KeyEntry source, VersionVector deleted, Origin writer)
    {
        var own = new VersionVector();
        own.Raise(writer, deleted[writer]);
        List<StoredElement> kept = [];
        foreach (Tombstone record in tombstones.ListedOf(source, effects.Tombstones).ToArray())
        {
            RecordState state = tombstones.IsValue(record.Suffix) ? default : tombstones.StateOf(record);
            if (state.Cleared(deleted).Cleared(own, withCounters: true) is { IsEmpty: false } left)
            {
                kept.Add(new StoredElement(record.Suffix, left));
            }

            if (state is { IsVisible: false, IsEmpty: false } && record.Suffix[0] != StorageKeys.RegisterTag)
            {
                effects.SetElement(source, record.Suffix, default);
            }
        }

        return kept;
    }
}
