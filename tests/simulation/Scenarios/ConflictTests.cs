using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Diagnostics.Conflicts;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>The entries that the conflict log has after a network partition. Every node is a region of its own.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ConflictTests
{
    /// <summary>An entry is "kind element value loser>winner", with the numbers of nodes. Node 1 writes first.</summary>
    private static readonly Story[] Conflicts =
    [
        new("", "SET K a", "SET K b", "value - a 1>2"),
        new("SET K old", "SET K a1; SET K a2; SET K a3", "SET K b1; SET K b2", "value - a3 1>2"),
        new("", "SET K a NX PX 900000", "SET K a NX PX 900000", "lock - a 2>1"),
        new("", "SET K a", "SET K b NX", "value - b 2>1"),
        new("", "HSET K f a g same", "HSET K f b g same h c", "value f a 1>2"),
        new("", "HSETNX K f a", "HSETNX K f b", "lock f b 2>1"),
        new("", "ZADD K 1.5 m", "ZADD K 2 m", "value m 1.5 1>2"),
        new("", "ARSET K 7 a", "ARSET K 7 b", "value 7 a 1>2"),
        new("JSON.SET K $ {\"a\":{\"b\":[0,0]}}", "JSON.SET K $.a.b[1] \"x\"", "JSON.SET K $.a.b[1] 2", "value $.a.b[1] \"x\" 1>2"),
        new("", "JSON.SET K $ {\"n\":1}", "JSON.SET K $ {\"n\":2}", "value $ {\"n\":1} 1>2"),
        new("", "JSON.SET K $ {\"i\":[]}; JSON.ARRAPPEND K $.i \"tea\"", "JSON.SET K $ {\"i\":[]}; JSON.ARRAPPEND K $.i \"mug\"", "update $.i[*] \"tea\" 1>2"),
        new("SET K old", "SET K a1 XX; SET K a2 XX", "DEL K", "update - a2 1>2", ByRepair: "update - a2 1>0"),
        new("SET K old", "SET K a", "SET K b XX", "update - b 2>1"),
        new("ZADD K 1 m 2 n", "ZADD K XX 5 m", "ZREM K m", "update m 5 1>2", ByRepair: "update m 5 1>0"),
        new("ZADD K 1 m 2 n", "ZADD K XX 5 m", "DEL K", "update m 5 1>2", ByRepair: "update m 5 1>0"),
        new("RPUSH K x", "RPUSHX K a", "DEL K", "update - a 1>2", ByRepair: "update - a 1>0"),
        new("RPUSH K x y", "LSET K 0 a", "LPOP K", "update - a 1>0", ByRepair: ""),
        new("JSON.SET K $ {\"i\":[]}", "JSON.ARRAPPEND K $.i 7", "DEL K", "update $.i[*] 7 1>0"),
        new("JSON.SET K $ {\"n\":1}", "JSON.NUMINCRBY K $.n 2", "JSON.SET K $ {}", "update $.n 3 1>0"),
        new("", "HSET K f a", "SET K b", "type f a 1>2"),
        new("", "HSET K f a", "RPUSH K b", "type - b 2>1"),
        new("RPUSH K x y", "LPOP K", "LPOP K", "pop - - 2>1", ByRepair: ""),
        new("XADD K 1-1 f v; XGROUP CREATE K g 0", "XREADGROUP GROUP g ann STREAMS K >", "XREADGROUP GROUP g bob STREAMS K >", "delivery g 1-1 ann 1>2"),
        new("XADD K 1-1 f v; XGROUP CREATE K g 0", "XREADGROUP GROUP g ann STREAMS K >; XACK K g 1-1", "XREADGROUP GROUP g bob STREAMS K >", "delivery g 1-1 bob 2>1"),
    ];

    private static readonly Story[] WithoutLoss =
    [
        new("", "SET K same", "SET K same"),
        new("", "SET K a; DEL K", "SET K b"),
        new("", "HSET K f a; DEL K", "HSET K f b"),
        new("", "HSET K f a; DEL K", "SET K b"),
        new("", "SET K a NX; DEL K", "SET K b NX"),
        new("", "SET K a NX PX 10", "SET K b NX PX 900000"),
        new("SET K old", "DEL K", "DEL K"),
        new("SET K old", "DEL K", "SET K b"),
        new("SET K 5", "INCR K", "INCR K"),
        new("SET K x", "APPEND K a", "APPEND K b"),
        new("", "PFADD K a", "PFADD K b"),
        new("", "SADD K a b", "SADD K b c"),
        new("ZADD K 1 m", "ZADD K GT 5 m", "ZADD K GT 9 m"),
        new("RPUSH K x y", "LPOP K; RPUSH K a", "RPOP K; RPUSH K b"),
        new("JSON.SET K $ {}", "JSON.SET K $.a 1", "JSON.SET K $.a 1; JSON.SET K $.b 2"),
        new("", "JSON.SET K $ [] NX; JSON.ARRAPPEND K $ 1", "JSON.SET K $ [] NX; JSON.ARRAPPEND K $ 2"),
    ];

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void ConcurrentWrites_AreLoggedOnce_UnlessNothingIsLost(Delivery delivery)
    {
        using var cluster = new LoggingCluster(delivery);
        Story[] stories = [.. Conflicts, .. WithoutLoss];
        void play(SimulatedNode node, Func<Story, string> part)
        {
            foreach ((int i, Story story) in stories.Index())
            {
                cluster.Run(node, part(story).Replace(" K", $" k{i}", StringComparison.Ordinal));
            }
        }

        play(cluster.Nodes.A, static story => story.Before);
        cluster.Nodes.Agree();
        cluster.Nodes.Part();
        play(cluster.Nodes.A, static story => story.First);
        play(cluster.Nodes.B, static story => story.Second);
        cluster.Heal();

        string[] wrong =
        [
            .. stories.Index().Select(one => (one.Item, Found: cluster.Describe($"k{one.Index}")))
                .Where(one => one.Found != (delivery == Delivery.Exchange ? one.Item.ByRepair ?? one.Item.Entry : one.Item.Entry))
                .Select(static one => $"{one.Item}: {one.Found}"),
        ];
        Assert.IsEmpty(wrong, string.Join('\n', wrong));
    }

    /// <summary>The third node gets the two journals one after the other, in either order.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream, true)]
    [DataRow(Delivery.Stream, false)]
    [DataRow(Delivery.Exchange, true)]
    [DataRow(Delivery.Unreliable, false)]
    public void SequentialWrites_OfSeveralNodes_AreNoConflicts(Delivery delivery, bool isFirstLate)
    {
        using var cluster = new LoggingCluster(delivery);
        (SimulatedNode a, SimulatedNode b, SimulatedNode c) = (cluster.Nodes.A, cluster.Nodes.B, cluster.Nodes.C);
        cluster.Run(c, "SET s 0; SET u 0; HSET h f 0; ZADD z 0 m; RPUSH q 1 2 3 4; HSET t f 0; JSON.SET j $ {\"a\":[]}; XADD x 1-1 f v; XGROUP CREATE x g 0");
        cluster.Nodes.Agree();
        cluster.Nodes.Cut(c);
        string[] turns =
        [
            "SET s 1; SET u 1 XX; HSET h f 1; ZADD z XX 1 m; LPOP q; SET l a NX; DEL t; JSON.ARRAPPEND j $.a 1; XREADGROUP GROUP g ann STREAMS x >",
            "SET s 2; SET u 2 XX; HSET h f 2; ZADD z XX 2 m; LPOP q; DEL l; SADD t m; JSON.SET j $.a [2]; XCLAIM x g bob 0 1-1",
            "DEL s; DEL u; DEL h; DEL z; LSET q 0 v; SET l b NX; DEL t; JSON.ARRAPPEND j $.a 3; XACK x g 1-1",
            "SET s 4; SET u 4; HSET h f 4; ZADD z 4 m; DEL q; SET t v; DEL j",
        ];
        foreach ((int i, string turn) in turns.Index())
        {
            cluster.Run(i % 2 == 0 ? a : b, turn);
            cluster.Nodes.Wait(300);
        }

        cluster.Nodes.Meet();
        cluster.Nodes.Cut(c, isFirstLate ? a : b);
        cluster.Nodes.Wait(300);
        cluster.Heal();

        Assert.AreEqual("", cluster.Describe(key: null));
    }

    [TestMethod]
    public void Entry_HasTheTimeTtlAndLengthOfTheLoser()
    {
        using var cluster = new LoggingCluster(Delivery.Stream);
        cluster.Nodes.Part();
        long start = cluster.Nodes.Now;
        cluster.Run(cluster.Nodes.A, $"SET k {new string('v', 9000)} PXAT {start + 900_000}");
        cluster.Nodes.Wait(1000);
        cluster.Run(cluster.Nodes.B, "SET k b");
        cluster.Heal();

        LoggedConflict entry = cluster.Entries.Single();
        Assert.AreEqual((9000, start + 900_000, "string"), (entry.Length, entry.Deadline, entry.Type));
        Assert.AreEqual(new string('v', Limits.ConflictValueBytesMax), Encoding.ASCII.GetString(entry.Value!));
        Assert.AreEqual(start, entry.Loser.Time, delta: 50);
        Assert.AreEqual(start + 1000, entry.Winner.Time, delta: 50);
    }

    [TestMethod]
    [DataRow(Delivery.Stream, false, DisplayName = "a replay of the journal")]
    [DataRow(Delivery.Exchange, true, DisplayName = "the repair of an empty node")]
    public void Restart_RecordsNothingAgain(Delivery delivery, bool isWiped)
    {
        using var cluster = new LoggingCluster(delivery, options => isWiped ? options : options with { CheckpointMilliseconds = 600_000 });
        cluster.Nodes.Part();
        cluster.Run(cluster.Nodes.A, "SET k a; HSET h f a");
        cluster.Run(cluster.Nodes.B, "SET k b; HSET h f b");
        cluster.Heal();
        Assert.HasCount(2, cluster.LogOf(cluster.Nodes.B).ToList());

        cluster.Forget();
        cluster.Nodes.B.Crash(losesTail: false);
        if (isWiped)
        {
            cluster.Nodes.B.Wipe();
        }

        cluster.Nodes.Start(cluster.Nodes.B);
        cluster.Heal();

        Assert.AreEqual("", cluster.Describe("k") + cluster.Describe("h"));
    }

    /// <summary>What BullMQ's scripts write when each region adds a job, and takes one, before the other's writes arrive.</summary>
    [TestMethod]
    public void JobQueue_SharedByConnectedRegions_HasItsKeysInTheLog()
    {
        using var cluster = new LoggingCluster(Delivery.Stream);
        cluster.Run(cluster.Nodes.A, "INCR bull:id; HSET bull:1 data first; LPUSH bull:wait 1");
        cluster.Nodes.Agree();
        foreach (SimulatedNode node in (SimulatedNode[])[cluster.Nodes.A, cluster.Nodes.B])
        {
            string id = ScenarioCluster.Answer(node, "INCR bull:id");
            node.Run("HSET", $"bull:{id}", "data", $"job-of-{node}");
            node.Run("LPUSH", "bull:wait", id);
            node.Run("SET", $"bull:{ScenarioCluster.Answer(node, "RPOPLPUSH bull:wait bull:active")}:lock", $"worker-of-{node}", "PX", "30000");
        }

        cluster.Heal();

        Assert.AreEqual(
            "value bull:1:lock, value bull:2, pop bull:wait",
            string.Join(", ", cluster.Entries.Select(static entry => (entry.Label, Key: Encoding.ASCII.GetString(entry.Key)))
                .OrderBy(static entry => entry.Key, StringComparer.Ordinal).Select(static entry => $"{entry.Label} {entry.Key}")));
    }

    private sealed record Story(string Before, string First, string Second, string Entry = "", string? ByRepair = null);

    private sealed class LoggingCluster : IDisposable
    {
        private readonly Dictionary<ushort, ConflictLog> _logs = [];

        public LoggingCluster(Delivery delivery, Func<SimulationOptions, SimulationOptions>? change = null) => Nodes = new ScenarioCluster(
            delivery, options => (change?.Invoke(options) ?? options) with { Extensions = node => [new Observer(node, LogOf(node))] });

        public ScenarioCluster Nodes { get; }

        /// <summary>The entries of all nodes, merged as CONFLICTS LIST does.</summary>
        public LoggedConflict[] Entries =>
            [.. _logs.Values.SelectMany(static log => log.ToList()).GroupBy(static entry => entry.Id, static (_, copies) => copies.Aggregate(LoggedConflict.Merge))];

        public ConflictLog LogOf(SimulatedNode node) => _logs.TryGetValue(node.Number, out ConflictLog? log) ? log : _logs[node.Number] = new ConflictLog(1 << 20);

        public void Run(SimulatedNode node, string commands) => Nodes.Run(node, commands.Split("; ", StringSplitOptions.RemoveEmptyEntries));

        /// <summary>Also waits until the garbage of documents is collected.</summary>
        public void Heal()
        {
            Nodes.Meet();
            Nodes.Agree();
            Nodes.Wait(4000);
        }

        public void Forget()
        {
            foreach (ConflictLog log in _logs.Values)
            {
                log.ToList().ForEach(entry => log.Clear(entry.Id));
            }
        }

        public string Describe(string? key) => string.Join(" | ", Entries.Where(entry => key is null || Text(entry.Key) == key).Select(entry =>
            $"{(key is null ? Text(entry.Key) + " " : "")}{entry.Label} {Text(entry.Element)} {Text(entry.Value)} {NodeOf(entry.Loser.Dot)}>{NodeOf(entry.Winner.Dot)}"));

        public void Dispose() => Nodes.Dispose();

        private static string Text(byte[]? bytes) => bytes is null ? "-" : Encoding.UTF8.GetString(bytes);

        private static ushort NodeOf(Dot dot) => dot.Origin.Node;
    }

    private sealed class Observer(SimulatedNode node, ConflictLog log) : IConflictObserver
    {
        public void OnConflict(Conflict conflict) =>
            log.Add(LoggedConflict.Of(conflict, static number => $"r{number}", node.Number, node.Time.GetUtcNow().ToUnixTimeMilliseconds()));

        public void OnWithdrawn(ulong id) => log.Remove(id);
    }
}
