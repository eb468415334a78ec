namespace Marekvs.Modules.TimeSeries.Samples;

/// <summary>The numbers are stored, and are those of Redis's RDB format.</summary>
internal enum Aggregator : byte
{
    Min = 1,
    Max,
    Sum,
    Average,
    Count,
    First,
    Last,
    Range,
    PopulationDeviation,
    SampleDeviation,
    PopulationVariance,
    SampleVariance,
    TimeWeighted,
    CountNaN,
    CountAll,
}

internal static class Aggregators
{
    /// <summary>The names that clients use, from <see cref="Aggregator.Min"/> on.</summary>
    public static readonly string[] Names =
        ["min", "max", "sum", "avg", "count", "first", "last", "range", "std.p", "std.s", "var.p", "var.s", "twa", "countnan", "countall"];

    public static string Name(this Aggregator aggregator) => Names[aggregator - Aggregator.Min];
}
