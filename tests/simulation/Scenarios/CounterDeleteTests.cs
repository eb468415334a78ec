using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>A delete of many counters is one record. The resets of the other nodes' increments follow in the background.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class CounterDeleteTests
{
    private const int Counters = 2000;

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void IncrementOfAPeer_DuringTheDelete_NeverRestoresTheOldTotal(bool losesPower)
    {
        using var cluster = new ScenarioCluster(default, options => options with { LargeKeyRecords = 2000, SegmentBytes = 1024 * 1024 });
        cluster.Run(cluster.B, [.. Enumerable.Range(0, 600).Select(member => $"ZINCRBY z 10 {member}")]);
        cluster.Agree();
        cluster.A.Keyspace.MemoryMax = 2 * 1024 * 1024;
        cluster.A.Run("DEL", "z");
        cluster.B.Run("ZINCRBY", "z", "1", "7");
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.C, "ZCOUNT z 10 10") != "600", "the delete arrives");
        Assert.AreEqual("0", ScenarioCluster.Answer(cluster.C, "ZCOUNT z 10 10"));
        if (losesPower)
        {
            cluster.A.Crash(losesTail: true);
            cluster.Start(cluster.A);
        }

        cluster.Run(cluster.B, "ZINCRBY z 1 8");
        cluster.Check();
        cluster.Agree();
        cluster.Expect("ZRANGE z 0 -1 WITHSCORES", "7 1 8 1");
        cluster.Check();
    }

    [TestMethod]
    [DataRow("SET z new", false)]
    [DataRow("SET z new", true)]
    [DataRow("MSET % z new", true)]
    [DataRow("RENAME small z", true)]
    [DataRow("SUNIONSTORE z none", false)]
    [DataRow("BITOP OR z small", true)]
    [DataRow("PEXPIREAT z 1", false)]
    [DataRow("DEL % z", true)]
    public void Replacement_ResetsEveryCounter(string command, bool losesPower)
    {
        using ScenarioCluster cluster = WithCounters();
        cluster.Run(cluster.A, "SET small new");
        cluster.Run(cluster.A, command.Replace("%", string.Join(' ', Enumerable.Range(0, 100).Select(i => $"k{i}")), StringComparison.Ordinal));
        Finish(cluster, losesPower);
        cluster.Expect("STRLEN z", command.Contains("new", StringComparison.Ordinal) || command.Contains("small", StringComparison.Ordinal) ? "3" : "0");
        cluster.Run(cluster.B, "DEL z", "ZINCRBY z 1 8");
        cluster.Agree();
        cluster.Expect("ZRANGE z 0 -1 WITHSCORES", "8 1");
        cluster.Check();
    }

    /// <summary>The node that is cut off keeps the others from reaping the key.</summary>
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Write_ToAnExpiredKey_KeepsItsCountersOnlyIfRenewed(bool isRenewed)
    {
        using ScenarioCluster cluster = WithCounters();
        cluster.Run(cluster.A, "PEXPIRE z 60000");
        cluster.Agree();
        cluster.Cut(cluster.C);
        cluster.Run(cluster.C, isRenewed ? "PERSIST z" : "EXISTS z");
        cluster.Wait(60_000);

        cluster.WaitUntil(new SteppedClient(cluster.A).Send("ZINCRBY z 1 8").GoOn, "the command ends");

        cluster.Meet();
        cluster.Agree();
        cluster.Run(cluster.B, "ZINCRBY z 1 9");
        cluster.Agree();
        cluster.Expect("ZCARD z", isRenewed ? "600" : "2");
        cluster.Expect("ZMSCORE z 8 9", isRenewed ? "9 10" : "1 1");
        cluster.Check();
    }

    [TestMethod]
    public void Eviction_ResetsEveryCounter()
    {
        using ScenarioCluster cluster = WithCounters();
        Keyspace keyspace = cluster.A.Keyspace;
        var work = new Queue<Task>();
        keyspace.Context.Cluster.Leads = static _ => true;
        keyspace.Data.Jobs.Post = action =>
        {
            var task = new Task(action);
            work.Enqueue(task);
            return task;
        };
        keyspace.Eviction = new EvictionOptions { Policy = EvictionPolicy.Named("allkeys-lru"), BytesMax = 1000 };
        cluster.WaitUntil(
            () =>
            {
                while (work.TryDequeue(out Task? task))
                {
                    task.RunSynchronously();
                }

                return keyspace.Statistics.EvictedKeys == 1;
            },
            "the eviction");

        keyspace.Eviction = new EvictionOptions();
        work.ToList().ForEach(static task => task.RunSynchronously());
        cluster.Agree();
        cluster.Run(cluster.B, "ZINCRBY z 1 8");
        cluster.Agree();
        cluster.Expect("ZRANGE z 0 -1 WITHSCORES", "8 1");
    }

    /// <summary>A node that is down keeps the resets from becoming stable. </summary>
    [TestMethod]
    [DataRow("DEL K", true)]
    [DataRow("RENAME K other", false)]
    public void Delete_AtANodeThatOnlyCachesTheKey_ResetsEveryCounter(string command, bool isNodeDown)
    {
        using var cluster = new ShardedCluster(nodes: 4, adjust: static options => options with
        {
            SegmentBytes = 1024 * 1024,
            Reads = options.Reads! with { LeaseMilliseconds = 2000, RenewBeforeMilliseconds = 500 },
        });
        (MovingCluster moving, SimulatedNode node) = (cluster.Cluster, cluster.Nodes[0]);
        string key = cluster.Keys(1, "z", node)[0];
        SimulatedNode[] owners = cluster.OwnersOf(key);
        Enumerable.Range(0, Counters).ToList().ForEach(member => cluster.Run(owners[0], $"ZINCRBY {key} 10 {member}"));
        if (isNodeDown)
        {
            moving.Kill(cluster.Nodes.Except(owners).Last());
        }

        moving.Run(3000);
        moving.Active.ToList().ForEach(static member => member.Keyspace.MemoryMax = 2 * 1024 * 1024);

        cluster.Run(node, command.Replace("K", key, StringComparison.Ordinal).Replace("other", $"{{{key}}}other", StringComparison.Ordinal));
        moving.Run(500);

        cluster.Run(node, $"DEL {key}");
        cluster.Run(node, $"ZINCRBY {key} 1 7");
        moving.Run(500);
        cluster.Run(owners[0], $"ZINCRBY {key} 1 8");
        moving.Run(500);
        foreach (SimulatedNode reader in owners.Append(node))
        {
            Assert.AreEqual((2, 2), (cluster.Run(reader, $"ZCARD {key}").Number, cluster.Run(reader, $"ZCOUNT {key} 1 1").Number));
        }
    }

    private static ScenarioCluster WithCounters()
    {
        var cluster = new ScenarioCluster(default, options => options with { LargeKeyRecords = 300, SegmentBytes = 1024 * 1024, TickMilliseconds = 50 });
        cluster.Run(cluster.B, [.. Enumerable.Range(0, 600).Select(member => $"ZINCRBY z {member} {member}")]);
        cluster.Agree();
        cluster.A.Keyspace.MemoryMax = 2 * 1024 * 1024;
        return cluster;
    }

    private static void Finish(ScenarioCluster cluster, bool losesPower)
    {
        if (losesPower)
        {
            cluster.A.Crash(losesTail: true);
            cluster.Start(cluster.A);
        }

        cluster.Check();
        cluster.Agree();
    }
}
