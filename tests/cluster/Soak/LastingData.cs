using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>What is written once, and has to be there through all rounds: small keys, and a large set.</summary>
internal static class LastingData
{
    public const int Keys = 5000;
    public const string LargeSet = "large";

    private const int Elements = 100_000;
    private const int AtOnce = 1000;

    /// <summary>The name of a key, which is its value too, or of an element.</summary>
    public static string Name(int number) => $"lasting:{number}";

    public static void Write(RespClient client)
    {
        foreach (string[] keys in Names(Keys).Chunk(AtOnce))
        {
            client.Demand(["MSET", .. keys.SelectMany(key => new[] { key, key })]);
        }

        foreach (string[] elements in Names(Elements).Chunk(AtOnce))
        {
            client.Demand(["SADD", LargeSet, .. elements]);
        }
    }

    /// <summary>Null, or something that a node lacks.</summary>
    public static string? FindLoss(RespClient client) =>
        Names(Keys).Except(client.DemandAll(["MGET", .. Names(Keys)])).Select(key => $"{key} is gone").FirstOrDefault()
        ?? Names(Elements).Except(client.DemandAll("SMEMBERS", LargeSet)).Select(e => $"{LargeSet} lacks {e}").FirstOrDefault();

    private static IEnumerable<string> Names(int count) => Enumerable.Range(0, count).Select(Name);
}
