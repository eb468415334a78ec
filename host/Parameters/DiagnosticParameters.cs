using System.Globalization;
using Marekvs.Host.Diagnostics;
using Marekvs.Host.Settings;
using static Marekvs.Host.Parameters.ConfigParameter;

namespace Marekvs.Host.Parameters;

/// <summary>The parameters of the slow log, the command log and the latency statistics.</summary>
internal static class DiagnosticParameters
{
    /// <summary>Creates them, and gives the thresholds the values of the settings.</summary>
    public static IEnumerable<ConfigParameter> Create(NodeSettings settings, CallTimes times, CallAccounts accounts) =>
        [.. Create(settings, times), .. Create(settings, accounts)];

    private static IEnumerable<ConfigParameter> Create(NodeSettings settings, CallTimes times)
    {
        times.SlowMicroseconds = settings.Get(SettingTable.SlowMicroseconds);
        times.LongMilliseconds = settings.Get(SettingTable.LongMilliseconds);
        times.CountsDurations = settings.Get(SettingTable.CountsDurations);
        times.Percentiles = settings.Get(SettingTable.Percentiles);
        return
        [
            Number("slowlog-log-slower-than",
                () => times.SlowMicroseconds, v => times.SlowMicroseconds = v, -1, long.MaxValue)
                with { Kept = SettingTable.SlowMicroseconds, Alias = "commandlog-execution-slower-than" },
            Stored("slowlog-max-len", settings, SettingTable.SlowLogLength)
                with { Alias = "commandlog-slow-execution-max-len" },
            Stored("slowlog-entry-max-argc", settings.Get(SettingTable.LoggedArguments), 2, int.MaxValue)
                with { Kept = SettingTable.LoggedArguments },
            Stored("slowlog-entry-max-string-len", settings, SettingTable.LoggedArgumentBytes, least: 1),
            Number("latency-monitor-threshold",
                () => times.LongMilliseconds, v => times.LongMilliseconds = v, 0, long.MaxValue)
                with { Kept = SettingTable.LongMilliseconds },
            YesNo("latency-tracking", () => times.CountsDurations, v => times.CountsDurations = v)
                with { Kept = SettingTable.CountsDurations },
            new("latency-tracking-info-percentiles",
                () => string.Join(' ', times.Percentiles.Select(LatencyProfile.NameOf)),
                (string value, out Action change) => SetPercentiles(times, value, out change))
            { Kept = SettingTable.Percentiles },
        ];
    }

    private static IEnumerable<ConfigParameter> Create(NodeSettings settings, CallAccounts accounts)
    {
        accounts.LargeRequestBytes = settings.Get(SettingTable.LargeRequestBytes);
        accounts.LargeReplyBytes = settings.Get(SettingTable.LargeReplyBytes);
        bool countsSlots = settings.Get(SettingTable.CountsSlotCosts);
        return
        [
            Number("commandlog-request-larger-than",
                () => accounts.LargeRequestBytes, v => accounts.LargeRequestBytes = v, -1, long.MaxValue)
                with { Kept = SettingTable.LargeRequestBytes },
            Stored("commandlog-large-request-max-len", settings, SettingTable.LargeRequestLogLength),
            Number("commandlog-reply-larger-than",
                () => accounts.LargeReplyBytes, v => accounts.LargeReplyBytes = v, -1, long.MaxValue)
                with { Kept = SettingTable.LargeReplyBytes },
            Stored("commandlog-large-reply-max-len", settings, SettingTable.LargeReplyLogLength),
            Choices("cluster-slot-stats-enabled", ["no", "yes", "cpu", "net"],
                () => countsSlots ? "yes" : "no", v => countsSlots = v != "no")
                with { Kept = SettingTable.CountsSlotCosts, Spelling = () => countsSlots ? "true" : "false" },
        ];
    }

    private static string? SetPercentiles(CallTimes times, string value, out Action change)
    {
        bool areRight = SettingTable.Percentiles.TryRead(value, out object? percentiles);
        bool areNumbers = value.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .All(word => double.TryParse(word, CultureInfo.InvariantCulture, out _));
        change = () => times.Percentiles = (IReadOnlyList<double>)percentiles!;
        return areRight ? null
            : areNumbers ? "latency-tracking-info-percentiles parameters should sit between [0.0,100.0]"
            : "Invalid latency-tracking-info-percentiles parameters";
    }
}
