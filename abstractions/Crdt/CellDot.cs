namespace Marekvs.Abstractions.Crdt;

/// <summary>One origin's newest dot on an element.</summary>
/// <param name="Origin">The writer.</param>
/// <param name="Stamp">Its stamp.</param>
/// <param name="State">Live, with or without a mark, a removal, or a part of what is to come.</param>
/// <param name="Payload">The value of a live dot, or what was added to one; else empty.</param>
public readonly record struct CellDot(Origin Origin, Stamp Stamp, DotState State, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The value of a live dot, or what was added to a sketch; else empty. A paged one is read from the store each time.</summary>
    public ReadOnlyMemory<byte> Payload { get => Paged is null ? Patched?.Bytes ?? field : Load().Payload; init; } = Payload;

    /// <summary>The length of <see cref="Payload"/>, which is not loaded for that.</summary>
    public int Length => Paged?.Length ?? Payload.Length;

    /// <summary>The value of a live dot that is not in memory as a whole, or null.</summary>
    public PagedValue? Paged { get; init; }

    /// <summary>A hash of the blocks that patches have touched in a value; null if it was never patched.</summary>
    public ulong? PatchDigest => Patched?.Digest ?? Paged?.Digest;

    /// <summary>The value of a live dot into which patches were joined, or null.</summary>
    public PatchedValue? Patched { get; init; }

    /// <summary>What is <see cref="DotState.Added"/> to a value that is no sketch, or null.</summary>
    public Patch? Patch { get; init; }

    /// <summary>When the element was inserted, if its kind keeps insertion order; zero stands for <see cref="Stamp"/>. Like the
    /// payload it is chosen once, by the writer.</summary>
    /// <remarks>In a final removal it is the earliest write that a node must know to write the element, or zero.
    /// </remarks>
    public Stamp Inserted { get; init; }

    /// <summary>The write that an update continues (<see cref="CellRoots"/>); default for any other write. On a
    /// tombstone, it says that an update has replaced the dot, and that this root is not removed.</summary>
    public Dot Root { get; init; }

    /// <summary>Whether the dot is a value with a <see cref="Root"/>.</summary>
    public bool IsUpdate => HasRoot && IsLive;

    internal bool HasRoot => Root.Stamp != Stamp.Zero;

    /// <summary>Whether the dot is patched, or a patch.</summary>
    public bool HasPatches => Patched is not null || Patch is not null || Paged?.Digest is not null;

    /// <summary>Whether the dot is a value.</summary>
    public bool IsLive => HasPayload && State != DotState.Added;

    /// <summary>Whether the dot is no removal.</summary>
    public bool HasPayload => State is not (DotState.Dead or DotState.Final);

    /// <summary>The identity of the write.</summary>
    public Dot Dot => new(Stamp, Origin);

    /// <summary>The same dot with its value in one piece, read from the store if it is paged.</summary>
    public CellDot Load() => Paged?.Load(this) ?? this;
}
