using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>A delete that something may still arrive for.</summary>
/// <param name="Partition">The key's partition, or <see cref="JournalEntry.EveryPartition"/>.</param>
/// <param name="Name">The key; empty for everything.</param>
/// <param name="Vector">What it deletes.</param>
/// <param name="Stamp">When it was made.</param>
internal sealed record PendingClear(ushort Partition, byte[] Name, ClearVector Vector, Stamp Stamp)
{
    public bool IsOfEverything => Partition == JournalEntry.EveryPartition;

    /// <summary>The part of the collection that it deletes; null for all.</summary>
    public RangeTombstone? Range { get; private init; }

    public bool IsOfWholeKey => !IsOfEverything && Range is null;

    public bool IsUnswept => Range is { IsSwept: false };

    /// <summary>Whether it is right for any copy of its key, so that it may be sent to a peer.</summary>
    public bool IsJoin => Range is not { WithCounters: true };

    public static PendingClear OfRange(ushort partition, byte[] name, RangeTombstone range, Stamp stamp) =>
        new(partition, name, new ClearVector(range.Vector), stamp) { Range = range };

    /// <summary>This delete of a key, extended by what another covers.</summary>
    public PendingClear Join(PendingClear other)
    {
        VersionVector both = Vector.Common.Clone();
        both.Join(other.Vector.Common);
        var vector = new ClearVector(both) { AnchorsSince = Vector.AnchorsSinceWith(other.Vector) };
        return this with { Vector = vector, Stamp = Stamp.Max(Stamp, other.Stamp) };
    }

    /// <summary>How far the delete of a key reaches into the writes of a node; it covers its own.</summary>
    public Stamp NewestBy(ushort node) =>
        Vector.Common.Entries.Where(entry => entry.Key.Node == node).Select(entry => entry.Value).DefaultIfEmpty().Max();

    /// <summary>Whether it says all that an earlier delete of the same does.</summary>
    public bool Includes(PendingClear earlier) =>
        earlier.Partition == Partition && earlier.Stamp <= Stamp && earlier.Name.AsSpan().SequenceEqual(Name) &&
        Vector.Includes(earlier.Vector) && (Range is null || Range.ToElement().AsSpan().SequenceEqual(earlier.Range?.ToElement()));

    /// <summary>Whether it only says what is known without it.</summary>
    /// <param name="isApplied">Whether a dot is applied in a partition, or in all.</param>
    /// <param name="stable">Everything up to here is applied everywhere.</param>
    /// <param name="isActive">Whether an origin writes among the active replicas of a partition, or of all.</param>
    public bool SaysNothing(Func<ushort, Dot, bool> isApplied, Stamp stable, Func<ushort, Origin, bool> isActive) =>
        (!IsOfEverything || Stamp <= stable) && Vector.All.All(of => of.Vector.Entries.All(
            entry => isApplied(IsOfEverything ? of.Partition : Partition, new Dot(entry.Value, entry.Key)) &&
                (!IsOfEverything || isActive(of.Partition, entry.Key))));
}
