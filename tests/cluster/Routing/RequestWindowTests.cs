using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Routing;

namespace Marekvs.Cluster.Tests.Routing;

/// <summary>Five commands are forwarded, and the window has room for two.</summary>
[TestClass]
public sealed class RequestWindowTests
{
    private readonly Site[] _sites = Site.Cluster(new RoutingOptions { WindowBytes = 1000 }, 1, 2);
    private readonly Site.Caller[] _callers;

    public RequestWindowTests()
    {
        _callers = [.. Enumerable.Range(0, 5).Select(_ => Sender.Send(1, new RoutedCommand(new byte[5000]) { Partition = 7 }))];
        Site.Run(1, _sites);
    }

    private Site Owner => _sites[0];

    private Site Sender => _sites[1];

    [TestMethod]
    public void CommandsThatEndBlockOrRunLong_EachMakeRoomForTheNext()
    {
        Assert.HasCount(2, Owner.Started);
        Owner.Protocol.Runs.End(Owner.Started[0], [42], written: 0);
        Site.Run(2, _sites);
        Assert.HasCount(3, Owner.Started);
        Owner.Protocol.Runs.Waits(Owner.Started[1]);
        Site.Run(3, _sites);
        Assert.HasCount(4, Owner.Started);
        Owner.LongRunning.Add(Owner.Started[2]);
        Site.Run(2000, _sites);
        CollectionAssert.AreEqual(_callers.Select(static caller => caller.Id).ToArray(), Owner.Started.Select(static run => run.Id).ToArray());
    }

    [TestMethod]
    public void WaitingCommand_IsSkippedIfAbandoned_AndOtherwiseStoppedOnceSent()
    {
        Sender.Protocol.Calls.Stop(_callers[2].Id, CallStop.Abandon);
        Sender.Protocol.Calls.Stop(_callers[3].Id, CallStop.Unblock);
        Owner.Protocol.Runs.End(Owner.Started[0], [42], written: 0);

        Site.Run(2, _sites);

        Assert.AreEqual(_callers[3].Id, Owner.Started[2].Id);
        Assert.AreEqual((Owner.Started[2], CallStop.Unblock), Owner.Stopped.Single());
    }

    [TestMethod]
    public void Disconnect_LeavesOnlySentCommandsInDoubt()
    {
        Sender.Conversations.Disconnect(1);

        Assert.AreEqual("InDoubt InDoubt NotRun NotRun NotRun", string.Join(' ', _callers.Select(static caller => caller.Reply?.End)));
    }

    [TestMethod]
    public void HungOwner_DelaysNoCommandBeyondTheTimeout_AndTheWindowReopens()
    {
        Site.Run(11_000, _sites);
        Assert.AreEqual(5, _callers.Count(static caller => caller.Reply?.End == RoutedEnd.InDoubt));

        Site.Caller next = Sender.Send(1, new RoutedCommand([1]) { Partition = 7 });
        Site.Run(11_001, _sites);

        Assert.AreEqual(next.Id, Owner.Started[2].Id);
    }
}
