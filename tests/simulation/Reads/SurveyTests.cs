using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>KEYS, SCAN, DBSIZE and RANDOMKEY tell of the whole cluster at nodes that keep a part.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SurveyTests
{
    private const string DeleteByScan =
        "local at, n = '0', 0 repeat local page = redis.call('SCAN', at, 'MATCH', 'k*') at = page[1] " +
        "for _, key in ipairs(page[2]) do n = n + redis.call('DEL', key) end until at == '0' return n";

    [TestMethod]
    public async Task EveryNode_TellsOfEachKeyOnce_InMemoryAndOnDisk()
    {
        using var story = new Story(replicas: 2);
        Assert.AreEqual(story.Run(1, "GET none").Text, story.Run(1, "RANDOMKEY").Text);
        string[] keys = [.. Fill(story, "k", 200), .. Fill(story, "{one}", 2500), "set"];
        story.Run(1, "SADD set a b");
        story.Run(1, "MOVE k0 1", "SET k0 v", "SET gone v PX 1", "SET deleted v", "DEL deleted");
        story.Cluster.Run(5000);
        foreach (SimulatedNode node in story.Cluster.Nodes)
        {
            await (node.Number == 1 ? node.Keyspace.CheckpointAsync() : node.Keyspace.ReloadAsync());
            Assert.AreEqual(keys.Length, story.Run(node.Number, "DBSIZE").Number);
            CollectionAssert.AreEquivalent(keys, story.Run(node.Number, "KEYS *").Texts);
            CollectionAssert.AreEqual(new[] { "k199" }, story.Run(node.Number, "KEYS k?99").Texts);
            CollectionAssert.AreEqual(new[] { "set" }, story.Run(node.Number, "SCAN 0 COUNT 9999 TYPE set").Parts[1].Texts);
            Assert.Contains(story.Run(node.Number, "RANDOMKEY").Text, keys);

            var ofOther = new SteppedClient(node) { Database = 1 };
            ReplyText other = story.Finish(ofOther.Send("DBSIZE", "KEYS *", "RANDOMKEY"));
            Assert.AreEqual((1, "k0", "k0"), (other.Parts[0].Number, other.Parts[1].Texts.Single(), other.Parts[2].Text));
        }

        List<string[]> pages = [.. Scan(story, count: 100)];
        CollectionAssert.AreEquivalent(keys, pages.SelectMany(page => page).ToArray());
        Assert.IsLessThan(1500, pages.Max(page => page.Length), "a large partition comes in slices");
    }

    [TestMethod]
    public void Scan_AtOneNodeAfterTheOther_WhileTheyComeAndGo_LeavesNothingOut()
    {
        using var story = new Story(replicas: 2);
        MovingCluster cluster = story.Cluster;
        string[] keys = Fill(story, "k", 600);
        cluster.Run(500);
        var changes = new Queue<Action>([() => cluster.Add(), () => cluster.Leave(cluster.Nodes[0]), () => cluster.Kill(cluster.Nodes[1])]);
        List<string> found = [];
        foreach (string[] page in Scan(story, count: 2))
        {
            found.AddRange(page);
            cluster.Run(50);
            if (!cluster.IsOnTheMove && changes.TryDequeue(out Action? change))
            {
                change();
            }
        }

        Assert.IsEmpty(changes);
        CollectionAssert.AreEquivalent(keys, found);
    }

    [TestMethod]
    [DataRow(nameof(ReadFault.None), true)]
    [DataRow(nameof(ReadFault.ListUnheld), false)]
    public void Holder_ThatGaveUpPartitionsSinceItWasAsked_DoesNotCallThemEmpty(string fault, bool isComplete)
    {
        using var story = new Story(fault, copiesStay: 1000);
        string[] keys = Fill(story, "k", 100);
        MovingCluster cluster = story.Cluster;
        cluster.Run(4000);
        SimulatedNode joiner = cluster.Add();
        cluster.Await(() => !cluster.IsOnTheMove);
        cluster.Network.Holds = (_, _, bytes) => bytes[0] == (byte)MessageKind.Survey;
        string moved = keys.First(key => MovingCluster.Holds(joiner, key) && MovingCluster.Holds(cluster.Nodes[2], key));
        cluster.Run(500);
        SteppedClient client = story.Client(1).Send("KEYS *");
        cluster.Await(() => cluster.Nodes[2].Replica.Holdings.KeysIn(MovingCluster.PartitionOf(moved)) == 0);
        cluster.Network.Release(cluster.Now);
        Assert.AreEqual(isComplete, story.Finish(client).Texts.Length == keys.Length);
    }

    [TestMethod]
    [DataRow(nameof(ReadFault.None), 1)]
    [DataRow(nameof(ReadFault.IgnoreMarks), 0)]
    public void Key_ThatWasJustWrittenAtACopy_IsCounted(string fault, int count)
    {
        using var story = new Story(fault);
        story.HoldStream(from: 1, to: 2);
        story.Run(1, $"SET {story.KeyOf(2)} v");
        Assert.AreEqual(count, story.RunLate(story.Client(1).Send("DBSIZE")).Number);
    }

    [TestMethod]
    public void Holder_ThatIsSilentOrLost_IsReplaced_AndTheLastOneIsAnError()
    {
        using var story = new Story(replicas: 2);
        Fill(story, "k", 50);
        story.Cluster.Network.Holds = (from, _, bytes) => from == 2 && bytes[0] == (byte)MessageKind.Surveyed;
        Assert.AreEqual(50, story.Run(1, "DBSIZE").Number);
        story.Cluster.Network.Holds = (_, _, bytes) => bytes[0] == (byte)MessageKind.Surveyed;
        Assert.StartsWith("-CLUSTERDOWN", story.Run(1, "DBSIZE").Text);

        story.Cluster.CutOff(story.Cluster.Nodes[0]);
        foreach (string line in (string[])["DBSIZE", "KEYS *", "SCAN 0 COUNT 1000"])
        {
            Assert.StartsWith("-CLUSTERDOWN", story.Run(1, line).Text);
        }
    }

    [TestMethod]
    public void TransactionsAndScripts_SeeTheirOwnChanges()
    {
        using var story = new Story();
        (string old, string made) = (story.KeyOf(2), story.KeyOf(3));
        story.Run(1, $"MSET {old} v stays v");
        ReplyText changed = story.Run(1, $"DEL {old}", "DBSIZE", $"SET {made} v", "SET stays w", "KEYS *");
        Assert.AreEqual(1, changed.Parts[1].Number);
        CollectionAssert.AreEquivalent(new[] { made, "stays" }, changed.Parts[4].Texts);

        ReplyText flushed = story.Run(1, "FLUSHDB", "SET after v", "DBSIZE", "KEYS *");
        Assert.AreEqual((1, "after"), (flushed.Parts[2].Number, flushed.Parts[3].Texts.Single()));

        Fill(story, "k", 1500);
        story.Cluster.Run(200);
        Assert.AreEqual(1500, story.Run(2, $"EVAL \"{DeleteByScan}\" 0").Number);
        Assert.AreEqual("after", story.Run(2, "KEYS *").Texts.Single());
        Assert.IsLessThan(30, story.Client(2).Node.Keyspace.Statistics.FetchingCalls, "listed keys are fetched together");
    }

    [TestMethod]
    [DataRow("FLUSHDB")]
    [DataRow("FLUSHALL")]
    public void Flush_DeletesWhatItsClientHasSeen_ThoughNoStreamHasToldOfIt(string flush)
    {
        using var story = new Story();
        story.HoldStream(from: 2, to: 1);
        story.Run(2, $"SET {story.KeyOf(2)} v");
        Assert.AreEqual(1, story.Run(1, "DBSIZE").Number);
        story.RunLate(story.Client(1).Send(flush));
        story.HoldStream(from: 1, to: 2);
        Assert.AreEqual(0, story.RunLate(story.Client(1).Send($"EXISTS {story.KeyOf(2)}")).Number);
        Assert.AreEqual(0, story.Run(1, "DBSIZE").Number);
    }

    private static string[] Fill(Story story, string prefix, int count)
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(i => $"{prefix}{i}")];
        foreach (string[] some in keys.Chunk(100))
        {
            story.Run(1, $"MSET {string.Join(" v ", some)} v");
        }

        return keys;
    }

    /// <summary>Takes each step at another node.</summary>
    private static IEnumerable<string[]> Scan(Story story, int count)
    {
        string cursor = "0";
        for (int step = 0; step == 0 || cursor != "0"; step++)
        {
            SimulatedNode[] nodes = [.. story.Cluster.Active];
            ReplyText page = story.Run(nodes[step % nodes.Length].Number, $"SCAN {cursor} COUNT {count}");
            cursor = page.Parts[0].Text!;
            yield return page.Parts[1].Texts;
        }
    }
}
