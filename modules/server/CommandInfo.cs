using System.Globalization;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>The sections of INFO about each command.</summary>
internal sealed class CommandInfo(ICommandStatistics commands, bool hasLongReplies)
{
    public void WriteCommands(InfoText text)
    {
        foreach (CommandCounters entry in commands.ReadCommands())
        {
            if (entry.Calls + entry.Rejected > 0)
            {
                double microseconds = 1e6 * entry.Seconds;
                double each = microseconds / Math.Max(1, entry.Calls);
                text.Add(
                    $"cmdstat_{entry.Name}",
                    string.Create(CultureInfo.InvariantCulture,
                        $"calls={entry.Calls},usec={microseconds:F0},usec_per_call={each:F2},") +
                    $"rejected_calls={entry.Rejected},failed_calls={entry.Failed}{Describe(entry.Slow)}");
            }
        }
    }

    private string Describe(SlowCalls slow) => slow.Count == 0 || !hasLongReplies ? "" : string.Create(
        CultureInfo.InvariantCulture,
        $",slowlog_count={slow.Count},slowlog_time_ms_sum={slow.Microseconds / 1e3:F2}" +
        $",slowlog_time_ms_max={slow.MicrosecondsMax / 1e3:F2}");

    public void WriteErrors(InfoText text)
    {
        foreach ((string code, long count) in commands.ReadErrors())
        {
            text.Add($"errorstat_{code}", $"count={count}");
        }
    }

    public void WriteLatencies(InfoText text)
    {
        IReadOnlyList<double> percentiles = commands.Percentiles;
        foreach (CommandCounters entry in commands.ReadCommands())
        {
            ILatencyProfile profile = commands.ReadLatency(entry.Name);
            if (profile.Calls > 0)
            {
                text.Add(
                    $"latency_percentiles_usec_{entry.Name}",
                    string.Join(',', percentiles.Select(percentile => string.Create(
                        CultureInfo.InvariantCulture,
                        $"p{percentile}={profile.Microseconds(percentile):F3}"))));
            }
        }
    }
}
