namespace Marekvs.Simulation.Tests.Merges;

/// <summary>What separates the two sides of an <see cref="ExpiryStory"/>.</summary>
public enum Outage
{
    /// <summary>A network partition of eight minutes.</summary>
    Minutes,

    /// <summary>A network partition of five days.</summary>
    Days,

    /// <summary>The same, and every node crashes and restarts after each phase.</summary>
    DaysWithRestarts,

    /// <summary>The same without restarts, on nodes that unload all data and page every collection.</summary>
    DaysOnDisk,
}
