using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Text;
using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>The keys of one round, what clients did to them, and how they are read in the end.</summary>
internal sealed class Round(int number, SoakLayout layout)
{
    public const string Group = "workers";

    private const int LongBytes = 5 * 1024 * 1024;

    public int Number => number;

    public SoakLayout Layout => layout;

    public ConcurrentQueue<Operation> History { get; } = new();

    public string Counter => Key("counter");

    public string Register => Key("register");

    public string Long => Key("long");

    public string Set => Key("set");

    public string Hash => Key("hash");

    public string Zset => Key("zset");

    /// <summary>A collection whose elements are keys of their own.</summary>
    public string Loose => Key("loose");

    public string Jobs => Key("jobs");

    /// <summary>A stream that all regions append to.</summary>
    public string Log => Key("log");

    /// <summary>A lock that is unique across regions.</summary>
    public string GlobalLock => SoakLayout.GlobalPrefix + Key("lock");

    private IEnumerable<string> Streams => layout.Regions.Select(Stream).Append(Log);

    private static IEnumerable<int> Clients => Enumerable.Range(0, SoakRun.Clients);

    /// <summary>A value of megabytes that follows from its first word, and takes its room on a disk that compresses.</summary>
    public static string Lengthen(string value)
    {
        byte[] noise = new byte[LongBytes / 4 * 3];
        new Random((int)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(value))).NextBytes(noise);
        return $"{value} {Convert.ToBase64String(noise)}";
    }

    /// <summary>What was lengthened.</summary>
    public static string? Shorten(string? value) =>
        value is null ? null : value.Split(' ', 2)[0] is var first && value == Lengthen(first) ? first : "damaged";

    public string Key(string name) => $"{number}:{name}";

    /// <summary>The jobs that a client works on.</summary>
    public string Work(int client) => Key($"work:{client}");

    /// <summary>Two registers that a client writes together.</summary>
    public string[] Pair(int client) => [Key($"left:{client}"), Key($"right:{client}")];

    /// <summary>Per region, because a write from another region could replace it.</summary>
    public string Lock(string region) => Key($"lock:{region}");

    /// <summary>Per region, because a reader can skip the entries of another region.</summary>
    public string Stream(string region) => Key($"stream:{region}");

    /// <summary>Two keys in which a script counts; per region, like the lock.</summary>
    public string[] Tickets(string region) => [Key($"ticket:{region}"), Key($"stub:{region}")];

    public string[] AllKeys =>
    [
        Counter, Register, Long, Set, Hash, Zset, Jobs, GlobalLock, .. Streams, .. layout.Regions.Select(Lock),
        .. layout.Regions.SelectMany(Tickets), .. Clients.Select(Work), .. Clients.SelectMany(Pair), .. AddedTo(Loose),
    ];

    public string[] AddedTo(string place) => [.. History.Where(o => o.Place == place && o.Verb == Verb.Add).Select(o => o.Value)];

    /// <returns>Null once the client's node has the consumer groups.</returns>
    public string? CreateGroups(RespClient client) => layout.Regions.Select(Stream).All(stream =>
    {
        client.Call("XGROUP", "CREATE", stream, Group, "0", "MKSTREAM");
        return client.Demand("XINFO", "GROUPS", stream).Items.Count == 1;
    }) ? null : "a group is missing";

    public ObservedState Observe(RespClient client)
    {
        var values = new Dictionary<string, string>();
        foreach (string key in (string[])[Counter, Register, Long, .. layout.Regions.SelectMany(Tickets), .. Clients.SelectMany(Pair)])
        {
            if (client.Demand("GET", key).TextOrNull is { } value)
            {
                values[key] = key == Long ? Shorten(value)! : value;
            }
        }

        string[] added = ["nobody", .. AddedTo(LastingData.LargeSet)];
        string[] areThere = client.DemandAll(["SMISMEMBER", LastingData.LargeSet, .. added]);
        return new ObservedState(values, new Dictionary<string, IReadOnlyList<string>>(Streams.ToDictionary(key => key, EntriesOf))
        {
            [Set] = [.. client.DemandAll("SMEMBERS", Set).Order(StringComparer.Ordinal)],
            [Hash] = [.. client.DemandAll("HVALS", Hash).Order(StringComparer.Ordinal)],
            [Zset] = client.DemandAll("ZRANGE", Zset, "0", "-1"),
            [Loose] = client.DemandAll(["MGET", Loose, .. AddedTo(Loose)]),
            [LastingData.LargeSet] = [.. added.Where((_, i) => areThere[i] == "1")],
            [Jobs] = [.. Clients.Select(Work).Prepend(Jobs).SelectMany(list => client.DemandAll("LRANGE", list, "0", "-1"))],
        });

        IReadOnlyList<string> EntriesOf(string stream) =>
            [.. client.Demand("XRANGE", stream, "-", "+").Items.Select(entry => entry.Items[1].Items[1].Text)];
    }
}
