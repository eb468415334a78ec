using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>A large key that is copied does not hold up other calls.</summary>
[TestClass]
public sealed class LargeCopyTests
{
    [TestMethod]
    public void Pieces_AreSentAsTheAskerTakesThem_AndOtherKeysPass()
    {
        const int Members = 20_000;
        using var story = new Story();
        string key = story.KeyOf(1);
        story.Run(1, $"SADD {key} {string.Join(' ', Enumerable.Range(0, Members))}");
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
}
