using System.Globalization;
using Marekvs.Host.Diagnostics;
using Marekvs.Host.Settings;
using static Marekvs.Host.Parameters.ConfigParameter;

namespace Marekvs.Host.Parameters;

/// <summary>The parameters that say what is noted of calls.</summary>
internal static class DiagnosticParameters
{
    /// <summary>Gives them the values of the settings.</summary>
    public static void Begin(NodeSettings settings, LiveSettings live, CallTimes times, CallAccounts accounts)
    {
        times.SlowMicroseconds = settings.Get(SettingTable.SlowMicroseconds);
        live.SlowLogLength = settings.Get(SettingTable.SlowLogLength);
        times.LongMilliseconds = settings.Get(SettingTable.LongMilliseconds);
        times.CountsDurations = settings.Get(SettingTable.CountsDurations);
        times.Percentiles = settings.Get(SettingTable.Percentiles);
        live.LoggedArguments = settings.Get(SettingTable.LoggedArguments);
        live.LoggedArgumentBytes = settings.Get(SettingTable.LoggedArgumentBytes);
        accounts.LargeRequestBytes = settings.Get(SettingTable.LargeRequestBytes);
        live.LargeRequestLogLength = settings.Get(SettingTable.LargeRequestLogLength);
        accounts.LargeReplyBytes = settings.Get(SettingTable.LargeReplyBytes);
        live.LargeReplyLogLength = settings.Get(SettingTable.LargeReplyLogLength);
        accounts.Slots = settings.Get(SettingTable.CountsSlotCosts) ? new SlotCosts() : null;
    }

    public static IEnumerable<ConfigParameter> Of(LiveSettings live, CallTimes times) =>
    [
        Number("slowlog-log-slower-than",
            () => times.SlowMicroseconds, v => times.SlowMicroseconds = v, -1, long.MaxValue)
            with { Kept = SettingTable.SlowMicroseconds, Alias = "commandlog-execution-slower-than" },
        Length("slowlog-max-len", () => live.SlowLogLength, v => live.SlowLogLength = v)
            with { Kept = SettingTable.SlowLogLength, Alias = "commandlog-slow-execution-max-len" },
        Number("slowlog-entry-max-argc",
            () => live.LoggedArguments, v => live.LoggedArguments = (int)v, 2, int.MaxValue)
            with { Kept = SettingTable.LoggedArguments },
        Number("slowlog-entry-max-string-len",
            () => live.LoggedArgumentBytes, v => live.LoggedArgumentBytes = v, 1, long.MaxValue)
            with { Kept = SettingTable.LoggedArgumentBytes },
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

    public static IEnumerable<ConfigParameter> Of(LiveSettings live, CallAccounts accounts) =>
    [
        Number("commandlog-request-larger-than",
            () => accounts.LargeRequestBytes, v => accounts.LargeRequestBytes = v, -1, long.MaxValue)
            with { Kept = SettingTable.LargeRequestBytes },
        Length("commandlog-large-request-max-len", () => live.LargeRequestLogLength, v => live.LargeRequestLogLength = v)
            with { Kept = SettingTable.LargeRequestLogLength },
        Number("commandlog-reply-larger-than",
            () => accounts.LargeReplyBytes, v => accounts.LargeReplyBytes = v, -1, long.MaxValue)
            with { Kept = SettingTable.LargeReplyBytes },
        Length("commandlog-large-reply-max-len", () => live.LargeReplyLogLength, v => live.LargeReplyLogLength = v)
            with { Kept = SettingTable.LargeReplyLogLength },
        Choices("cluster-slot-stats-enabled", ["no", "yes", "cpu", "net"],
            () => accounts.Slots is null ? "no" : "yes",
            v => accounts.Slots = v == "no" ? null : accounts.Slots ?? new SlotCosts())
            with { Kept = SettingTable.CountsSlotCosts, Spelling = () => accounts.Slots is null ? "false" : "true" },
    ];

    private static ConfigParameter Length(string name, Func<long> get, Action<long> set) => Number(name, get, set, 0, long.MaxValue);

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
