using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>A TTL is extended in time while C is away, and A writes after the old expiry time. C gets that write first.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ExtendedDeadlineTests
{
    private static readonly Story[] Stories =
    [
        new("SADD k old; PEXPIRE k 3000", "PERSIST k", "SADD k new", "SMEMBERS k", "new old"),
        new("SADD k old; PEXPIRE k 3000", "EXPIRE k 1000", "SADD k new", "SMEMBERS k", "new old"),
        new("SADD k old; PEXPIRE k 3000", "EXPIRE k 1000", "EXPIRE k 2000", "SMEMBERS k", "old"),
        new("SADD k old gone; PEXPIRE k 3000", "EXPIRE k 1000", "SREM k gone", "SMEMBERS k", "old"),
        new("RPUSH k a b c d e f; PEXPIRE k 3000", "EXPIRE k 1000", "LPOP k; RPUSH k g", "LRANGE k 0 -1", "b c d e f g"),
        new("ZADD k 1 a 2 b 3 c; PEXPIRE k 3000", "PERSIST k", "ZINCRBY k 5 a; ZREM k b", "ZRANGE k 0 -1 WITHSCORES", "c 3 a 6"),
        new("SET k old PX 3000", "EXPIRE k 1000", "EXPIRE k 2000", "GET k", "old"),
        new("INCRBY k 5; PEXPIRE k 3000", "EXPIRE k 1000", "INCR k", "GET k", "6"),
        new("HSET k f old; HPEXPIRE k 3000 FIELDS 1 f", "HPERSIST k FIELDS 1 f", "HSET k g new", "HMGET k f g", "old new"),
        new("HSET k f old g v; HPEXPIRE k 3000 FIELDS 1 f", "HEXPIRE k 1000 FIELDS 1 f", "HEXPIRE k 2000 FIELDS 1 f", "HMGET k f g", "old v"),
        new("HSET k g v; HINCRBY k f 5; HPEXPIRE k 3000 FIELDS 1 f", "HEXPIRE k 1000 FIELDS 1 f", "HINCRBY k f 1", "HMGET k f g", "6 v"),
    ];

    [TestMethod]
    [DataRow(Delivery.Stream, false, false)]
    [DataRow(Delivery.Stream, true, false)]
    [DataRow(Delivery.Stream, false, true)]
    [DataRow(Delivery.Stream, true, true)]
    [DataRow(Delivery.Exchange, false, false)]
    [DataRow(Delivery.Exchange, true, false)]
    [DataRow(Delivery.Exchange, false, true)]
    [DataRow(Delivery.Exchange, true, true)]
    public void Write_ThatOvertakesTheExtension_KeepsTheOldContent(Delivery delivery, bool wasDown, bool isCold)
    {
        using var cluster = new ScenarioCluster(delivery, options => options with { IsCold = isCold });
        Separate(cluster, cluster.B, wasDown);
        Run(cluster, cluster.A, static story => story.Write);
        Reconnect(cluster, wasDown);
        cluster.Agree();
        Expect(cluster);
    }

    /// <summary>The journals no longer have the extension, so the stream continues after a gap.</summary>
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Write_AfterAGapInTheStreamOfTheNodeThatExtended_KeepsTheOldContent(bool wasDown)
    {
        using var cluster = new ScenarioCluster(Delivery.Exchange);
        Separate(cluster, cluster.A, wasDown);
        cluster.Network.Holds = static (_, _, message) => message[0] == (byte)MessageKind.Records;
        Reconnect(cluster, wasDown);
        cluster.Wait(300);
        Run(cluster, cluster.A, static story => story.Write);
        cluster.Network.Holds = static (_, _, _) => false;
        cluster.Release();
        cluster.Agree();
        Expect(cluster);
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Replay_OfTheCatchUp_KeepsTheOldContent(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        Separate(cluster, cluster.B, goesDown: false);
        Run(cluster, cluster.A, static story => story.Write);
        Reconnect(cluster, wasDown: false);
        cluster.WaitUntil(() => FindWrong(cluster.C).Length == 0, "C catches up");
        cluster.C.Crash(losesTail: false);
        cluster.Start(cluster.C);
        cluster.Agree();
        Expect(cluster);
    }

    [TestMethod]
    public void Minority_ThatHasStoppedWaitingForItsPeers_LeavesExpiryToTheMajority()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, options => options with { Replication = new() { AbsentAfterMilliseconds = 1500 } });
        cluster.Run(cluster.A, "SET ends v PX 3000");
        Separate(cluster, cluster.B, goesDown: false);
        cluster.WaitUntil(() => cluster.A.Keyspace.Statistics.ExpiredKeys == 1, "the majority removes the key that was not extended");
        Run(cluster, cluster.A, static story => story.Write);
        Reconnect(cluster, wasDown: false);
        cluster.Agree();
        Expect(cluster);
        cluster.Expect("DBSIZE", $"{Stories.Length}");
    }

    private static void Separate(ScenarioCluster cluster, SimulatedNode extender, bool goesDown)
    {
        Run(cluster, cluster.C, static story => story.Setup);
        cluster.Wait(500);
        cluster.Cut(cluster.C);
        if (goesDown)
        {
            cluster.C.Crash(losesTail: false);
        }

        Run(cluster, extender, static story => story.Extension);
        cluster.Wait(4000);
    }

    private static void Reconnect(ScenarioCluster cluster, bool wasDown)
    {
        cluster.Network.Latency = (from, _) => from == cluster.B.Number ? 100 : 0;
        cluster.Meet();
        if (wasDown)
        {
            cluster.Start(cluster.C);
        }
    }

    private static void Run(ScenarioCluster cluster, SimulatedNode node, Func<Story, string> commands) =>
        cluster.Run(node, [.. Stories.Index().SelectMany(story => OnKey(commands(story.Item), story.Index).Split("; "))]);

    private static void Expect(ScenarioCluster cluster)
    {
        Assert.AreEqual("", string.Join('\n', cluster.Nodes.SelectMany(FindWrong)));
        cluster.Check();
    }

    private static string[] FindWrong(SimulatedNode node) =>
    [
        .. Stories.Index()
            .Select(story => (Story: story.Item, Answer: ScenarioCluster.Answer(node, OnKey(story.Item.Read, story.Index))))
            .Where(static read => read.Answer != read.Story.Expected)
            .Select(read => $"{node} answers '{read.Answer}': {read.Story}"),
    ];

    private static string OnKey(string commands, int index) => commands.Replace(" k", $" k{index}", StringComparison.Ordinal);

    private sealed record Story(string Setup, string Extension, string Write, string Read, string Expected);
}
