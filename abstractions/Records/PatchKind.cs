namespace Marekvs.Abstractions.Records;

/// <summary>What a change of a part of a value means, and so how it meets what other nodes change at the same time.
/// </summary>
public enum PatchKind
{
    /// <summary>The value makes sense only as a whole. Only the node that wrote it patches it so, and two texts are
    /// never mixed.</summary>
    Text,

    /// <summary>Parts of the value stand for themselves: of each block of 128 bytes the later write stays.</summary>
    Fields,

    /// <summary>Bits are set and none is cleared: those of all nodes stay, unless one overwrites their block.</summary>
    Bits,
}
