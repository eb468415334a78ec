namespace Marekvs.Modules.TimeSeries.Samples;

/// <summary>What a write does to an existing sample. The numbers are stored, and are those of Redis's RDB format.</summary>
internal enum DuplicatePolicy : byte
{
    Block = 1,
    Last = 2,
    First = 3,
    Min = 4,
    Max = 5,
    Sum = 6,

    /// <summary>Used by compaction rules. Unlike <see cref="Last"/>, it also writes NaN over a number.</summary>
    Replace = 7,

    /// <summary>Used by increments in a cluster. It is <see cref="Last"/> with the value of the series'
    /// counter.</summary>
    Count = 8,
}

internal static class DuplicatePolicies
{
    /// <summary>The names that clients use, from <see cref="DuplicatePolicy.Block"/> on.</summary>
    public static readonly string[] Names = ["block", "last", "first", "min", "max", "sum"];

    public static string Name(this DuplicatePolicy policy) => Names[policy - DuplicatePolicy.Block];

    /// <summary>Whether a client gets an error. A concurrent write cannot be refused any more, and is left to <see cref="Apply"/>.</summary>
    public static bool Refuses(this DuplicatePolicy policy, double old, double value) => policy == DuplicatePolicy.Block ||
        (policy is DuplicatePolicy.Min or DuplicatePolicy.Max or DuplicatePolicy.Sum && double.IsNaN(old) != double.IsNaN(value));

    public static double Apply(this DuplicatePolicy policy, double? existing, double value) => existing is not { } old ? value : policy switch
    {
        DuplicatePolicy.Replace => value,
        _ when policy == DuplicatePolicy.Block || double.IsNaN(value) => old,
        _ when double.IsNaN(old) => value,
        DuplicatePolicy.First => old,
        DuplicatePolicy.Min => Math.Min(old, value),
        DuplicatePolicy.Max => Math.Max(old, value),
        DuplicatePolicy.Sum => old + value,
        _ => value,
    };
}
