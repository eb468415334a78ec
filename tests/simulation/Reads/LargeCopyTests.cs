using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Keys that are copied in many pieces.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class LargeCopyTests
{
    private const int Members = 20_000;

    [TestMethod]
    public void Pieces_AreSentAsTheAskerTakesThem_AndOtherKeysPass()
    {
        using var story = new Story();
        string key = Fill(story);
        int pieces = 0;
        story.Cluster.Network.Holds = (_, _, message) =>
        {
            pieces += (MessageKind)message[0] == MessageKind.Fetched ? 1 : 0;
            return (MessageKind)message[0] == MessageKind.Taken;
        };

        SteppedClient client = story.Client(3).Send($"SCARD {key}");
        story.Cluster.Run(100);

        Assert.AreEqual(new ReadOptions().PiecesUnderWayMax, pieces);
        Assert.AreEqual(0, story.Run(3, $"SCARD {{{key}}}other").Number);
        Assert.AreEqual(Members, story.RunLate(client).Number);
    }

    [TestMethod]
    public void Copy_ThatTakesLongerThanIdleOnesStay_ComesOnce()
    {
        using var story = new Story(copiesStay: 100);
        string key = Fill(story);
        story.Cluster.Network.Holds = (_, _, message) => (MessageKind)message[0] == MessageKind.Taken;
        SteppedClient client = story.Client(3).Send($"SCARD {key}");
        story.Cluster.Run(200);

        Assert.AreEqual(Members, story.RunLate(client).Number);
        Assert.IsLessThan(1.5 * story.Client(1).Node.Replica.Copies.End, client.Node.Replica.Copies.End, "bytes in the journal");
    }

    [TestMethod]
    [DataRow("SET", "")]
    [DataRow("HSET", " field")]
    public void ManyKeys_AskedAtOnce_ArePinnedAFewAtATime_AndAllArrive(string command, string field)
    {
        const int ValueBytes = 60_000;
        using var story = new Story(heapBytes: 8_000_000);
        SimulatedNode owner = story.Client(1).Node;
        string[] keys = [.. Enumerable.Range(0, 60).Select(i => $"{{{story.KeyOf(1)}}}{i}")];
        Array.ForEach(keys, key => story.Run(1, $"{command} {key}{field} {new string('v', ValueBytes)}"));
        owner.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        story.Cluster.Network.Holds = (_, _, message) => (MessageKind)message[0] == MessageKind.Taken;

        SteppedClient client = story.Client(3).Send($"EXISTS {string.Join(' ', keys)}");
        story.Cluster.Run(200);

        owner.Keyspace.Data.Memory.DropClean();
        Assert.IsInRange(ValueBytes, 15 * ValueBytes, owner.Keyspace.Data.EntryBytes);
        Assert.AreEqual(keys.Length, story.RunLate(client).Number);
    }

    [TestMethod]
    public void OutdatedCopies_ThatWaitForTheirOwner_CanBeUnloaded()
    {
        const int ValueBytes = 60_000;
        using var story = new Story();
        SimulatedNode reader = story.Client(3).Node;
        string[] keys = [.. Enumerable.Range(0, 20).Select(i => $"{{{story.KeyOf(1)}}}{i}")];
        string value = new('v', ValueBytes);
        Array.ForEach(keys, key => story.Run(3, $"SET {key} {value}"));
        reader.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
        story.Cluster.Network.Holds = (from, to, _) => (from, to) == (1, 3);
        story.Cluster.Run(3100);

        SteppedClient client = story.Client(3).Send($"EXISTS {string.Join(' ', keys)}");
        story.Cluster.Run(200);

        Assert.IsFalse(client.GoOn());
        reader.Keyspace.Data.Memory.DropClean();
        Assert.IsLessThan(ValueBytes, reader.Keyspace.Data.EntryBytes);
        Assert.AreEqual(keys.Length, story.RunLate(client).Number);
    }

    private static string Fill(Story story)
    {
        string key = story.KeyOf(1);
        story.Run(1, $"SADD {key} {string.Join(' ', Enumerable.Range(0, Members))}");
        return key;
    }
}
