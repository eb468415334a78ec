using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Routing;

namespace Marekvs.Cluster.Tests.Routing;

/// <summary>Three forwarded commands are running, and one large reply fills the window.</summary>
[TestClass]
public sealed class ReplyWindowTests
{
    private const int ReplyBytes = 100_000;

    private static readonly RoutedCommand Pop = new([1]) { Partition = 7 };

    private readonly Site[] _sites = Site.Cluster(new RoutingOptions { HeldBytesMax = ReplyBytes }, 1, 2);
    private readonly Site.Caller[] _callers;

    public ReplyWindowTests()
    {
        _callers = [.. Enumerable.Range(0, 3).Select(_ => Sender.Send(1, Pop))];
        Site.Run(1, _sites);
    }

    private Site Owner => _sites[0];

    private Site Sender => _sites[1];

    [TestMethod]
    public void ReplyOfAnAbandonedCall_IsDropped_AndHoldsUpNoLaterCommand()
    {
        Sender.Protocol.Calls.Stop(_callers[0].Id, CallStop.Abandon);
        Site.Run(2, _sites);

        Owner.Protocol.Runs.End(Owner.Started[0], new byte[10 * ReplyBytes], written: 0);
        Sender.Send(1, Pop);
        Site.Run(3, _sites);

        Assert.HasCount(4, Owner.Started);
        Assert.IsNull(Reserve(1));
    }

    [TestMethod]
    public void LargeReply_HoldsTheWindow_UntilItsClientHasIt()
    {
        Assert.IsNull(Reserve(0));
        (Task second, Task third) = (Reserve(1)!, Reserve(2)!);
        Owner.End = 200;
        Owner.Protocol.Runs.End(Owner.Started[0], new byte[ReplyBytes], written: 200);
        Site.Run(2, _sites);
        Assert.IsFalse(second.IsCompleted, "the reply waits for its write to replicate");

        Sender.TakeIn(Owner, 200);
        Site.Run(3, _sites);

        Assert.HasCount(ReplyBytes, _callers[0].Reply!.Value.Bytes);
        Assert.AreEqual((true, false), (second.IsCompleted, third.IsCompleted));
        Assert.IsNull(Reserve(1));
    }

    [TestMethod]
    [DataRow("ends with a small reply")]
    [DataRow("is refused")]
    [DataRow("blocks")]
    [DataRow("is abandoned")]
    [DataRow("loses its connection")]
    public void Reservation_Ends_WhenItsCall(string happens)
    {
        Assert.IsNull(Reserve(0));
        Task next = Reserve(1)!;
        Action act = happens switch
        {
            "ends with a small reply" => () => Owner.Protocol.Runs.End(Owner.Started[0], [42], written: 0),
            "is refused" => () => Owner.Protocol.Runs.End(Owner.Started[0], reply: null, written: 0),
            "blocks" => () => Owner.Protocol.Runs.Waits(Owner.Started[0]),
            "is abandoned" => () => Sender.Protocol.Calls.Stop(_callers[0].Id, CallStop.Abandon),
            _ => () => Owner.Conversations.Disconnect(2),
        };

        act();
        Site.Run(2, _sites);

        Assert.IsTrue(next.IsCompleted);
    }

    [TestMethod]
    public void TwoGrowingReplies_DoNotWaitForEachOther()
    {
        Assert.IsNull(Reserve(0, ReplyBytes / 4));
        Assert.IsNull(Reserve(1));

        Assert.IsNotNull(Reserve(0));
        Assert.IsNull(Reserve(1, 100 * ReplyBytes));
    }

    private Task? Reserve(int call, int bytes = ReplyBytes) => Owner.Started[call].Replies.Reserve(Owner.Started[call].Id, bytes);
}
