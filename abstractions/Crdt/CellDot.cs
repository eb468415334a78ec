namespace Marekvs.Abstractions.Crdt;

/// <summary>One origin's newest dot on an element.</summary>
/// <param name="Origin">The writer.</param>
/// <param name="Stamp">Its stamp.</param>
/// <param name="State">Live, with or without a mark, a removal, or a part of what is to come.</param>
/// <param name="Payload">The value of a live dot, or what was added to one; else empty.</param>
public readonly record struct CellDot(Origin Origin, Stamp Stamp, DotState State, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The value of a live dot, or what was added to a sketch; else empty.</summary>
    public ReadOnlyMemory<byte> Payload { get => Patched?.Bytes ?? field; init; } = Payload;

    /// <summary>The value of a live dot into which patches were joined, or null.</summary>
    public PatchedValue? Patched { get; init; }

    /// <summary>What is <see cref="DotState.Added"/> to a value that is no sketch, or null.</summary>
    public Patch? Patch { get; init; }

    /// <summary>When the element was inserted, if its kind keeps insertion order; zero stands for <see cref="Stamp"/>. Like the
    /// payload it is chosen once, by the writer.</summary>
    public Stamp Inserted { get; init; }

    /// <summary>Whether the dot is patched, or a patch.</summary>
    public bool HasPatches => Patched is not null || Patch is not null;

    /// <summary>Whether the dot is a value.</summary>
    public bool IsLive => HasPayload && State != DotState.Added;

    /// <summary>Whether the dot is no removal.</summary>
    public bool HasPayload => State is not (DotState.Dead or DotState.Final);

    /// <summary>The identity of the write.</summary>
    public Dot Dot => new(Stamp, Origin);
}
