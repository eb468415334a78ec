using Marekvs.Cluster.Gossip.AntiEntropy;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>The links of a cut come back one after the other. A client of node 3 has written at node 1 a key of node 2, which
/// node 3 meets first.</summary>
[TestClass]
public sealed class HealTests : IDisposable
{
    private readonly Story _story = new();
    private readonly SteppedClient _client;
    private readonly string _key;

    public HealTests()
    {
        (_client, _key) = (_story.Client(3), _story.KeyOf(2));
        SteppedClient routed = _story.Client(1);
        _story.Cluster.CutOff(_story.Cluster.Nodes[1]);
        _story.Cluster.Run(900);
        _story.Finish(routed.Send($"RPUSH {_key} x"));
        _client.Node.Keyspace.NoteWriteElsewhere(_client.Ticket, node: 1, routed.Ticket.JournalPosition, partition: null);
        HealButForOneLink();
    }

    [TestMethod]
    public void Read_WaitsUntilTheOwnerHasMetTheThirdNode()
    {
        _client.Send($"LLEN {_key}");
        Assert.IsFalse(_story.Cluster.RunUntil(_client.GoOn, 1000));
        Assert.AreEqual(0, _story.Run(3, $"LLEN {_key}").Number, "other clients do not wait");

        _story.Cluster.Heal();
        Assert.AreEqual(1, _story.Finish(_client).Number);
    }

    [TestMethod]
    public void ThirdNode_ThatStaysAway_IsWaitedForOnce()
    {
        Assert.IsFalse(_story.Finish(_client.Send($"LLEN {_key}")).IsError);

        _story.Cluster.CutOff(_client.Node);
        _story.Cluster.Run(900);
        HealButForOneLink();
        _client.Send($"LLEN {_key}");
        Assert.IsTrue(_story.Cluster.RunUntil(_client.GoOn, new ReplicationOptions().ExpectedMilliseconds / 2));
    }

    public void Dispose() => _story.Dispose();

    private void HealButForOneLink()
    {
        _story.Cluster.Heal();
        _story.Cluster.Network.Cut(1, 2);
        _story.Cluster.Await(() => _client.Node.Replicator.Sessions.All(session => session is { IsConnected: true, HasReported: true }));
    }
}
