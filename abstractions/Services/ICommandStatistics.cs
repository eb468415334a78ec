namespace Marekvs.Abstractions.Services;

/// <summary>Statistics of commands since the start or <c>CONFIG RESETSTAT</c>.</summary>
public interface ICommandStatistics
{
    /// <summary>The configured latency percentiles, from 0 to 100.</summary>
    IReadOnlyList<double> Percentiles { get; }

    /// <summary>The counters of every command, each followed by those of its subcommands.</summary>
    IEnumerable<CommandCounters> ReadCommands();

    /// <summary>The slow calls of all commands together.</summary>
    SlowCalls ReadSlowCalls();

    /// <summary>The number of error replies for each error code.</summary>
    IEnumerable<(string Code, long Count)> ReadErrors();

    /// <summary>The latency distribution of a command, or of all commands for null.</summary>
    ILatencyProfile ReadLatency(string? command);
}

/// <summary>The counters of one command.</summary>
/// <param name="Name">In lower case, such as <c>get</c> or <c>client|list</c>.</param>
/// <param name="Calls">Calls that ran.</param>
/// <param name="Seconds">Their total duration.</param>
/// <param name="Failed">Calls that returned an error.</param>
/// <param name="Rejected">Calls that were refused before they ran.</param>
public sealed record CommandCounters(string Name, long Calls, double Seconds, long Failed, long Rejected)
{
    /// <summary>The calls above the threshold of the slow log.</summary>
    public SlowCalls Slow { get; init; } = SlowCalls.None;
}

/// <summary>A snapshot of a latency histogram.</summary>
public interface ILatencyProfile
{
    /// <summary>The number of calls.</summary>
    long Calls { get; }

    /// <summary>Their approximate total duration.</summary>
    double TotalMicroseconds { get; }

    /// <summary>The duration at a percentile, from 0 to 100.</summary>
    double Microseconds(double percentile);

    /// <summary>The number of calls that ended within 1, 2, 4 and more microseconds, without the steps that add none.</summary>
    IReadOnlyList<(long Microseconds, long Calls)> Cumulative();

    /// <summary>The calls since an earlier snapshot of the same histogram.</summary>
    ILatencyProfile Since(ILatencyProfile earlier);
}
