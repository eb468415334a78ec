namespace Marekvs.Benchmarks.Sustained;

/// <summary>One redis-benchmark run of the sustained benchmark.</summary>
/// <param name="Name">The label in the table.</param>
/// <param name="Requests">The number of requests.</param>
/// <param name="Range">The number of distinct values of <c>__rand_int__</c>.</param>
/// <param name="Command">The command, with spaces between its arguments.</param>
internal sealed record SustainedWorkload(string Name, int Requests, int Range, string Command)
{
    private const int Keys = 1_000_000;
    private const int Queues = 100;
    private const int Collections = 60_000;
    private const int CollectionRequests = 5 * Collections;

    private static readonly string Value = new('v', 100);

    /// <summary>The workloads in the order in which they must run.</summary>
    public static IReadOnlyList<SustainedWorkload> OfKeys { get; } =
    [
        new("SET, from empty", 2_000_000, Keys, $"SET k:__rand_int__ {Value}"),
        new("SET, overwrite", 1_500_000, Keys, $"SET k:__rand_int__ {Value}") { UsesPreviousData = true },
        new("GET", 2_000_000, Keys, "GET k:__rand_int__") { UsesPreviousData = true },
        new("GET, no pipeline", 200_000, Keys, "GET k:__rand_int__") { UsesPreviousData = true, Pipeline = 1 },
        new("SET EX 2, new keys", 1_000_000, 100 * Keys, $"SET t:__rand_int__ {Value} EX 2") { Ttl = TimeSpan.FromSeconds(2) },
        new("INCR", 1_500_000, Keys, "INCR c:__rand_int__"),
        new("HSET of 3 fields", 1_000_000, Keys, "HSET h:__rand_int__ a __rand_int__ b 2 c three"),
        new("HGETALL", 1_000_000, Keys, "HGETALL h:__rand_int__") { UsesPreviousData = true },
        new("ZADD, one large set", 700_000, Keys, "ZADD z __rand_int__ m:__rand_int__"),
        new("RPUSH", 1_000_000, Queues, $"RPUSH q:__rand_int__ {Value}"),
        new("LPOP", 900_000, Queues, "LPOP q:__rand_int__") { UsesPreviousData = true },
    ];

    /// <summary>Bursts of 50,000 requests.</summary>
    public static IReadOnlyList<SustainedWorkload> WithPauses { get; } =
    [
        new("SET, from empty", 1_000_000, Keys, $"SET k:__rand_int__ {Value}") { Bursts = 20 },
        new("SET, mostly overwrites", 1_000_000, Keys, $"SET k:__rand_int__ {Value}") { Bursts = 20, UsesPreviousData = true },
    ];

    public static SustainedWorkload Replicated { get; } = new("SET, from empty", 1_000_000, Keys, $"SET k:__rand_int__ {Value}") { WarmUpPercent = 100 };

    /// <summary>Single writes to many collections of about 90 short elements. A fill adds 60 to a random key.</summary>
    public static IReadOnlyList<SustainedWorkload> OfCollections { get; } =
    [
        Fill("ZADD", "z", "__rand_int__ m:__rand_int__"),
        new("ZADD", CollectionRequests, Collections, "ZADD z:__rand_int__ __rand_int__ m:__rand_int__") { UsesPreviousData = true },
        new("ZRANGE of 10", CollectionRequests, Collections, "ZRANGE z:__rand_int__ 0 9") { UsesPreviousData = true },
        Fill("HSET", "h", "f:__rand_int__ __rand_int__"),
        new("HSET", CollectionRequests, Collections, "HSET h:__rand_int__ f:__rand_int__ __rand_int__") { UsesPreviousData = true },
        Fill("RPUSH", "l", "__rand_int__"),
        new("RPUSH", CollectionRequests, Collections, "RPUSH l:__rand_int__ __rand_int__") { UsesPreviousData = true },
        new("LPOP", CollectionRequests, Collections, "LPOP l:__rand_int__") { UsesPreviousData = true },
    ];

    /// <summary>Whether it runs on the previous workload's data instead of an empty database.</summary>
    public bool UsesPreviousData { get; private init; }

    /// <summary>How much of it runs before the measurement. Several nodes on one machine take longer to compile their code.</summary>
    public int WarmUpPercent { get; private init; } = 10;

    public int Pipeline { get; private init; } = 16;

    /// <summary>The number of equal parts in which the requests are sent, with pauses between them.</summary>
    public int Bursts { get; init; } = 1;

    /// <summary>The time to wait after the run, so that expiry counts toward its CPU time.</summary>
    public TimeSpan Ttl { get; private init; }

    public SustainedWorkload Scale(int percent) => this with { Requests = Requests / 100 * percent, Range = Range / 100 * percent };

    private static SustainedWorkload Fill(string command, string prefix, string element) =>
        new($"{command} of 60", Collections * 3 / 2, Collections, $"{command} {prefix}:__rand_int__ {string.Join(' ', Enumerable.Repeat(element, 60))}");
}
