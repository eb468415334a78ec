using System.Globalization;

namespace Marekvs.Testing;

/// <summary>All that a database holds, as text that is the same for a node and for a Redis with the same data.</summary>
/// <param name="run">Gives the reply to a command; no value has line ends, but for strings.</param>
public sealed class DataListing(Func<string[], string> run)
{
    /// <summary>Keys with deadlines up to here count as absent, for a Redis whose clock is not the node's.</summary>
    public long Now { get; init; }

    /// <summary>The first key in which another differs, with what both hold; null when there is none.</summary>
    /// <param name="other">The other.</param>
    public string? FindDifference(DataListing other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Words("KEYS", "*").Union(other.Words("KEYS", "*"))
            .Select(key => (Key: key, Here: Describe(key), There: other.Describe(key)))
            .Where(pair => pair.Here != pair.There)
            .Select(pair => $"{pair.Key}\n{Excerpt(pair.Here, pair.There)}\n{Excerpt(pair.There, pair.Here)}")
            .FirstOrDefault();
    }

    private static string Excerpt(string text, string other) =>
        string.Concat(text.Skip(text.AsSpan().CommonPrefixLength(other) - 100).Take(250));

    private string Describe(string key)
    {
        long deadline = long.Parse(Words("PEXPIRETIME", key)[0], CultureInfo.InvariantCulture);
        string type = Words("TYPE", key)[0];
        IEnumerable<string> content = type switch
        {
            "string" => [run(["GET", key])],
            "list" => Words("LRANGE", key, "0", "-1"),
            "set" => Words("SMEMBERS", key).Order(StringComparer.Ordinal),
            "zset" => Words("ZRANGE", key, "0", "-1", "WITHSCORES"),
            "hash" => DescribeHash(key),
            "stream" => DescribeStream(key),
            "array" => [.. Words("ARSCAN", key, "0", "100000"), .. Words("ARNEXT", key)],
            _ => [],
        };
        return type == "none" || (deadline >= 0 && deadline <= Now) ? "none" : $"{type} until {deadline}: {string.Join(' ', content)}";
    }

    private IEnumerable<string> DescribeHash(string key)
    {
        string[][] fields = [.. Words("HGETALL", key).Chunk(2).OrderBy(pair => pair[0], StringComparer.Ordinal)];
        string[] deadlines = Words(["HPEXPIRETIME", key, "FIELDS", $"{fields.Length}", .. fields.Select(pair => pair[0])]);
        return fields.Select((pair, i) => $"{pair[0]}={pair[1]}@{deadlines.ElementAtOrDefault(i) ?? "-1"}");
    }

    /// <summary>Of two entries that nodes have given one id, Redis holds the first.</summary>
    private IEnumerable<string> DescribeStream(string key)
    {
        string[] groups = Words("XINFO", "GROUPS", key);
        return
        [
            .. Entries(Words("XRANGE", key, "-", "+")).DistinctBy(entry => entry[0]).SelectMany(entry => entry),
            "last", .. ValuesOf(Words("XINFO", "STREAM", key), "last-generated-id"),
            "read", .. ValuesOf(groups, "last-delivered-id"),
            .. ValuesOf(groups, "name").SelectMany(group => Words("XPENDING", key, group, "-", "+", "100000").Chunk(4)
                .DistinctBy(pending => pending[0]).Select(pending => $"{pending[0]}:{pending[1]}:{pending[3]}").Prepend(group)),
        ];
    }

    private static IEnumerable<string[]> Entries(string[] words)
    {
        int[] ids = [.. Enumerable.Range(0, words.Length).Where(i => words[i].Contains('-', StringComparison.Ordinal)), words.Length];
        return ids.Zip(ids.Skip(1), (from, to) => words[from..to]);
    }

    private static IEnumerable<string> ValuesOf(string[] words, string name) => words.Skip(1).Where((_, i) => words[i] == name);

    /// <summary>The texts and numbers of a reply, however nested; none of an error.</summary>
    private string[] Words(params string[] command)
    {
        string[] lines = run(command).Split("\r\n");
        List<string> words = [];
        for (int i = 0; i < lines.Length; i++)
        {
            if (lines[i] is ['$', not '-', ..] or ['+' or ':', ..])
            {
                words.Add(lines[i][0] == '$' ? lines[++i] : lines[i][1..]);
            }
        }

        return [.. words];
    }
}
