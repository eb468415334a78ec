using Marekvs.Abstractions;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Writes and faults while a large result is built. A command whose client does not run advances one batch per tick.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class HiddenResultTests
{
    private const int Size = 300;
    private static readonly string Members = string.Join(' ', Enumerable.Range(0, Size));
    private static readonly string Text = new Random(1).GetString("abcdefghijklmnopqrstuvwxyz", 400_000);

    [TestMethod]
    [DataRow("RENAME a b", 0)]
    [DataRow("COPY a b REPLACE", Size)]
    [DataRow("SUNIONSTORE b a", Size)]
    public void Result_AppearsAtOnce_OnEveryNode(string command, int left)
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.B, $"SADD a {Members}", "SADD b old older", "EXPIRE b 1000");
        cluster.Agree();
        HashSet<string> seen = [];
        string state(SimulatedNode node) =>
            string.Join(' ', ((string[])["SCARD a", "SCARD b", "DBSIZE"]).Select(query => ScenarioCluster.Answer(node, query)));

        SteppedClient client = Begin(cluster, command);
        cluster.WaitUntil(
            () =>
            {
                seen.UnionWith(cluster.Nodes.Select(state));
                return ScenarioCluster.Answer(cluster.C, "SCARD b") == $"{Size}";
            },
            "the result arrives");

        Assert.IsTrue(client.GoOn());
        CollectionAssert.AreEquivalent(new[] { $"{Size} 2 2", $"{left} {Size} {(left == 0 ? 1 : 2)}" }, seen.ToArray(), string.Join(", ", seen));
        cluster.Agree();
        cluster.Expect("TTL b", "-1");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Rename_TakesAlongWhatAPeerWritesMeanwhile(bool isCold)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        cluster.Run(cluster.B, $"SADD a {Members}");
        cluster.Agree();

        cluster.Network.Traffic.Clear();
        SteppedClient client = Begin(cluster, "RENAME a b");
        cluster.B.Run(["SREM", "a", .. Enumerable.Range(0, 20).Select(static i => $"{i}")]);
        cluster.Run(cluster.B, "SADD a late");
        Finish(cluster, client);

        cluster.Expect("SMISMEMBER b 0 19 20 late", "0 0 1 1");
        cluster.Expect("SCARD b", $"{Size - 19}");
        cluster.Expect("EXISTS a", "0");
        Assert.AreEqual(0, cluster.Network.Traffic.Bytes(static flow => flow.Kind == MessageKind.Records));
        cluster.Check();
    }

    [TestMethod]
    [DataRow("DEL a", "ERR no such key", "0")]
    [DataRow("FLUSHALL", "ERR no such key", "0")]
    [DataRow("SADD b first", ":0", "1")]
    public void WriteOfAPeer_ThatDecidesTheCommand_StartsItAgain(string write, string reply, string size)
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.B, $"SADD a {Members}");
        cluster.Agree();

        SteppedClient client = Begin(cluster, "RENAMENX a b");
        cluster.Run(cluster.B, write);
        Finish(cluster, client);

        Assert.EndsWith(reply, client.Reply!.Text);
        cluster.Expect("SCARD b", size);
        cluster.Check();
    }

    [TestMethod]
    public void LocalWriter_WaitsForTheCommand_AndAReaderDoesNot()
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.A, $"SADD a {Members}");
        SteppedClient client = Begin(cluster, "RENAME a b");

        SteppedClient writer = new SteppedClient(cluster.A).Send("SADD b later");

        Assert.IsFalse(writer.GoOn());
        Assert.AreEqual($"{Size}", ScenarioCluster.Answer(cluster.A, "SCARD a"));
        cluster.WaitUntil(writer.GoOn, "the write ends");
        Finish(cluster, client);
        cluster.Expect("SCARD b", $"{Size + 1}");
    }

    [TestMethod]
    [DataRow(false, false)]
    [DataRow(true, false)]
    [DataRow(false, true)]
    public void Crash_BeforeThePublication_ChangesNothing_AndLeavesNothing(bool losesTail, bool losesDisk)
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.B, $"SADD a {Members}", "SADD b old");
        cluster.Agree();

        Begin(cluster, "RENAME a b");
        cluster.A.Crash(losesTail);
        if (losesDisk)
        {
            cluster.A.Wipe();
        }

        cluster.Start(cluster.A);
        cluster.Agree();
        cluster.Expect("SCARD a", $"{Size}");
        cluster.Expect("SMEMBERS b", "old");
        cluster.Expect("DBSIZE", "2");
        cluster.Check();
    }

    [TestMethod]
    [DataRow("EXISTS b", null)]
    [DataRow("SETRANGE a 0 A", "A")]
    [DataRow("SET b new", null)]
    [DataRow("DEL b", null)]
    public void LongString_ThatAPeerWritesMeanwhile_IsNotMixed(string write, string? first)
    {
        using ScenarioCluster cluster = Cluster();
        cluster.Run(cluster.B, $"SET a {Text}", $"SET b old{Text} EX 1000");
        cluster.Agree();

        SteppedClient client = Begin(cluster, "RENAME a b");
        cluster.Run(cluster.B, write);
        Finish(cluster, client);

        cluster.Expect("EXISTS a", "0");
        cluster.Expect("GETRANGE b 0 -1", first is null ? Text : first + Text[1..]);
        cluster.Expect("TTL b", "-1");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void NodeWithANewDisk_GetsALongStringInParts(bool isCold)
    {
        using ScenarioCluster cluster = Cluster(isCold);
        cluster.Run(cluster.C, $"SET first {Text} EX 1000", "APPEND first tail", "RENAME first a");
        cluster.Agree();
        int longest = 0;
        cluster.Network.Holds = (_, _, message) => (longest = Math.Max(longest, message.Length)) < 0;
        cluster.C.Stop();
        cluster.C.Wipe();
        cluster.Start(cluster.C);
        cluster.Agree();

        Assert.IsInRange(Limits.ValuePartBytes, 2 * Limits.ValuePartBytes, longest);
        cluster.Expect("GETRANGE a 0 -1", Text + "tail");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(true, false, false)]
    [DataRow(false, true, false)]
    [DataRow(false, false, false)]
    [DataRow(true, false, true)]
    [DataRow(false, true, true)]
    public void ShardedNode_RenamesRemoteKeys(bool holdsSource, bool holdsDestination, bool isString)
    {
        const int Many = Limits.CachedElementsMax + 1000;
        using var cluster = new ShardedCluster(
            nodes: 4, adjust: options => options with { SegmentBytes = 1024 * 1024, LargeKeyRecords = isString ? 64 : 2000 });
        (MovingCluster moving, SimulatedNode node) = (cluster.Cluster, cluster.Nodes[0]);
        string source = moving.Keys("a").First(key => MovingCluster.Holds(node, key) == holdsSource);
        string destination = moving.Keys("b").First(key => MovingCluster.Holds(node, key) == holdsDestination);
        cluster.Run(cluster.OwnersOf(source)[0], isString ? $"SET {source} {Text}" : $"SADD {source} {string.Join(' ', Enumerable.Range(0, Many))}");
        cluster.Run(cluster.OwnersOf(destination)[0], $"SET {destination} old");
        moving.Run(1000);

        Assert.AreEqual("OK", cluster.Run(node, $"RENAME {source} {destination}").Text);
        moving.Run(1000);

        Array.ForEach(cluster.OwnersOf(source), owner => Assert.AreEqual(0, cluster.Run(owner, $"EXISTS {source}").Number));
        foreach (SimulatedNode reader in cluster.OwnersOf(destination).Append(node))
        {
            Assert.IsTrue(isString ? cluster.Run(reader, $"GET {destination}").Text == Text : cluster.Run(reader, $"SCARD {destination}").Number == Many);
        }
    }

    [TestMethod]
    [DataRow("none")]
    [DataRow("power loss")]
    [DataRow("owner lost")]
    [DataRow("cut off")]
    [DataRow("lease ends")]
    public void RemoteDestination_IsReplacedWholeOrNotAtAll(string fault)
    {
        using var cluster = new ShardedCluster(nodes: 4, adjust: options => options with
        {
            SegmentBytes = 1024 * 1024,
            LargeKeyRecords = 64,
            Reads = fault == "lease ends" ? options.Reads! with { LeaseMilliseconds = 400, RenewBeforeMilliseconds = 100 } : options.Reads,
        });
        (MovingCluster moving, SimulatedNode node) = (cluster.Cluster, cluster.Nodes[0]);
        (string source, string destination) = (moving.Keys("a").First(key => MovingCluster.Holds(node, key)), cluster.Keys(1, "b", node)[0]);
        SimulatedNode owner = cluster.OwnersOf(destination)[0];
        cluster.Run(node, $"SET {source} {Text} EX 1000");
        cluster.Run(owner, $"SET {destination} old");
        moving.Run(500);

        SteppedClient client = new SteppedClient(node).Send($"RENAME {source} {destination}");
        moving.Await(client.GoOnUntilBuilding);
        moving.Await(() => HasResult(owner));
        switch (fault)
        {
            case "power loss":
                moving.Kill(node, backAfter: 500, losesPower: true);
                break;
            case "owner lost":
                moving.Kill(owner);
                break;
            case "cut off":
                moving.CutOff(node);
                moving.Run(5000);
                moving.Heal();
                break;
        }

        moving.Await(() => node.IsUp && (fault == "power loss" || client.GoOn()));
        moving.Settle(withCopies: true);
        bool isRenamed = client.Reply?.Text == "OK";
        Assert.IsTrue(isRenamed || fault is "power loss" or "cut off", client.Reply?.Text);
        foreach (SimulatedNode reader in moving.Active)
        {
            Assert.AreEqual(isRenamed ? 0 : 1, cluster.Run(reader, $"EXISTS {source}").Number);
            Assert.IsTrue((isRenamed ? Text : "old") == cluster.Run(reader, $"GET {destination}").Text, $"at {reader}");
        }
    }

    private static ScenarioCluster Cluster(bool isCold = false) =>
        new(default, options => options with { LargeKeyRecords = 64, IsCold = isCold, SegmentBytes = 1024 * 1024, TickMilliseconds = 50 });

    private static bool HasResult(SimulatedNode node) => Array.Exists(node.Keyspace.Data.Hidden.All, static entry => entry is { Role: KeyRole.Result, HasContent: true });

    /// <summary>Starts a command on A, and returns when B has a part of its result.</summary>
    private static SteppedClient Begin(ScenarioCluster cluster, string command)
    {
        SteppedClient client = new SteppedClient(cluster.A).Send(command);
        cluster.WaitUntil(client.GoOnUntilBuilding, "the build starts");
        cluster.WaitUntil(() => HasResult(cluster.B), "the first batch arrives");
        return client;
    }

    private static void Finish(ScenarioCluster cluster, SteppedClient client)
    {
        cluster.WaitUntil(client.GoOn, "the command ends");
        cluster.Agree();
    }
}
