using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Proves from timestamps alone that a version vector covers every write in a slice. The partition's lock shard is held.</summary>
internal static class SliceCoverage
{
    /// <param name="context">What this node has seen.</param>
    /// <param name="partition">The slice's.</param>
    /// <param name="written">Its <see cref="Slice.WrittenThrough"/>.</param>
    /// <param name="changed">Its <see cref="Slice.ChangedThrough"/>.</param>
    /// <param name="vector">That of a flush or delete.</param>
    /// <param name="common">The result of <see cref="CoveredThrough"/> for what all partitions have seen.</param>
    public static bool IsCovered(CausalContext context, ushort partition, Stamp written, Stamp changed, VersionVector vector, Stamp? common = null) =>
        context.Presence.IsHeld(partition) && context.Applied.IsAttached(partition) && written <= vector[context.Origin] &&
        changed <= (context.Applied.SeenIn(partition) is { } seen
            ? CoveredThrough(context, seen, vector)
            : common ?? CoveredThrough(context, context.Applied.Base, vector));

    /// <summary>The timestamp up to which a vector covers all writes of other origins that this node has seen.</summary>
    public static Stamp CoveredThrough(CausalContext context, VersionVector seen, VersionVector vector)
    {
        Stamp through = Stamp.Latest;
        foreach ((Origin origin, Stamp stamp) in seen.Entries)
        {
            through = origin != context.Origin && stamp > vector[origin] ? Stamp.Min(through, vector[origin]) : through;
        }

        return through;
    }
}
