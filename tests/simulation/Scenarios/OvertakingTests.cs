using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>Removals that are somewhere before what they remove.</summary>
[TestClass]
public sealed class OvertakingTests
{
    [TestMethod]
    public void Removal_ThatOvertakesTheWrite_IsCarriedOutWhenTheWriteComes() => Overtake(ReplicationFault.None);

    [TestMethod]
    public void Removal_KnownFromAComparison_IsCarriedOutThoughWhoKnewItIsGone() => OutliveWitnesses(ExchangeFault.None);

    /// <summary>C has heard of a removal, and deletes the whole key before what was removed arrives.</summary>
    [TestMethod]
    public void Removal_ThatOvertakesTheWrite_OutlivesADeleteOfTheKey()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, OnlyStreams);
        cluster.Run(cluster.A, "RPUSH l old", "HSET h old v");
        cluster.Agree();
        cluster.Cut(cluster.B, cluster.C);
        cluster.Wait(1000);
        cluster.Run(cluster.B, "RPUSH l x", "HSET h f v");
        cluster.Wait(300);
        cluster.Run(cluster.A, "LREM l 0 x", "HDEL h f");
        cluster.Wait(300);
        cluster.Run(cluster.C, "DEL l h");
        cluster.Network.HealAll();
        cluster.Cut(cluster.A);
        Dot written = new(cluster.B.Keyspace.Clock.Last, cluster.B.Keyspace.Origin);
        cluster.WaitUntil(() => cluster.C.Keyspace.Context.IsApplied(KeyAddress.PartitionOf("l"u8), written), "what B wrote comes to C");
        Assert.AreEqual("0", ScenarioCluster.Answer(cluster.C, "EXISTS l h"));
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("EXISTS l h", "0");
        cluster.Check();
    }

    [TestMethod]
    public void Entry_AcknowledgedWhereItsClaimOvertookItsDelivery_IsNotGivenAgain()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, OnlyStreams);
        cluster.Run(cluster.A, "XADD s 1-1 f a", "XGROUP CREATE s g 0");
        cluster.Agree();
        cluster.Cut(cluster.A, cluster.C);
        cluster.Wait(1000);
        cluster.Run(cluster.A, "XREADGROUP GROUP g a STREAMS s >");
        cluster.Wait(300);
        cluster.Run(cluster.B, "XCLAIM s g b 0 1-1");
        cluster.Wait(300);
        Assert.AreEqual("1", ScenarioCluster.Answer(cluster.C, "XACK s g 1-1"));
        cluster.Run(cluster.C, "XREADGROUP GROUP g c STREAMS s >");
        Assert.AreEqual("", ScenarioCluster.Answer(cluster.C, "XPENDING s g - + 10"));
    }

    /// <summary>A comparison brings C a key before the stream does, and C flushes everything.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void FlushAll_OfWhatIsAheadOfTheStream_LeavesOnlyWhatItHasNotSeen(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Part();
        cluster.Wait(1000);
        cluster.Run(cluster.A, "SADD s m", "SET text v");
        foreach (string key in (string[])["s", "text"])
        {
            byte[] name = System.Text.Encoding.ASCII.GetBytes(key);
            ushort partition = KeyAddress.PartitionOf(name);
            var chunk = new RecordWriter();
            VersionVector applied = cluster.A.Replica.Partitions.AppliedIn(partition);
            cluster.A.Replica.Partitions.ReadChunk(partition, name, [], 1 << 20, chunk);
            Assert.AreEqual(ApplyOutcome.Applied, cluster.C.Replica.Partitions.Join(partition, chunk.Written, applied));
        }

        Assert.AreEqual("2", ScenarioCluster.Answer(cluster.C, "EXISTS s text"));
        cluster.Run(cluster.C, "FLUSHALL");
        cluster.Run(cluster.A, "SADD s n");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("EXISTS text", "0");
        cluster.Expect("SMEMBERS s", "n");
        cluster.Check();
    }

    /// <summary>B writes, A removes, and C hears of the removal first; nobody is there to tell it later.</summary>
    internal static void Overtake(ReplicationFault fault)
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, options => OnlyStreams(options) with { Faults = fault });
        cluster.Run(cluster.A, "RPUSH l old", "HSET h old v");
        cluster.Agree();
        cluster.Cut(cluster.B, cluster.C);
        cluster.Wait(1000);
        cluster.Run(cluster.B, "SADD s m", "RPUSH l x", "HSET h f v", "SADD t 1 2");
        cluster.Wait(300);
        cluster.Run(cluster.A, "DEL s", "LREM l 0 x", "HDEL h f", "DEL t");
        cluster.Wait(300);
        cluster.Network.HealAll();
        cluster.Cut(cluster.A);
        Dot written = new(cluster.B.Keyspace.Clock.Last, cluster.B.Keyspace.Origin);
        cluster.WaitUntil(() => cluster.C.Keyspace.Context.IsApplied(KeyAddress.PartitionOf("s"u8), written), "what B wrote comes to C");
        Assert.AreEqual("0", ScenarioCluster.Answer(cluster.C, "EXISTS s t"));
        Assert.AreEqual("old", ScenarioCluster.Answer(cluster.C, "LRANGE l 0 -1"));
        Assert.AreEqual("old", ScenarioCluster.Answer(cluster.C, "HKEYS h"));
        cluster.Meet();
        cluster.Agree();
        cluster.Check();
    }

    /// <summary>B lets a key expire that A has deleted and written anew since then.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Deadline_OfWhatWasDeletedMeanwhile_DoesNotReachWhatCameAfterIt(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "SADD s old", "SADD t old");
        cluster.Agree();
        cluster.Part();
        cluster.Wait(1000);
        cluster.Run(cluster.B, "PEXPIRE s 100", "SADD s late", "PEXPIRE t 100");
        cluster.Wait(200);
        cluster.Run(cluster.A, "DEL s t", "SADD s new", "SADD t new");
        cluster.Run(cluster.B, "DEL s");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("SMEMBERS s", "new");
        cluster.Expect("SMEMBERS t", "new");
        cluster.Check();
    }

    /// <summary>B says when a key ends and deletes it before that; C hears of both when the time has passed, and has written
    /// before and after it. A delete leaves what it has not seen, whatever was said before it.</summary>
    [TestMethod]
    [DataRow(Delivery.Stream)]
    [DataRow(Delivery.Exchange)]
    [DataRow(Delivery.Unreliable)]
    public void Deadline_CancelledInTime_TakesNothingAlongWhereItComesLate(Delivery delivery)
    {
        using var cluster = new ScenarioCluster(delivery);
        cluster.Run(cluster.A, "SADD s old", "HINCRBY h f 1");
        cluster.Agree();
        cluster.Part();
        cluster.Wait(1000);
        cluster.Run(cluster.B, "PEXPIRE s 300", "PEXPIRE h 300");
        cluster.Run(cluster.C, "SADD s before", "HINCRBY h f 10");
        cluster.Run(cluster.B, "DEL s h");
        cluster.Wait(400);
        cluster.Run(cluster.C, "SADD s after", "HINCRBY h g 1");
        cluster.Meet();
        cluster.Agree();
        cluster.Expect("SMEMBERS s", "after before");
        cluster.Expect("HGET h f", "10");
        cluster.Check();
    }

    /// <summary>Repair and relays would bring the write before its stream does.</summary>
    internal static SimulationOptions OnlyStreams(SimulationOptions options) => options with
    {
        Replication = options.Replication with { CompareMilliseconds = SimulationOptions.NeverMilliseconds, UsesRelays = false },
    };

    /// <summary>D removes what B wrote, and tells C in its stream, which has not got what B wrote; A learns of it from C, and
    /// then C and D are gone. Whoever claims to have applied a removal must carry it out.</summary>
    internal static void OutliveWitnesses(ExchangeFault fault)
    {
        using var cluster = new ScenarioCluster(Delivery.Stream, options => options with
        {
            Nodes = 4,
            ExchangeFault = fault,
            Replication = options.Replication with { UsesRelays = false },
        });
        cluster.Run(cluster.A, "RPUSH l old");
        cluster.Agree();
        cluster.Cut(cluster.B, cluster.A);
        cluster.Cut(cluster.B, cluster.C);
        cluster.Cut(cluster.A, cluster.D);
        cluster.Network.Holds = (from, to, message) => from == cluster.D.Number && (MessageKind)message[0] == MessageKind.Verdict;
        cluster.Wait(1000);
        cluster.Run(cluster.B, "SADD s m", "RPUSH l x");
        cluster.Wait(300);
        cluster.Cut(cluster.B, cluster.D);
        cluster.Wait(1000);
        cluster.Run(cluster.D, "DEL s", "LREM l 0 x");
        Dot removal = new(cluster.D.Keyspace.Clock.Last, cluster.D.Keyspace.Origin);
        cluster.WaitUntil(
            () => cluster.A.Keyspace.Context.IsApplied(KeyAddress.PartitionOf("s"u8), removal), "A takes over what C says of D");
        cluster.C.Crash(losesTail: false);
        cluster.D.Crash(losesTail: false);
        cluster.Release();
        cluster.Network.HealAll();
        cluster.Agree();
        cluster.Expect("EXISTS s", "0");
        cluster.Expect("LRANGE l 0 -1", "old");
        cluster.Check();
    }
}
