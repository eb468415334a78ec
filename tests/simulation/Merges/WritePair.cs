namespace Marekvs.Simulation.Tests.Merges;

/// <summary>Two concurrent commands on one key, in the notation of <see cref="KeyText"/>.</summary>
/// <param name="Setup">The commands that create the key; none if it is absent.</param>
/// <param name="First">The command with the earlier timestamp.</param>
/// <param name="Second">The later one, on another node.</param>
internal sealed record WritePair(string[] Setup, string First, string Second)
{
    private const string Expires = "EXPIREAT k @300";

    /// <summary>Writes that apply to any type. A value that holds <c>#</c> differs between the two nodes.</summary>
    private static readonly string[] Generic =
    [
        "DEL k", "EXPIREAT k @200", "EXPIREAT k @5000", "PERSIST k",
        "SET k #0", "SET k #1 EXAT @40#", "SET k #2 NX EXAT @50#", "SET k #3 XX KEEPTTL",
    ];

    /// <summary>For each type, the command that creates a key of it, and its writes.</summary>
    private static readonly (string Creation, string[] Writes)[] Types =
    [
        ("SET k 55", ["INCRBY k #", "APPEND k #", "SETRANGE k # 7", "SETBIT k 1# 1", "GETDEL k"]),
        ("INCRBY k 55", ["INCRBY k #", "APPEND k #"]),
        ("HSET k f 5 g 6",
            ["HSET k f #0", "HSET k new# 1", "HINCRBY k f #", "HDEL k f", "HEXPIREAT k @25# FIELDS 1 f"]),
        ("SADD k a", ["SADD k new#", "SADD k a", "SREM k a"]),
        ("ZADD k 5 a 6 b", ["ZADD k #0 a", "ZADD k XX #1 a", "ZINCRBY k # a", "ZREM k a", "ZPOPMIN k"]),
        ("RPUSH k a b c", ["RPUSH k new#", "RPUSHX k more#", "LPOP k", "LSET k 0 set#", "LTRIM k 0 1"]),
        ("XADD k 1-1 f a", ["XADD k * f new#"]),
        ("PFADD k a b c", ["PFADD k new#"]),
        ("JSON.SET k $ '{\"a\":[0]}'", ["JSON.SET k $ '{\"a\":[]}' NX", "JSON.ARRAPPEND k $.a #"]),
        ("TS.ADD k 1 5", ["TS.INCRBY k # TIMESTAMP 2"]),
    ];

    /// <summary>Every ordered pair of writes on an absent key, and on a key of each type that both accept, with and
    /// without a TTL.</summary>
    public static WritePair[] All { get; } =
    [
        .. Pairs([], [.. Generic.Concat(Types.SelectMany(static type => type.Writes)).Distinct()]),
        .. Types.SelectMany(static type => Pairs([type.Creation], [.. Generic, .. type.Writes])),
        .. Types.SelectMany(static type => Pairs([type.Creation, Expires], [.. Generic, .. type.Writes])),
    ];

    public override string ToString() => $"[{string.Join("; ", Setup)}] {First} || {Second}";

    private static IEnumerable<WritePair> Pairs(string[] setup, string[] writes) =>
        from first in writes
        from second in writes
        select new WritePair(setup, first.Replace('#', '1'), second.Replace('#', '2'));
}
