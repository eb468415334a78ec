namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// A string with its stable edits applied. It stands for all the values and edits of its record up to a timestamp.
/// Those values keep their dots, without payloads.
/// </summary>
/// <remarks>Whoever can still remove one of its writes has seen them all. So it is removed as a whole, with its first
/// write.</remarks>
/// <param name="First">The base value, or the first edit if there was none.</param>
/// <param name="Through">Its newest timestamp.</param>
/// <param name="Writes">The newest write of each origin.</param>
/// <param name="Hash">What its writes contribute to the digest.</param>
/// <param name="Value">The bytes, under the dot of <see cref="Name"/>.</param>
internal sealed record EditFold(Dot First, Stamp Through, VersionVector Writes, ulong Hash, CellDot Value)
{
    /// <summary>A live dot that names the bytes of a fold, for pages and repair. It has no origin, so no vector covers
    /// it.</summary>
    public static CellDot Name(Stamp through, ulong hash) =>
        new(default, new Stamp(((hash ^ through.Value) & (ulong.MaxValue >> 24)) | 1), DotState.Live, default);

    /// <summary>The fold that a join keeps.</summary>
    public static EditFold? Later(EditFold? left, EditFold? right) =>
        left is null || (right is not null && (right.Through, right.Hash).CompareTo((left.Through, left.Hash)) > 0)
            ? right
            : left;

    public bool IsRemovedBy(in CellDot dot) => (dot.IsLive && dot.Stamp > Through) ||
        (dot.Origin == First.Origin && dot.Stamp >= First.Stamp && !(dot.HasPayload && dot.Stamp == First.Stamp));
}
