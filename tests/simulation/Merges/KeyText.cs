using System.Globalization;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Merges;

/// <summary>
/// Translates between keys and the short notation of the merge tests. In commands, <c>k</c> is the key and <c>@100</c>
/// is the Unix time 100 s after the simulation starts. A key reads as <c>hash a=1 b=2@100 @500</c>: its type, its
/// content with the expiry times of fields, and its own expiry time.
/// </summary>
internal static class KeyText
{
    public const string Absent = "none";

    private const long StartSeconds = SimulatedCluster.StartMilliseconds / 1000;

    /// <summary>Names a key. Few partitions hold them all, so that one round of repair covers them.</summary>
    public static string Name(int number) => $"{{{number % 16}}}{number}";

    public static string[] Words(string command, string key) =>
    [
        .. CommandLine.Split(command).Select(word => word switch
        {
            "k" => key,
            ['@', .. string seconds] => $"{StartSeconds + long.Parse(seconds, CultureInfo.InvariantCulture)}",
            _ => word,
        }),
    ];

    /// <summary>What is left of a described key at a time, in seconds since the start.</summary>
    public static string At(long seconds, string description)
    {
        bool hasEnded(string word) =>
            word.Split('@') is [_, string time] && long.Parse(time, CultureInfo.InvariantCulture) <= seconds;

        string[] words = description.Split(' ');
        string[] left = [.. words.Where(word => !hasEnded(word))];
        bool isGone = (words[^1] is ['@', ..] && hasEnded(words[^1])) || left is ["hash"] or ["hash", ['@', ..]];
        return isGone ? Absent : string.Join(' ', left);
    }

    public static string Describe(SimulatedNode node, string key) => Describe(node.Run, key);

    public static string Describe(Func<string[], string> run, string key)
    {
        ReplyText read(string command, params string[] rest) => ReplyText.Read(run([command, key, .. rest]));
        string field(string[] pair) =>
            $"{pair[0]}={pair[1]}{Time(read("HEXPIRETIME", "FIELDS", "1", pair[0]).Parts[0], "@")}";

        string type = read("TYPE").Text!;
        IEnumerable<string> content = type switch
        {
            Absent => [],
            "string" when read("GET").Text is ['H', 'Y', 'L', 'L', ..] => [$"count{read("PFCOUNT").Text}"],
            "string" => [Escape(read("GET"))],
            "hash" => read("HGETALL").Texts.Chunk(2).Select(field).Order(StringComparer.Ordinal),
            "set" => read("SMEMBERS").Texts.Order(StringComparer.Ordinal),
            "zset" => read("ZRANGE", "0", "-1", "WITHSCORES").Texts.Chunk(2).Select(pair => $"{pair[0]}={pair[1]}"),
            "list" => read("LRANGE", "0", "-1").Texts,
            "stream" => read("XRANGE", "-", "+").Parts.Select(entry => entry.Parts[1].Texts[1]),
            "ReJSON-RL" => [read("JSON.GET").Text!],
            "TSDB-TYPE" => read("TS.RANGE", "-", "+").Parts.Select(sample => string.Join('=', sample.Texts)[1..]),
            _ => throw new NotSupportedException(type),
        };
        return string.Join(' ', content.Prepend(type)) + Time(read("EXPIRETIME"), " @");
    }

    private static string Time(ReplyText time, string prefix) =>
        time.Number < 0 ? "" : $"{prefix}{time.Number - StartSeconds}";

    private static string Escape(ReplyText value) =>
        string.Concat(value.Text!.Select(c => c is > ' ' and <= '~' ? $"{c}" : $"\\x{(int)c:x2}"));
}
