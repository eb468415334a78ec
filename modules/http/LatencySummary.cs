using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Http;

/// <summary>
/// How long commands take, as a summary in Prometheus's text format. The node has counted the calls by how long they
/// took; the library makes summaries of single observations only.
/// </summary>
internal static class LatencySummary
{
    private const string Name = "marekvs_command_latency_seconds";

    /// <summary>Writes the summary of every command that was called.</summary>
    /// <param name="commands">The statistics.</param>
    public static string Write(ICommandStatistics commands)
    {
        var text = new StringBuilder();
        text.Append(
            $"# HELP {Name} Command latency quantiles since startup or CONFIG RESETSTAT.\n" +
            $"# TYPE {Name} summary\n");
        foreach (CommandCounters entry in commands.ReadCommands())
        {
            ILatencyProfile profile = commands.ReadLatency(entry.Name);
            if (profile.Calls > 0)
            {
                Append(text, $"command=\"{entry.Name}\"", profile, commands.Percentiles);
            }
        }

        return text.ToString();
    }

    private static void Append(
        StringBuilder text, string label, ILatencyProfile profile, IEnumerable<double> percentiles)
    {
        foreach (double percentile in percentiles.Distinct())
        {
            string quantile = Math.Round(percentile / 100, 6).ToString(CultureInfo.InvariantCulture);
            text.Append(
                CultureInfo.InvariantCulture,
                $"{Name}{{{label},quantile=\"{quantile}\"}} {profile.Microseconds(percentile) / 1e6:0.#########}\n");
        }

        double seconds = profile.TotalMicroseconds / 1e6;
        text.Append(CultureInfo.InvariantCulture, $"{Name}_sum{{{label}}} {seconds:0.#########}\n");
        text.Append(CultureInfo.InvariantCulture, $"{Name}_count{{{label}}} {profile.Calls}\n");
    }
}
