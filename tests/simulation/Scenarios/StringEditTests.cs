using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>A string is a base value and its edits.</summary>
[TestClass]
public sealed class StringEditTests
{
    /// <summary>The commands of both sides are separated by semicolons, and the second side's are later.</summary>
    private static readonly (string Before, string First, string Second, string Read, string Expected)[] Stories =
    [
        ("", "SETBIT K 1 1;SETBIT K 9 1", "SETBIT K 2 1", "BITCOUNT K", "3"),
        ("", "SETBIT K 9000 0;SETBIT K 1 1", "SETBIT K 9000 0;SETBIT K 900000 1", "BITCOUNT K", "2"),
        ("SETBIT K 0 1", "SETBIT K 0 0", "SETBIT K 1 1", "BITFIELD_RO K GET u2 0", "1"),
        ("", "BITFIELD K INCRBY u16 1020 300", "BITFIELD K INCRBY u16 1020 400", "BITFIELD_RO K GET u16 1020", "700"),
        ("", "BITFIELD K INCRBY u8 0 200", "BITFIELD K OVERFLOW SAT INCRBY u8 0 200", "BITFIELD_RO K GET u8 0", "255"),
        ("", "BITFIELD K INCRBY u8 0 200", "BITFIELD K OVERFLOW FAIL INCRBY u8 0 99", "BITFIELD_RO K GET u8 0", "200"),
        ("", "BITFIELD K INCRBY i8 0 7", "BITFIELD K SET i8 0 -3", "BITFIELD_RO K GET i8 0", "-3"),
        ("SET K log", "APPEND K a;APPEND K b", "APPEND K c", "GET K", "logabc"),
        ("SET K abcd", "SETRANGE K 0 12", "SETRANGE K 1 xy", "GET K", "1xyd"),
        ("SETRANGE K 200000 a", "APPEND K b", "APPEND K c", "GETRANGE K 200000 -1", "abc"),
        ("SET K old;APPEND K er", "SET K new", "APPEND K !", "GET K", "new!"),
        ("SET K old;APPEND K er", "DEL K", "APPEND K !", "GET K", "!"),
        ("APPEND K old", "APPEND K !", "DEL K", "GET K", "!"),
        ("SETBIT K 900000 1;SETBIT K 3 1", "DEL K", "SETBIT K 1 1", "GET K", "@"),
        ("PFADD K a b c", "DEL K", "PFADD K d", "PFCOUNT K", "1"),
        ("PFADD K a b c", "DEL K", "PFADD K c d", "PFCOUNT K", "2"),
        ("PFADD K a b c;PFDEBUG TODENSE K", "DEL K", "PFADD K d", "PFCOUNT K", "1"),
        ("PFADD K a b c;PFADD {K}other d", "DEL K", "PFMERGE K {K}other", "PFCOUNT K", "1"),
        ("PFADD K a", "PFADD K b", "PFADD K c", "PFCOUNT K", "3"),
        ("PFADD K a", "SET K text", "PFADD K b", "GET K", "text"),
        ("SET K 1;APPEND K 0", "INCR K", "INCRBY K 5", "GET K", "16"),
        ("SET K 1;APPEND K 0", "DEL K", "INCR K", "GET K", "1"),
        ("INCRBY K 55", "APPEND K 1", "APPEND K 2", "GET K", "5512"),
        ("INCRBY K 55", "DEL K", "APPEND K 2", "GET K", "2"),
        ("APPEND K old", "DEL K", "SET K new XX", "EXISTS K", "0"),
        ("APPEND K old", "APPEND K !", "SET K new XX", "GET K", "new!"),
        ("SET K old;APPEND K er", "SET K new XX", "SET K newer XX", "GET K", "newer"),
    ];

    [TestMethod]
    [DataRow(Delivery.Stream, false)]
    [DataRow(Delivery.Stream, true)]
    [DataRow(Delivery.Exchange, false)]
    [DataRow(Delivery.Exchange, true)]
    [DataRow(Delivery.Unreliable, true)]
    public void ConcurrentChanges_ApplyInTimestampOrder_ToWhatNobodyRemoved(Delivery delivery, bool isFolded)
    {
        using var cluster = new ScenarioCluster(delivery);
        void run(SimulatedNode node, Func<int, string> commands)
        {
            for (int i = 0; i < Stories.Length; i++)
            {
                foreach (string command in commands(i).Split(';', StringSplitOptions.RemoveEmptyEntries))
                {
                    Assert.IsFalse(ReplyText.Read(node.Run(Words(command, i))).IsError, command);
                }
            }

            cluster.Wait(30);
        }

        run(cluster.B, static i => Stories[i].Before);
        cluster.WaitUntil(
            () => isFolded ? CountPending(cluster) == 0 : cluster.HasEqualDigests, "all nodes have the strings");
        Assert.AreEqual(isFolded, CountPending(cluster) == 0);
        cluster.Part();
        run(cluster.A, static i => Stories[i].First);
        run(cluster.C, static i => Stories[i].Second);
        cluster.Meet();
        cluster.Agree();
        cluster.WaitUntil(() => CountPending(cluster) == 0, "all edits are folded");
        for (int i = 0; i < Stories.Length; i++)
        {
            cluster.Expect(string.Join(' ', Words(Stories[i].Read, i)), Stories[i].Expected);
        }

        cluster.Check();
    }

    [TestMethod]
    public void ConnectedWriters_ThatTakeTurns_LoseNothing_AndTheirEditsAreFoldedMeanwhile()
    {
        const int Count = 600;
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Network.Latency = static (_, _) => 30;
        foreach ((int i, int bit) in Enumerable.Range(0, 1_000_000).Where(static bit => bit % 1667 == 0).Index())
        {
            SimulatedNode node = i % 2 == 0 ? cluster.A : cluster.C;
            node.Run("SETBIT", "k0", $"{bit}", "1");
            node.Run("BITFIELD", "k1", "INCRBY", "u16", "#0", "1");
            node.Run("APPEND", "k2", $"{i % 10}");
            cluster.Wait(10);
        }

        Assert.IsLessThan(Count, PendingAt(cluster.B));
        cluster.Agree();
        cluster.Expect("BITCOUNT k0", $"{Count}");
        cluster.Expect("BITFIELD_RO k1 GET u16 #0", $"{Count}");
        cluster.Expect("GET k2", string.Concat(Enumerable.Repeat("0123456789", Count / 10)));
        cluster.Check();
    }

    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    public void Edits_WhileAMemberIsAway_WaitForItsEarlierOnes_AlsoAcrossARestart(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "APPEND k0 a");
        cluster.Agree();
        cluster.Cut(cluster.C);
        cluster.Run(cluster.C, "APPEND k0 b");
        cluster.Run(cluster.A, "APPEND k0 c");
        cluster.SkipTo(3600);
        cluster.A.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        cluster.A.Crash(losesTail: false);
        cluster.Start(cluster.A);
        cluster.Wait(3000);
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("GET k0", "abc");
        cluster.WaitUntil(() => CountPending(cluster) == 0, "all edits are folded");
        cluster.Check();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Edit_ThatOvertakesItsBase_AppliesToIt(bool restarts)
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, OvertakingTests.OnlyStreams);
        cluster.Cut(cluster.B, cluster.C);
        cluster.Wait(1000);
        cluster.Run(cluster.B, "SET k base");
        cluster.Wait(300);
        cluster.Run(cluster.A, "APPEND k !", "SETRANGE k 0 c");
        cluster.Wait(300);
        if (restarts)
        {
            cluster.C.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
            cluster.C.Crash(losesTail: false);
            cluster.Start(cluster.C);
        }

        cluster.Meet();
        cluster.Agree();
        cluster.Expect("GET k", "case!");
        cluster.Check();
    }

    [TestMethod]
    public void Edit_ThatOvertakesALongerLife_EndsNothing()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, OvertakingTests.OnlyStreams);
        cluster.Run(cluster.A, "SETBIT k 9000 1", "PEXPIRE k 2500");
        cluster.Wait(300);
        cluster.Cut(cluster.B, cluster.C);
        cluster.Run(cluster.B, "PERSIST k");
        cluster.Wait(3000);
        cluster.Run(cluster.A, "SETBIT k 1 1");
        cluster.Wait(300);
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("BITCOUNT k", "2");
        cluster.Check();
    }

    [TestMethod]
    public void Edit_OfAnExpiredString_StartsFromAnEmptyOne()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Run(cluster.A, "SET k0 old", "APPEND k0 er", "PEXPIRE k0 4000");
        cluster.Agree();
        cluster.Cut(cluster.C);
        cluster.Run(cluster.A, "APPEND k0 est");
        cluster.Wait(5000);
        Assert.AreEqual("3", ScenarioCluster.Answer(cluster.A, "APPEND k0 new"));
        Assert.AreEqual("new", ScenarioCluster.Answer(cluster.A, "GET k0"));
        cluster.Meet();
        cluster.Agree();
        cluster.WaitUntil(() => CountPending(cluster) == 0, "all edits are folded");
        cluster.Expect("GET k0", "new");
        cluster.Expect("TTL k0", "-1");
        cluster.Check();
    }

    private static string[] Words(string command, int story) =>
        [.. command.Split(' ').Select(word => word == "K" ? $"k{story}" : word.Replace("{K}", $"{{k{story}}}"))];

    private static int CountPending(ScenarioCluster cluster) => cluster.Nodes.Sum(PendingAt);

    private static int PendingAt(SimulatedNode node) => Enumerable.Range(0, Stories.Length).Sum(story =>
    {
        byte[] name = System.Text.Encoding.ASCII.GetBytes($"k{story}");
        KeyspaceData data = node.Keyspace.Data;
        lock (data.ShardOf(name).Lock)
        {
            return data.ShardOf(name).Table.Find(data.HashOf(name), name)?.Value.Cell is Cell cell ? cell.PendingEdits : 0;
        }
    });
}
