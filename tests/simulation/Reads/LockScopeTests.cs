using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Locks and barriers involve the replicas and the possible writers of their keys, and that is enough.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class LockScopeTests
{
    private const string CountAll =
        "local r = {} for i, k in ipairs(KEYS) do r[i] = (redis.call('GET', k) or 0) + 1 redis.call('SET', k, r[i]) end return r";

    [TestMethod]
    public void ManySeeds_OverlappingScripts_NeverCountTwice()
    {
        List<string> faults = Seeds.RunNamed("MAREKVS_LOCK_SEED", "MAREKVS_LOCK_SEEDS", TestSize.Of(2, 4, whenLong: 300), seed => (Count(seed), []));

        Assert.IsEmpty(faults, string.Join('\n', faults));
    }

    [TestMethod]
    [DataRow(nameof(ReadFault.None), "SET {0} v", 0)]
    [DataRow(nameof(ReadFault.None), "SADD {0} v", 0)]
    [DataRow(nameof(ReadFault.IgnorePermits), "SET {0} v", 1)]
    public void Lock_WaitsForTheBlindWriteOfANonOwner(string fault, string write, int wasAbsent)
    {
        using var rig = new ShardedCluster(fault: fault);
        (SimulatedNode locker, SimulatedNode writer) = (rig.Nodes[0], rig.Nodes[1]);
        string[] keys = rig.Keys(2, "k", locker, writer);
        rig.Cluster.Network.Holds = (from, _, message) => from == writer.Number && message[0] == (byte)MessageKind.Batch;
        rig.Run(writer, string.Format(null, write, keys[0]));

        SteppedClient client = new SteppedClient(locker).Send($"MSETNX {keys[0]} 1 {keys[1]} 1");
        rig.Cluster.RunUntil(client.GoOn, 300);
        rig.Cluster.Network.Release(rig.Cluster.Now);

        Assert.AreEqual(wasAbsent, rig.Finish(client).Number);
    }

    [TestMethod]
    [DataRow(0)]
    [DataRow(1)]
    public void Lock_WaitsForTheBlindWriteOfANonOwner_WhenAReplicaIsLostBeforeItAnswers(int lostOwner)
    {
        using var rig = new ShardedCluster();
        (SimulatedNode locker, SimulatedNode writer) = (rig.Nodes[0], rig.Nodes[1]);
        string[] keys = rig.Keys(2, "k", locker, writer);
        SimulatedNode lost = rig.OwnersOf(keys[0])[lostOwner];
        rig.Cluster.Network.Silence = 500;
        rig.Cluster.Network.Holds = (from, to, message) => (from == writer.Number && message[0] == (byte)MessageKind.Batch) ||
            (to == lost.Number && message[0] == (byte)MessageKind.Fence);
        rig.Run(writer, $"SET {keys[0]} v");

        SteppedClient client = new SteppedClient(locker).Send($"MSETNX {keys[0]} 1 {keys[1]} 1");
        Assert.IsFalse(rig.Cluster.RunUntil(client.GoOn, 100));
        rig.Cluster.Kill(lost);
        rig.Cluster.RunUntil(client.GoOn, 2000);
        rig.Cluster.Network.Release(rig.Cluster.Now);

        Assert.AreEqual(0, rig.Finish(client).Number);
    }

    [TestMethod]
    [DataRow(nameof(ReadFault.None), 0, false)]
    [DataRow(nameof(ReadFault.None), 2, false)]
    [DataRow(nameof(ReadFault.PermitWhileLocked), 0, true)]
    public void NewUser_OfALockedKey_MayReadButNotWrite(string fault, int readsBefore, bool writesDuringLock)
    {
        using var rig = new ShardedCluster(fault: fault);
        (SimulatedNode locker, SimulatedNode user) = (rig.Nodes[0], rig.Nodes[1]);
        string[] keys = rig.Keys(2, "k", locker, user);
        rig.Run(locker, $"EXISTS {keys[0]} {keys[1]}");
        SteppedClient locked = new SteppedClient(locker).Send($"MSETNX {keys[0]} 1 {keys[1]} 1");
        rig.Cluster.Run(100);
        for (int i = 0; i < readsBefore; i++)
        {
            Assert.IsLessThan(50, rig.Time(user, $"GET {keys[0]}"));
        }

        SteppedClient writer = new SteppedClient(user).Send($"SET {keys[0]} later");

        Assert.AreEqual(writesDuringLock, rig.Cluster.RunUntil(writer.GoOn, 300));
        rig.Finish(locked);
        rig.Finish(writer);
        Assert.AreEqual("later", rig.Run(user, $"GET {keys[0]}").Text);
    }

    [TestMethod]
    public void Lock_NoLongerInvolvesAWriter_WhosePermitHasEnded()
    {
        using var rig = new ShardedCluster();
        (SimulatedNode locker, SimulatedNode writer) = (rig.Nodes[0], rig.Nodes[1]);
        string[] keys = rig.Keys(2, "k", locker, writer);
        rig.Run(writer, $"SET {keys[0]} v");
        rig.Cluster.Run(5000);

        Assert.AreEqual(0, rig.Run(locker, $"MSETNX {keys[0]} 1 {keys[1]} 1").Number);
        Assert.AreEqual(0, rig.Traffic.Messages(flow => flow.Kind == MessageKind.Fence && flow.To == writer.Number));
    }

    [TestMethod]
    [DataRow(nameof(ReadFault.None), true, true)]
    [DataRow(nameof(ReadFault.None), false, true)]
    [DataRow(nameof(ReadFault.IgnorePermits), false, false)]
    public void StreamReader_BesideWritersAtNonOwners_SkipsNothing(string fault, bool readsAtOwner, bool isComplete)
    {
        using var rig = new ShardedCluster(fault: fault);
        string key = rig.Keys(1, "s", rig.Nodes[..3])[0];
        SimulatedNode reader = readsAtOwner ? rig.OwnersOf(key)[0] : rig.Nodes[0];
        SteppedClient[] writers = [new(rig.Nodes[1]), new(rig.Nodes[2]), new(rig.OwnersOf(key)[1])];
        rig.Cluster.Network.Slow(rig.Nodes[1].Number, 150);
        rig.Cluster.Stepped = () => Array.ForEach(writers, writer => _ = writer.GoOn() && writer.Send($"XADD {key} * f v").GoOn());

        List<string> read = [];
        while (read.Count < 300)
        {
            ReplyText reply = rig.Run(reader, $"XREAD BLOCK 0 STREAMS {key} {read.LastOrDefault("0")}");
            read.AddRange(reply.Parts[0].Parts[1].Parts.Select(entry => entry.Parts[0].Text!));
        }

        rig.Cluster.Run(500);
        Assert.AreEqual(isComplete, rig.Run(reader, $"XRANGE {key} - {read[^1]}").Parts.Count == read.Count);
        Assert.AreEqual(0, rig.Locks);
    }

    private static string? Count(int seed)
    {
        var random = new Random(seed);
        using var rig = new ShardedCluster(nodes: 8, seed: seed);
        string[] tags = rig.Keys(4, $"k{seed}");
        (rig.Cluster.Network.DelayMax, rig.Cluster.Network.Duplication) = (random.Next(5, 40), seed % 2 * 3);
        var counted = new HashSet<(string Key, long Number)>();

        // New keys in each round, so that the requesters do not know of each other.
        for (int round = 0; round < 12; round++)
        {
            string[] pick() => [.. tags.OrderBy(_ => random.Next()).Take(2).Select(tag => $"{{{tag}}}{round}")];
            (string[] Keys, SteppedClient Client)[] calls = [.. random.GetItems(rig.Nodes, 5).Select(node => (pick(), new SteppedClient(node)))];
            Array.ForEach(calls, call => call.Client.Send($"EVAL \"{CountAll}\" 2 {string.Join(' ', call.Keys)}"));
            rig.Cluster.RunUntil(() => calls.Count(call => call.Client.GoOn()) == calls.Length, 5000);
            if (!Array.TrueForAll(calls, call => call.Client.Reply is { IsError: false } reply &&
                call.Keys.Zip(reply.Parts.Select(part => part.Number)).All(counted.Add)))
            {
                return $"in round {round} a script failed or repeated a number: " +
                    string.Join(", ", calls.Select(call => call.Client.Reply?.Text ?? string.Join(' ', call.Client.Reply?.Texts ?? ["none"])));
            }
        }

        return null;
    }
}
