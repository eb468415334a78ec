namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// An expiry entry: one origin's statement that a key or field lives from <see cref="Since"/> until a deadline.
/// <c>SET</c>, <c>EXPIRE</c> and <c>PERSIST</c> set one. Other writes <i>carry</i> the one that they saw, so that what
/// survives a concurrent delete keeps its TTL. A cell has the newest entry of each kind per origin.
/// </summary>
/// <param name="Origin">The writer.</param>
/// <param name="Stamp">Its stamp.</param>
/// <param name="Deadline">Unix milliseconds; <see cref="Cell.NoDeadline"/> for none; <see cref="Cell.DeadDeadline"/>
/// if the origin's entries up to this stamp were replaced or deleted.</param>
public readonly record struct CellDeadline(Origin Origin, Stamp Stamp, long Deadline)
{
    /// <summary>Whether the write only repeats the TTL that it saw. A set entry that covers the write overrides it.
    /// </summary>
    public bool IsCarried { get; init; }

    /// <summary>When the life began; by default, with this write.</summary>
    public Stamp Since { get => field == Stamp.Zero ? Stamp : field; init; }

    /// <summary>If it comes with a value that has kept the TTL of its predecessor, when that TTL was set; otherwise zero.
    /// An entry that was set later, and covers the write, overrides it.</summary>
    public Stamp KeptFrom { get; init; }

    /// <summary>Whether the entry was not replaced.</summary>
    public bool IsLive => Deadline != Cell.DeadDeadline;

    /// <summary>The last stamp of the life. Stamps can be ahead of the clock, so it includes the entry's own.</summary>
    public Stamp End => Stamp.Max(Reach, Stamp);

    /// <summary>Whether it only says that a life without a TTL has begun.</summary>
    internal bool IsMarker => IsCarried && Deadline == Cell.NoDeadline;

    /// <summary>A life that begins after this stamp began after the deadline, and is another one.</summary>
    internal Stamp Reach => Stamp.Max(Since, Deadline == Cell.NoDeadline
        ? Stamp.Latest
        : new Stamp(Math.Max(1, Stamp.FromUnixMilliseconds(Deadline).Value) - 1));

    /// <summary>Joins two entries of one origin and kind.</summary>
    internal static CellDeadline Join(in CellDeadline left, in CellDeadline right) => left.Stamp != right.Stamp
        ? (left.Stamp > right.Stamp ? left : right)
        : !left.IsLive ? left
        : !right.IsLive ? right
        : (left.Deadline <= right.Deadline ? left : right) with { Since = Stamp.Min(left.Since, right.Since) };

    /// <summary>Where its life ends if another entry begins the next one; otherwise zero.</summary>
    internal Stamp EndBefore(in CellDeadline next) =>
        IsLive && next.IsLive && next.Since > Reach ? Stamp.Min(End, new Stamp(next.Since.Value - 1)) : Stamp.Zero;
}
