namespace Marekvs.Benchmarks.Regions;

/// <summary>A kind of request whose latency is measured.</summary>
/// <param name="Name">Its row in the table.</param>
/// <param name="Timed">The commands for a new key, sent as one pipeline.</param>
/// <param name="Setup">A command that runs on that key first.</param>
internal sealed record CommandClass(string Name, Func<string, string[][]> Timed, Func<string, string[]>? Setup = null)
{
    private const string Limiter = "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('EXPIRE', KEYS[1], 600) end return n";
    private const string Transfer = "redis.call('DECR', KEYS[1]) return redis.call('INCR', KEYS[2])";

    public static IReadOnlyList<CommandClass> All { get; } =
    [
        new("GET, first use", key => [["GET", key]]),
        new("SET, first use", key => [["SET", key, "v"]]),
        new("INCR", key => [["INCR", key]]),
        new("SET NX", key => [["SET", key, "v", "NX"]]),
        new("LPOP", key => [["LPOP", key]], key => ["RPUSH", key, "job"]),
        new("MGET of 10", key => [["MGET", .. Keys(key, 10)]]),
        new("XREAD", key => [["XREAD", "STREAMS", key, "0"]], key => ["XADD", key, "*", "f", "v"]),
        new("Rate limiter script", key => [["EVAL", Limiter, "1", key]]),
        new("Script on two keys", key => [["EVAL", Transfer, "2", .. Keys(key, 2)]]),
        new("Pipeline of 100 INCR", key => [.. Keys(key, 100).Select(one => new[] { "INCR", one })]),
    ];

    private static IEnumerable<string> Keys(string prefix, int count) => Enumerable.Range(0, count).Select(i => $"{prefix}:{i}");
}
