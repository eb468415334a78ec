namespace Marekvs.Abstractions.Services;

/// <summary>The node's counters and gauges.</summary>
public interface INodeStatistics
{
    /// <summary>The rate of commands over the last few seconds.</summary>
    double CommandsPerSecond { get; }

    /// <summary>The highest heap usage that was sampled, in bytes.</summary>
    long MemoryPeak { get; }

    /// <summary>When that was sampled.</summary>
    DateTimeOffset MemoryPeakAt { get; }

    /// <summary>The memory that all clients use, and the part of it that is unsent output.</summary>
    (long Bytes, long OutputBytes) ReadClientMemory();

    /// <summary>All statistics, always the same ones in the same order.</summary>
    IReadOnlyList<NodeStatistic> ReadAll();

    /// <summary>One statistic, by its <see cref="NodeStatistic.Name"/>, as a whole number.</summary>
    long Read(string name);

    /// <summary>The fields of <c>INFO cluster</c> that show how this node's users and parameters differ from those of its cluster.</summary>
    IReadOnlyList<(string Name, string Value)> ReadDrift();

    /// <summary>Resets the statistics of clients and commands. The keyspace's counters keep their values.</summary>
    void Reset();
}

/// <summary>One counter or gauge.</summary>
/// <param name="Name">The metric's name, without <c>marekvs_</c> and <c>_total</c>.</param>
/// <param name="Path">Its group and name in <c>/status</c>, separated by a dot.</param>
/// <param name="Meaning">One sentence.</param>
/// <param name="IsCounter">Whether it only grows, until <c>CONFIG RESETSTAT</c>.</param>
/// <param name="Value">The current value.</param>
public sealed record NodeStatistic(string Name, string Path, string Meaning, bool IsCounter, double Value)
{
    /// <summary>The section of <c>INFO</c> that shows it under its name, or null.</summary>
    public string? Section { get; init; }
}
