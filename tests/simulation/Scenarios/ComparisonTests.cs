using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>What comes to a partition while it is compared.</summary>
[TestClass]
public sealed class ComparisonTests
{
    /// <summary>
    /// B has written an element and C removed it, of which A has not heard. B comes back with an empty disk and asks C,
    /// which has nothing either; until the answer is there, A has brought the element. Whoever claims to have applied the
    /// removal must have carried it out.
    /// </summary>
    /// <param name="held">What of C's answer is late, like the beginning of its stream.</param>
    /// <param name="other">A key that C has beside it, so that the partition is looked at closer; or none.</param>
    [TestMethod]
    [DataRow((int)MessageKind.Verdict, "")]
    [DataRow((int)MessageKind.Records, "{p}other")]
    public void Element_ThatComesWhileTheRemoverIsAsked_StaysRemoved(int held, string other)
    {
        const string Key = "{p}s";
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Run(cluster.B, $"SADD {Key} m");
        cluster.Agree();
        cluster.Cut(cluster.A, cluster.C);
        cluster.Wait(1000);
        cluster.B.Crash(losesTail: true);
        cluster.B.Wipe();
        cluster.Run(cluster.C, $"SREM {Key} m");
        Dot removal = new(cluster.C.Keyspace.Clock.Last, cluster.C.Keyspace.Origin);
        if (other.Length > 0)
        {
            cluster.Run(cluster.C, $"SET {other} v");
        }

        cluster.Cut(cluster.A);
        cluster.Network.Holds = (from, to, message) => from == cluster.C.Number && to == cluster.B.Number &&
            (message[0] == held || (MessageKind)message[0] == MessageKind.Begin);
        cluster.Start(cluster.B);
        cluster.WaitUntil(() => cluster.Network.HasHeld((byte)held), "C answers B");
        cluster.Network.HealAll();
        cluster.Cut(cluster.A, cluster.C);
        cluster.WaitUntil(() => ScenarioCluster.Answer(cluster.B, $"SMEMBERS {Key}") == "m", "A brings the element");
        cluster.Release();
        ushort partition = KeyAddress.PartitionOf(System.Text.Encoding.ASCII.GetBytes(Key));
        cluster.WaitUntil(() => cluster.B.Keyspace.Context.IsApplied(partition, removal), "B has what C did");
        Assert.AreEqual("", ScenarioCluster.Answer(cluster.B, $"SMEMBERS {Key}"));

        // Nobody else can tell of the removal any more.
        cluster.C.Crash(losesTail: true);
        cluster.C.Wipe();
        cluster.Start(cluster.C);
        cluster.Meet();
        cluster.Agree();
        cluster.Expect($"SMEMBERS {Key}", "");
        cluster.Check();
    }

    /// <summary>A comparison changes only the node that asks, so a partition differs until the peer has asked too.</summary>
    [TestMethod]
    public void Partitions_BehindMoreThanARoundTakes_ThatGoOnDiffering_HaveTheirTurn()
    {
        using var cluster = new ScenarioCluster(Delivery.Exchange);
        string[] tags = [.. Enumerable.Range(0, 2 * new ReplicationOptions().CloserPartitions).Select(i => $"{{{i}}}")];
        cluster.Part();
        cluster.Run(cluster.A, "MSET " + string.Join(' ', tags.Select(tag => $"{tag}a v")));
        cluster.Run(cluster.B, "MSET " + string.Join(' ', tags.Select(tag => $"{tag}b v")));
        cluster.Network.Holds = (from, _, message) => from == cluster.B.Number && message[0] == (byte)MessageKind.Roots;
        cluster.Meet();
        cluster.Cut(cluster.C);

        cluster.WaitUntil(() => tags.All(tag => ScenarioCluster.Answer(cluster.A, $"GET {tag}b") == "v"), "A has what B wrote");
    }

    [TestMethod]
    public void Keys_ThatTakeLongerToListThanAPeerIsWaitedFor_AreCompared()
    {
        using var cluster = new ScenarioCluster(Delivery.Exchange);
        cluster.Cut(cluster.B);
        cluster.Run(cluster.A, "SET k v");
        cluster.B.Reader.Milliseconds = new ReplicationOptions().CompareTimeoutMilliseconds + 1000;
        cluster.Meet();
        cluster.Wait(40_000);
        cluster.Expect("GET k", "v");
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(10_000, 0)]
    [DataRow(0, 6000)]
    public void Peer_ThatTakesLongerForEachAnswerThanItIsWaitedFor_IsCompared(int diskMilliseconds, int networkMilliseconds)
    {
        using var cluster = new ScenarioCluster(Delivery.Exchange);
        cluster.Cut(cluster.A);
        cluster.Run(cluster.A, "SET k v");
        cluster.Meet();
        cluster.A.Reader.Milliseconds = diskMilliseconds;
        cluster.Network.Slow(cluster.A.Number, networkMilliseconds);
        cluster.Wait(150_000);
        cluster.Expect("GET k", "v");
    }
}
