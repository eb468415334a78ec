using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Clients of a node that keeps a part hear of all keys.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class EventTests
{
    private const KeyspaceEvents All = KeyspaceEvents.All | KeyspaceEvents.New | KeyspaceEvents.Keyevent;

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public void Notifications_AreThoseOfNodesThatKeepEverything(bool includesRemote)
    {
        string expected = Listen(keepAll: true, includesRemote);
        Assert.Contains("expired", expected);
        Assert.AreEqual(includesRemote, expected.Contains("replicated", StringComparison.Ordinal));
        Assert.AreEqual(expected, Listen(keepAll: false, includesRemote));
    }

    [TestMethod]
    public void Expiry_IsHeardOnce_AfterHoldersHaveChanged_AndMovingKeysAreNoEvent()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        SimulatedNode[] nodes = cluster.Form(4);
        string[] keys = [.. cluster.Keys("k").Take(40)];
        Array.ForEach(keys, key => cluster.Run(nodes[0], "SET", key, "v", "EX", "20"));
        cluster.Settle();
        (nodes[0].Keyspace.EnabledEvents, nodes[0].Keyspace.NotifiesRemote) = (All, true);
        cluster.Run(200);
        cluster.Leave(nodes[1]);
        cluster.Run(25_000);
        CollectionAssert.AreEquivalent(keys.Select(key => (key, "expired")).ToArray(), nodes[0].Notifications);
    }

    [TestMethod]
    public void ExpiredKey_ThatAntiEntropyRemovesFirst_IsStillReportedAsExpired()
    {
        using var cluster = new MovingCluster(MovingOptions.Hasty(), replicas: 2);
        SimulatedNode slow = cluster.Form(2)[0];
        string[] keys = [.. cluster.Keys("k").Take(2)];
        cluster.Run(slow, "SET", keys[0], "v");
        cluster.Run(slow, "SADD", keys[1], "a", "b");
        Array.ForEach(keys, key => cluster.Run(slow, "EXPIRE", key, "2"));
        (slow.Keyspace.EnabledEvents, slow.Keyspace.NotifiesRemote) = (All, true);
        slow.StallBackgroundWork();
        cluster.Run(15_000);
        Assert.AreEqual(string.Join(' ', keys.Select(key => (key, "expired")).Order()), string.Join(' ', slow.Notifications.Order()));
    }

    [TestMethod]
    public void Tracking_HearsOfAKey_OfWhichNoCopyIsLeft()
    {
        using var story = new Story(copiesStay: 1000);
        (var tracking, string key) = (new Tracking(), story.KeyOf(2));
        story.Client(1).Node.Keyspace.Observer = tracking;
        story.Run(1, $"GET {key}");
        story.Cluster.Await(() => story.Client(1).Node.Reads!.Table.Count == 0);
        story.Cluster.Run(100);
        story.Run(3, $"SET {key} v");
        story.Cluster.Run(200);
        CollectionAssert.AreEqual(new[] { key }, tracking.Names);
    }

    [TestMethod]
    public void Listener_ThatIsSlow_LosesEvents_AndThatIsCounted()
    {
        using var story = new Story();
        (SimulatedNode listener, SimulatedNode holder) = (story.Client(1).Node, story.Client(2).Node);
        (listener.Keyspace.EnabledEvents, listener.Keyspace.NotifiesRemote) = (All, true);
        holder.Reads!.Teller.Sender.Room = _ => -1;
        story.Cluster.Run(200);
        story.Run(2, $"SET {story.KeyOf(2)} v");
        story.Cluster.Run(200);
        Assert.AreEqual((0, 1L), (listener.Notifications.Count, holder.Reads.Teller.Dropped));
    }

    /// <summary>What one node hears of keys of all owners. The others have notifications switched off.</summary>
    private static string Listen(bool keepAll, bool includesRemote)
    {
        using var story = new Story(replicas: 2, keepAll: keepAll);
        SimulatedNode listener = story.Client(1).Node;
        (listener.Keyspace.EnabledEvents, listener.Keyspace.NotifiesRemote) = (All, includesRemote);
        string[] lines = ["SET s# v", "GET s#", "SET s# w", "DEL s#", "HSET h# f v", "HEXPIRE h# 5 FIELDS 1 f", "SET s# v EX 5"];
        foreach ((int step, string line) in lines.Index())
        {
            story.Cluster.Run(200);
            for (int i = 0; i < 18; i++)
            {
                story.Run(1 + ((i + step) % 3), line.Replace("#", $"{i}", StringComparison.Ordinal));
            }
        }

        // Keys in use stay as copies, and expire here too.
        for (long until = story.Cluster.Now + 10_000; story.Cluster.Now < until; story.Cluster.Run(100))
        {
            story.Run(1, "EXISTS s0 s1 s2 s3 s4 s5 s6 s7 h0 h1 h2 h3 h4 h5 h6 h7");
        }

        return string.Join(' ', listener.Notifications.OrderBy(heard => heard.Key, StringComparer.Ordinal));
    }

    private sealed class Tracking : KeyspaceObserver
    {
        public Tracking() => IsWatching = true;

        public List<string> Names { get; } = [];

        public override void Changed(ISession? by, IReadOnlyList<byte[]> names) => Names.AddRange(names.Select(Encoding.Latin1.GetString));

        public override void Flushed(ISession? by) => Names.Add("*");
    }
}
