using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Cluster.Tests.Reads;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Transport;

[TestClass]
public sealed class RepairInboxTests
{
    private readonly RepairInbox _inbox = new();

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task WhatWaits_IsTheLaneOfRepair_AndNothingElse()
    {
        await using var sites = new Sites();
        sites.Run("SADD s a");

        // The stream never begins, so repair does not wait for it.
        sites.Loses = static (_, message) => (MessageKind)message.Bytes[0] is MessageKind.Begin or MessageKind.Batch;
        sites.Part(sites.First, sites.Second);
        sites.Rejoin(sites.First, sites.Second);
        sites.First.Runner.Run("SET k v");
        sites.Advance(4000);

        Assert.IsGreaterThan(0, sites.Count(sites.Second, MessageKind.Joined));
        foreach ((ushort from, Outgoing sent) in sites.Sent)
        {
            Assert.AreEqual(sent.Lane == Lane.Bulk, _inbox.TryAdd(from, sent.Bytes), $"{(MessageKind)sent.Bytes[0]}");
        }
    }

    [TestMethod]
    public void Peers_TakeTurns_EachInItsOrder()
    {
        Add(1, "abc");
        Add(2, "xy");
        Assert.AreEqual("1a 2x 1b 2y 1c", string.Join(' ', TakeAll()));
    }

    [TestMethod]
    public void Connection_ThatEnded_LeavesNothingToTheNext()
    {
        Add(1, "ab");
        Add(2, "x");
        Assert.HasCount(2, _inbox.Drop(1));
        Add(1, "c");
        Assert.AreEqual("2x 1c", string.Join(' ', TakeAll()));
    }

    private void Add(ushort node, string marks) =>
        Assert.IsTrue(marks.All(mark => _inbox.TryAdd(node, [(byte)MessageKind.Records, (byte)mark])));

    private IEnumerable<string> TakeAll()
    {
        while (!_inbox.IsEmpty)
        {
            (ushort node, byte[] message) = _inbox.Take();
            yield return $"{node}{(char)message[1]}";
        }
    }
}
