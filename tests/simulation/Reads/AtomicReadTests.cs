using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Multi-key reads see transactions whole, and block no writer.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class AtomicReadTests
{
    /// <summary>Each is applied to all keys of a group in one transaction. Those that remove have a single writer.</summary>
    private static readonly (int Writers, string Read, string[] Writes)[] Workloads =
    [
        (3, "GET {0}", ["SET {0} {1}"]),
        (1, "GET {0}", ["SET {0} {1} EX 1000", "DEL {0}", "SET {0} {1}"]),
        (3, "SCARD {0}", ["SADD {0} {1}"]),
        (1, "HLEN {0}", ["HSET {0} {1} v", "HSET {0} f {1}", "HSET {0} {1} v", "DEL {0}"]),
        (1, "ZRANGE {0} -1 -1 WITHSCORES", ["ZADD {0} {1} a", "ZADD {0} {1} b", "DEL {0}"]),
        (2, "LLEN {0}", ["RPUSH {0} {1}", "LPUSH {0} {1}"]),
    ];

    [TestMethod]
    public void ManySeeds_UnderContinuousWrites_ReadsAreAtomic_AndNoWriterWaits()
    {
        List<string> faults = Seeds.RunNamed(
            "MAREKVS_ATOMIC_SEED", "MAREKVS_ATOMIC_SEEDS", TestSize.Of(2, 8, whenLong: 600), seed => (Run(seed, nameof(ReadFault.None)), []));

        Assert.IsEmpty(faults, string.Join('\n', faults));
    }

    [TestMethod]
    public void WithoutValidation_ReadsAreFractured() => Assert.StartsWith("fractured", Run(seed: 6, nameof(ReadFault.SkipValidation)));

    [TestMethod]
    public void Repair_OfBusyPartitions_FracturesReadsOnlyIfItOvertakesTheStreams()
    {
        int seed = Enumerable.Range(0, 20).Select(static i => 20 + (30 * i)).FirstOrDefault(
            static seed => Run(seed, nameof(ReadFault.None), ExchangeFault.OvertakeStreams)?.StartsWith("fractured", StringComparison.Ordinal) == true);

        Assert.AreNotEqual(0, seed);
        Assert.IsNull(Run(seed, nameof(ReadFault.None)));
    }

    [TestMethod]
    public void Script_ThatDiscoversAKey_ReadsItInTheSameSnapshot()
    {
        using var rig = new ShardedCluster();
        (SimulatedNode reader, string[] keys) = (rig.Nodes[0], rig.Keys(4, "k", rig.Nodes[0]));
        string script = $"return {{{string.Join(", ", keys.Select(key => $"redis.call('GET', '{key}')"))}}}";
        WriteAtEveryStep(rig, n => [.. keys.Select(key => $"SET {key} {n}")]);

        for (int i = 0; i < 10; i++)
        {
            Assert.ContainsSingle(rig.Run(reader, $"EVAL_RO \"{script}\" 0").Texts.Distinct());
        }

        Assert.AreEqual(0, rig.Locks);
    }

    [TestMethod]
    public void Read_AfterASnapshot_IsNotOlder()
    {
        using var rig = new ShardedCluster();
        (SimulatedNode reader, string[] keys) = (rig.Nodes[0], rig.Keys(4, "k", rig.Nodes[0]));
        WriteAtEveryStep(rig, n => [.. keys.Select(key => $"SET {key} {n}")]);

        for (int i = 0; i < 20; i++, rig.Cluster.Step())
        {
            long seen = rig.Run(reader, $"MGET {string.Join(' ', keys)}").Parts[0].Number;
            Assert.IsGreaterThanOrEqualTo(seen, keys.Min(key => rig.Run(reader, $"GET {key}").Number));
        }

        Assert.IsGreaterThan(0, reader.Reads!.Validator.Repairs);
    }

    [TestMethod]
    public void TrackedRead_OfASnapshot_IsInvalidatedAtOnce()
    {
        using var rig = new ShardedCluster();
        (var client, string[] keys) = (new SteppedClient(rig.Nodes[0]) { TracksReads = true }, rig.Keys(4, "k", rig.Nodes[0]));
        WriteAtEveryStep(rig, n => [.. keys.Select(key => $"SET {key} {n}")]);
        rig.Run(client.Node, $"MGET {string.Join(' ', keys)}");
        rig.Cluster.Await(() => !client.Send($"MGET {string.Join(' ', keys)}").GoOn());
        rig.Cluster.Run(500);
        var invalidations = new Invalidations();
        client.Node.Keyspace.Observer = invalidations;

        Assert.IsTrue(client.GoOn());
        Assert.AreEqual(keys.Length, invalidations.Count);
    }

    [TestMethod]
    public void Keys_TooLargeForASnapshot_AreStillReadWhole()
    {
        using var rig = new ShardedCluster();
        (SimulatedNode reader, string[] keys) = (rig.Nodes[0], rig.Keys(4, "k", rig.Nodes[0]));
        string large = rig.Cluster.Keys("large").First(key => rig.OwnersOf(key)[0] == reader);
        rig.Run(reader, $"SETRANGE {large} {Limits.SnapshotBytesMax} x");
        WriteAtEveryStep(rig, n => [.. keys.Select(key => $"SET {key} {n}")]);

        for (int i = 0; i < 3; i++, rig.Cluster.Run(100))
        {
            Assert.ContainsSingle(rig.Run(reader, [$"STRLEN {large}", .. keys.Select(key => $"GET {key}")]).Texts[1..].Distinct());
        }

        Assert.IsGreaterThan(0, reader.Reads!.Validator.Repairs);
    }

    private static void WriteAtEveryStep(ShardedCluster rig, Func<long, string[]> transaction)
    {
        var writer = new SteppedClient(rig.Nodes[1]);
        rig.Cluster.Network.DelayMax = 40;
        rig.Cluster.Stepped = () => _ = writer.GoOn() && writer.Send(transaction(rig.Cluster.Now)).GoOn();
        rig.Cluster.Run(300);
    }

    private static string? Run(int seed, string fault, ExchangeFault repairFault = ExchangeFault.None)
    {
        var random = new Random(seed);
        using var rig = new ShardedCluster(nodes: 5, fault, seed, defersApplies: seed % 7 < 4, adjust: options => options with
        {
            ExchangeFault = repairFault,
            Replication = seed % 5 == 0 ? options.Replication with { RestlessPartitions = Limits.Partitions } : options.Replication,
        });
        (int count, string read, string[] writes) = Workloads[seed % Workloads.Length];
        string[] keys = rig.Keys(4, $"k{seed}");
        string[] onAllKeys(string command, long number) => [.. keys.Select(key => string.Format(null, command, key, number))];
        SteppedClient[] writers = [.. rig.Nodes.Take(count).Select(node => new SteppedClient(node))];
        SteppedClient[] readers = [.. rig.Nodes.Select(node => new SteppedClient(node))];
        Array.ForEach(writers, writer => rig.Finish(writer.Send(onAllKeys(read, 0))));
        rig.Cluster.Network.DelayMax = random.Next(15, 60);
        int[] reads = new int[readers.Length];
        for (long written = 0; written < 200 * count; rig.Cluster.Step())
        {
            if (!Array.TrueForAll(writers, writer => writer.Send(onAllKeys(writes[random.Next(writes.Length)], ++written)).GoOn()))
            {
                return "a writer waits";
            }

            foreach ((int index, SteppedClient reader) in readers.Index().Where(reader => reader.Item.GoOn()))
            {
                string[] values = [.. reader.Reply?.Parts.Select(part => part.Text + string.Join(' ', part.Texts)) ?? [""]];
                if (values.Distinct().Count() != 1)
                {
                    return $"fractured read at {reader.Node}: {string.Join(", ", values)}";
                }

                reads[index]++;
                reader.Send(onAllKeys(read, 0));
            }
        }

        return reads.Min() < 5 ? $"a reader starves: {string.Join(' ', reads)}" : rig.Locks > 0 ? "a read took a lock" : null;
    }

    private sealed class Invalidations : KeyspaceObserver
    {
        public Invalidations() => IsWatching = true;

        public int Count { get; private set; }

        public override void Changed(ISession? by, IReadOnlyList<byte[]> names) => Count += names.Count;

        public override void Flushed(ISession? by) => Assert.Fail("nothing is flushed");
    }
}
