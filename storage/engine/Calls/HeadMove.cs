using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Renames a collection in constant time, for a call or a replay. Its element rows, dots and digest stay as they are, which
/// only a node without peers can afford.</summary>
internal static class HeadMove
{
    /// <summary>Replaces the content of one key by the collection of another in the same space; both shards are locked.</summary>
    public static void Apply(KeyspaceData data, CallEffects effects, KeyEntry source, KeyEntry destination)
    {
        // The register belongs to the head, and its digest to the name.
        RecordState register = source.Elements?.Register ?? default;
        effects.Drop(destination);
        effects.SetRegister(source, default);
        effects.SetRegister(destination, default);
        effects.SwapElements(source, destination);
        effects.SetRegister(destination, register);
        ShareRows(data, source, destination);
        MoveTombstones(data, effects, source, destination);
    }

    /// <summary>Completes a committed move. Deletes and trims are listed by key name: those of the destination end, because their vectors
    /// may cover the dots that have moved in, and unswept trims of the source follow its collection.</summary>
    public static void Commit(RangeSweeps sweeps, PendingClears clears, Collection moved, KeyEntry source, KeyEntry destination)
    {
        Array.ForEach(sweeps.Of(destination.Name), sweeps.Complete);
        clears.Drop(destination.Partition, clear => clear.Name.SequenceEqual(destination.Name));
        foreach (RangeSweep sweep in sweeps.Of(source.Name))
        {
            RangeSweep rest = sweep.ContinueUnder(destination);
            moved.Hidden = moved.Hidden?.Replace(sweep, rest);
            clears.Add(PendingClear.OfRange(destination.Partition, destination.Name, rest.Tombstone, rest.Tombstone.Vector.Newest));
            sweeps.Add(rest, destination);
            sweeps.Complete(sweep);
            clears.Drop(source.Partition, clear => clear.Range == sweep.Tombstone);
        }
    }

    /// <summary>Each entry now answers for rows of the other, so neither the next checkpoint nor a flush may treat it alone.</summary>
    public static void ShareRows(KeyspaceData data, KeyEntry source, KeyEntry destination)
    {
        source.IsUnwritten = destination.IsUnwritten = false;
        if (source.Partition != destination.Partition)
        {
            int space = StoredName.SpaceOf(source.Name);
            data.Partitions.SliceOf(space, source.Partition).SharesObjects = true;
            data.Partitions.SliceOf(space, destination.Partition).SharesObjects = true;
        }
    }

    /// <summary>Lists the tombstones in a moved collection under its new name.</summary>
    private static void MoveTombstones(KeyspaceData data, CallEffects effects, KeyEntry source, KeyEntry destination)
    {
        (KeyEntry Entry, byte[] Suffix)[] tombstones =
            [.. effects.Tombstones, .. data.Tombstones.In(source.Partition).Select(static record => (record.Entry, record.Suffix))];
        effects.Tombstones.AddRange(tombstones.Where(record => record.Entry == source).Select(record => (destination, record.Suffix)));
    }
}
