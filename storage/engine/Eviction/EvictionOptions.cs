namespace Marekvs.Storage.Engine;

/// <summary>How much data there may be, in memory and on disk together, and what happens then.</summary>
public sealed record EvictionOptions
{
    /// <summary>What goes first.</summary>
    public EvictionPolicy Policy { get; init; } = EvictionPolicy.None;

    /// <summary>The bound; 0 for none.</summary>
    public long BytesMax { get; init; }

    /// <summary>Keys that are compared for each that goes.</summary>
    public int Samples { get; init; } = 5;

    /// <summary>The higher, the more uses it takes to raise the frequency of a key.</summary>
    public int LogFactor { get; init; } = 10;

    /// <summary>Minutes after which a frequency falls by one; 0 for never.</summary>
    public int DecayMinutes { get; init; } = 1;
}
