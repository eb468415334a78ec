using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Keys that are copied in many pieces.</summary>
[TestClass]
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

    private static string Fill(Story story)
    {
        string key = story.KeyOf(1);
        story.Run(1, $"SADD {key} {string.Join(' ', Enumerable.Range(0, Members))}");
        return key;
    }
}
