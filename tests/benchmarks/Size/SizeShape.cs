namespace Marekvs.Benchmarks.Size;

/// <summary>A small thing of which real data has millions.</summary>
/// <param name="Name">What options call it.</param>
/// <param name="Write">The command that makes the one with a number.</param>
/// <param name="Count">The command that counts them.</param>
internal sealed record SizeShape(string Name, Func<int, string[]> Write, params string[] Count)
{
    private static readonly string Hundred = new('x', 100);

    public static IReadOnlyList<SizeShape> All { get; } =
    [
        new(
            "hashes",
            i => ["HSET", $"user:{i}", "name", $"name{i}", "email", $"mail{i}@example.org", "age", $"{i % 90}", "city", "Berlin",
                "score", $"{i}"],
            "DBSIZE"),
        new("sets", i => ["SADD", $"tags:{i}", "a", "b", "c"], "DBSIZE"),
        new("zsets", i => ["ZADD", $"z:{i}", "1", "a", "2", "b", "3", "c"], "DBSIZE"),
        new("lists", i => ["RPUSH", $"l:{i}", "a", "b", "c"], "DBSIZE"),
        new("strings", i => ["SET", $"s:{i}", Hundred], "DBSIZE"),
        new("counters", i => ["INCR", $"c:{i}"], "DBSIZE"),
        new("members", i => ["ZADD", "board", $"{i * 7919L % 1_000_003}", $"member:{i}"], "ZCARD", "board"),
        new("fields", i => ["HSET", "hash", $"field:{i}", $"value:{i}"], "HLEN", "hash"),
        new("elements", i => ["RPUSH", "list", $"element:{i}"], "LLEN", "list"),
        new("entries", i => ["XADD", "stream", "*", "a", $"{i}", "b", "some text"], "XLEN", "stream") { ReplyLines = 2 },
        OfIds("hashes100", "HSET", static id => [id, "1"]),
        OfIds("sets100", "SADD", static id => [id]),
        OfIds("zsets100", "ZADD", static id => [id[^2..], id]),
        OfIds("lists100", "RPUSH", static id => [id]),
    ];

    /// <summary>Lines of the answer to <see cref="Write"/>.</summary>
    public int ReplyLines { get; init; } = 1;

    /// <summary>Divides <c>--count</c>, for items that are large.</summary>
    public int CountDivisor { get; init; } = 1;

    /// <summary>Collections of 100 scattered seven-digit IDs.</summary>
    private static SizeShape OfIds(string name, string command, Func<string, string[]> element)
    {
        string[] write(int key) =>
            [command, $"ids:{key}", .. Enumerable.Range(100 * key, 100).SelectMany(i => element($"{1_000_000 + (i * 5_562_307L % 9_000_000)}"))];
        return new(name, write, "DBSIZE") { CountDivisor = 10 };
    }
}
