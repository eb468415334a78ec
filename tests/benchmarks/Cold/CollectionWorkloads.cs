namespace Marekvs.Benchmarks.Cold;

/// <summary>Thousands of collections that grow side by side to some hundred elements each, and commands on a few of those elements.</summary>
internal static class CollectionWorkloads
{
    public const int Keys = 5_000;

    private const string Random = "__rand_int__";

    private static readonly string Value = "x" + string.Concat(Enumerable.Repeat(Random, 16));

    /// <summary>The number of requests is for one percent of the full size.</summary>
    public static (string Name, int Requests, string Command)[] All { get; } =
    [
        ("RPUSH, fill", 15_000, $"RPUSH l:{Random} {Value}"),
        ("HSET, fill", 10_000, $"HSET h:{Random} f{Random} {Value}"),
        ("ZADD, fill", 15_000, $"ZADD z:{Random} {Random} m{Random}{Random}"),
        ("XADD, fill", 10_000, $"XADD x:{Random} * f {Value}"),
        ("LLEN", 1_000, $"LLEN l:{Random}"),
        ("LRANGE of 10", 1_000, $"LRANGE l:{Random} 0 9"),
        ("RPOP", 1_000, $"RPOP l:{Random}"),
        ("HGET", 1_000, $"HGET h:{Random} f{Random}"),
        ("HGETALL", 200, $"HGETALL h:{Random}"),
        ("ZRANGE of 10", 1_000, $"ZRANGE z:{Random} 0 9"),
        ("XREVRANGE of 5", 1_000, $"XREVRANGE x:{Random} + - COUNT 5"),
    ];
}
