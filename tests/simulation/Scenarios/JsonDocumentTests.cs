using Marekvs.Abstractions.Rdb;
using Marekvs.Modules.Json;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>What concurrent writes to JSON documents leave behind, and what Redis replicas are told of them.</summary>
[TestClass]
public sealed class JsonDocumentTests
{
    private const string LongName = "a-name-that-is-long-enough-to-be-hashed";

    private static readonly string Text = $"\"{new string('t', 200)}\"";

    private static readonly string[] Writes =
    [
        $$$"""JSON.SET j $ {"n":0,"a":[{{{Text}}},[2]],"o":{"n":1,"s":{{{Text}}}},"{{{LongName}}}":{"a":[{{{Text}}}]},"q\"":{"n":0}} NX""",
        $$"""JSON.SET j $.o {"a":[1,2,3],"s":{{Text}}}""", $$"""JSON.SET j $.{{LongName}} {"a":[[]],"n":1}""", "JSON.SET j $.x 1", "JSON.SET j $.o.y [1]",
        $"JSON.SET j $.a [[0],{string.Join(',', Enumerable.Repeat(Text, 90))}]", "JSON.SET j $..s 0", "JSON.SET j $..a[0] [5]", "JSON.NUMINCRBY j $..n 1",
        "JSON.ARRAPPEND j $..a 1 [2]", "JSON.ARRAPPEND j $..a[*] 7", "JSON.ARRINSERT j $.a 1 [3] 4", "JSON.ARRPOP j $..a 0", "JSON.ARRTRIM j $.a 1 4",
        """JSON.MERGE j $ {"x":null,"o":{"n":2,"z":[]}}""", "JSON.DEL j $.o", "JSON.DEL j $.*.n", $"JSON.DEL j $.{LongName}", "JSON.CLEAR j $.o",
        "JSON.CLEAR j $.a", "DEL j", """JSON.SET j $ {"a":[],"o":{}}""",
    ];

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void WritesBelowADeletedValue_AndOverriddenContent_AreCollected(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, $$"""JSON.SET j $ {"o":{"n":1},"{{LongName}}":[],"s":{{Text}},"kept":[]}""", "JSON.SET gone $ [1]");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, "JSON.DEL j o", $"JSON.SET j {LongName} 0", "JSON.SET j s 1", "DEL gone");
        cluster.Run(cluster.B, $"JSON.SET j o.x {Text}", "JSON.NUMINCRBY j o.n 1", $"JSON.ARRAPPEND j {LongName} {Text}", "JSON.ARRAPPEND j kept 2");
        cluster.Run(cluster.C, "JSON.ARRAPPEND gone $ 2", "JSON.NUMINCRBY gone $[0] 1");
        cluster.Meet();

        // The root, the three members that override it, and the appended element.
        cluster.WaitUntil(() => cluster.Nodes.All(node => Count(node, "j") == 5 && Count(node, "gone") == 0), "the lost writes are dropped");
        cluster.WaitUntil(() => cluster.Nodes.All(node => NodeChecks.LargestRecord(node, "j") < Text.Length), "the old string is dropped");
        cluster.Agree();
        cluster.Expect("JSON.GET j", $$"""{"{{LongName}}":0,"s":1,"kept":[2]}""");
        cluster.Check();
    }

    [TestMethod]
    public void DeletedDocument_WithAConcurrentWrite_IsGoneAtOnce_AlsoAfterARestart()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Run(cluster.A, "JSON.SET j $ [1]", "EXPIRE j 1000");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, "DEL j");
        cluster.Run(cluster.B, "JSON.ARRAPPEND j $ 2");

        // Nothing is collected while C lacks these writes.
        cluster.Meet();
        cluster.Cut(cluster.C);
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.B, "EXISTS j") == "0" && Count(cluster.A, "j") == 2, "A and B have met");
        cluster.A.Stop();
        cluster.Start(cluster.A);
        Assert.AreEqual(2, Count(cluster.A, "j"), "the write and the TTL that it carries");
        foreach ((string command, string answer) in new[] { ("EXISTS j", "0"), ("DBSIZE", "0"), ("KEYS *", ""), ("TTL j", "-2"), ("DEL j", "0") })
        {
            Assert.AreEqual((answer, answer), (ScenarioCluster.Answer(cluster.A, command), ScenarioCluster.Answer(cluster.B, command)), command);
        }

        using (KeyspaceSnapshot export = cluster.A.Keyspace.Export.TakeSnapshot(atMoment: null, CancellationToken.None)!)
        {
            export.WriteTo(new RdbFileWriter(Stream.Null, isForValkey: false), static () => throw new InvalidOperationException(), CancellationToken.None);
            Assert.AreEqual(0, export.Keys);
        }

        cluster.Meet();
        cluster.WaitUntil(() => cluster.Nodes.All(node => Count(node, "j") == 1), "the write is dropped");
        cluster.SkipTo(1010);
        cluster.WaitUntil(() => cluster.Nodes.All(node => Count(node, "j") == 0), "the TTL has ended");
        cluster.Agree();
        cluster.Check();
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public void DeletedDocument_InAShardedCluster_LeavesNothingOnOwnersOrInACache(bool ownerDeletes)
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2) { StepMilliseconds = 50 };
        SimulatedNode[] nodes = cluster.Form(3);
        string key = cluster.KeyOf(nodes[1], nodes[2]);
        cluster.Run(nodes[0], "JSON.SET", key, "$", "[1]");
        cluster.Settle();
        cluster.Run(nodes[0], "JSON.GET", key);
        cluster.CutOff(nodes[1]);
        Assert.AreEqual(1, cluster.Run(nodes[ownerDeletes ? 1 : 0], "DEL", key).Number);
        Assert.AreEqual(2, cluster.Run(nodes[ownerDeletes ? 0 : 1], "JSON.ARRAPPEND", key, ".", "2").Number);
        cluster.Heal();
        cluster.Await(() => nodes.All(node => Count(node, key) == 0 && node.Keyspace.Data.Tombstones.Count == 0));
        cluster.Settle();
        Assert.IsTrue(nodes.All(node => cluster.Run(node, "EXISTS", key).Number == 0 && NodeChecks.Tombstones(node) is null));
    }

    [TestMethod]
    public void Write_ThatOvertakesItsDocument_IsKept()
    {
        using var cluster = new ScenarioCluster(
            Delivery.Stream, static options => options with { Replication = options.Replication with { CompareMilliseconds = 60_000, UsesRelays = false } });
        cluster.Cut(cluster.A, cluster.C);
        cluster.Run(cluster.A, "JSON.SET j $ [1]");
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.B, "EXISTS j") == "1", "B has the document");
        cluster.Run(cluster.B, "JSON.ARRAPPEND j $ 2");
        cluster.Wait(4000);
        Assert.AreEqual((1, "0"), (Count(cluster.C, "j"), ScenarioCluster.Answer(cluster.C, "EXISTS j")));
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("JSON.GET j", "[1,2]");
        cluster.Expect("DBSIZE", "1");
    }

    [TestMethod]
    public void EarlierOfTwoConcurrentValues_ThatADeleteUncovers_IsWhole()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Run(cluster.A, "JSON.SET j $ {}");
        cluster.Agree();
        cluster.Cut(cluster.A);
        cluster.Run(cluster.A, "JSON.SET j a [1]", "JSON.ARRAPPEND j a 2");
        cluster.Run(cluster.B, "JSON.SET j a [3]");
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.C, "JSON.GET j") == """{"a":[3]}""", "C has the later value");
        cluster.Meet();
        cluster.Cut(cluster.C);
        cluster.Run(cluster.C, "JSON.DEL j a");
        cluster.Wait(3000);
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("JSON.GET j a", "[1,2]");
    }

    /// <summary>The replica collects nothing and gets no command for what the nodes collect, so it also shows that this changes no document.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(Delivery.Stream, 1, int.MaxValue)]
    [DataRow(Delivery.Stream, 2, 2)]
    [DataRow(Delivery.Exchange, 3, int.MaxValue)]
    [DataRow(Delivery.Unreliable, 4, int.MaxValue)]
    public async Task RandomWrites_InAnyOrderOfArrival_GiveNodesAndReplicaOneDocument(Delivery delivery, int seed, int rangeTombstoneElements)
    {
        using var cluster = new ScenarioCluster(
            delivery, options => options with { RangeTombstoneElements = rangeTombstoneElements, IsCold = seed % 2 == 0 }, seed);
        await using var replica = new BacklogReplica(cluster.A.Keyspace, new KeysModule(), new StringsModule(), new JsonModule());
        var random = new Random(seed);
        for (int round = 0; round < 4; round++)
        {
            cluster.Cut(cluster.Nodes[random.Next(2)], cluster.Nodes[random.Next(1, 3)]);
            for (int step = 0; step < 60; step++)
            {
                cluster.Nodes[random.Next(3)].Run(Writes[random.Next(6) == 0 ? 0 : random.Next(Writes.Length)].Split(' '));
                cluster.Wait(random.Next(3) * 10);
                await CompareAsync($"round {round}, step {step}");
            }

            cluster.Meet();
            cluster.Agree();
            cluster.Wait(1500);
            cluster.Expect("JSON.GET j", "*");
            await CompareAsync($"after round {round}");
        }

        cluster.Check();

        async Task CompareAsync(string when)
        {
            await replica.CatchUpAsync();
            Assert.AreEqual(cluster.A.Run("JSON.GET", "j"), replica.Runner.Run("JSON.GET j"), when);
        }
    }

    private static int Count(SimulatedNode node, string key) => NodeChecks.Records(node, key).Count();
}
