using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Messaging;
using Marekvs.Cluster.Gossip.Placement;
using Marekvs.Cluster.Gossip.Publishing;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Tests.Publishing;

/// <summary>A subscription is confirmed once the connected nodes of the region know of it.</summary>
[TestClass]
public sealed class AnnouncementTests
{
    private readonly Site _a = new(1);
    private readonly Site _b = new(2);
    private readonly Site _c = new(3);

    [TestInitialize]
    public void Connect() => Site.Connect(_a, _b, _c);

    [TestMethod]
    [DataRow(SubscriptionKind.Channel, "news", SubscriptionKind.Channel)]
    [DataRow(SubscriptionKind.Pattern, "n*", SubscriptionKind.Channel)]
    [DataRow(SubscriptionKind.Shard, "news", SubscriptionKind.Shard)]
    public void Subscription_IsConfirmed_OnlyWhenEveryPeerWouldSendItsMessages(SubscriptionKind kind, string name, SubscriptionKind published)
    {
        Site.Client first = _a.Subscribe(kind, name);
        RunWithoutC(now: 1);
        Site.Client second = _a.Subscribe(kind, name);
        RunWithoutC(now: 2);
        Assert.IsFalse(first.IsConfirmed || second.IsConfirmed);

        Run(now: 3);
        Assert.IsTrue(first.IsConfirmed && second.IsConfirmed);
        _c.Publish("news", "m", published);
        Run(now: 3);
        CollectionAssert.AreEqual(new[] { "m" }, first.Messages);
    }

    [TestMethod]
    public void AcknowledgedSubscription_IsConfirmedAtOnce_UntilItHasEnded()
    {
        Site.Client first = _a.Subscribe(SubscriptionKind.Channel, "known");
        Run(now: 1);
        Assert.IsFalse(_a.Subscribe(SubscriptionKind.Channel, "new").IsConfirmed);
        Site.Client second = _a.Subscribe(SubscriptionKind.Channel, "known");
        Assert.IsTrue(second.IsConfirmed);

        _a.Hub.Leave(first);
        _a.Hub.Leave(second);
        RunWithoutC(now: 1 + OwnInterest.ResendMilliseconds);
        Assert.IsFalse(_a.Subscribe(SubscriptionKind.Channel, "known").IsConfirmed);
    }

    [TestMethod]
    public void Subscription_ThatEndsBeforeItIsAnnounced_IsConfirmedToo()
    {
        Site.Client client = _a.Subscribe(SubscriptionKind.Channel, "news");
        _a.Hub.Leave(client);
        Run(now: 1);
        Run(now: 1);
        Assert.IsTrue(client.IsConfirmed);
    }

    [TestMethod]
    public void ManyChannels_ShareOneRound()
    {
        var client = new Site.Client();
        for (int i = 0; i < 10_000; i++)
        {
            _a.Hub.Subscribe(client, SubscriptionKind.Channel, Encoding.ASCII.GetBytes($"c{i}"));
        }

        Run(now: 1);
        Assert.IsTrue(client.IsConfirmed);
        Assert.AreEqual(1, _b.Sent.Count(kind => kind == MessageKind.AnnouncedAck));
    }

    [TestMethod]
    public void HungPeer_DelaysOneSubscription_AndIsAwaitedAgainOnceItAnswers()
    {
        Site.Client first = _a.Subscribe(SubscriptionKind.Channel, "first");
        RunWithoutC(now: 0);
        RunWithoutC(now: AnnouncementRounds.TimeoutMilliseconds - 1);
        Assert.IsFalse(first.IsConfirmed);
        RunWithoutC(now: AnnouncementRounds.TimeoutMilliseconds);
        Site.Client second = _a.Subscribe(SubscriptionKind.Channel, "second");
        RunWithoutC(now: AnnouncementRounds.TimeoutMilliseconds);
        Assert.IsTrue(first.IsConfirmed && second.IsConfirmed);

        Run(now: 600);
        Site.Client third = _a.Subscribe(SubscriptionKind.Channel, "third");
        RunWithoutC(now: 600);
        Assert.IsFalse(third.IsConfirmed);
    }

    [TestMethod]
    public void Peer_ThatReconnectsMeanwhile_IsNotAwaited_AndSendsEverythingUntilItHasTheList()
    {
        Site.Client client = _a.Subscribe(SubscriptionKind.Channel, "news");
        RunWithoutC(now: 1);
        _c.Inbox.Clear();
        foreach ((Site one, Site other) in new[] { (_a, _c), (_c, _a) })
        {
            one.Conversations.Disconnect(other.Number);
            one.Conversations.Connect(other.Number, 1);
        }

        RunWithoutC(now: 1);
        Assert.IsTrue(client.IsConfirmed);
        _c.Publish("news", "m");
        Run(now: 1);
        CollectionAssert.AreEqual(new[] { "m" }, client.Messages);
    }

    [TestMethod]
    public void OtherRegions_AreNotAwaited()
    {
        OwnerTable owners = Rendezvous.Place([new PlacementNode(1, "")], 1);
        ClusterMember member(ushort node) => new(new Origin(node, 1), node == 1, MemberState.Active) { Region = node == 1 ? "eu" : "us" };
        _a.Conversations.Follow(new ClusterView(1, [member(1), member(2), member(3)], 1, owners, owners), 0);
        Assert.IsTrue(_a.Subscribe(SubscriptionKind.Channel, "news").IsConfirmed);
    }

    [TestMethod]
    public void Stop_EndsAllWaits()
    {
        Site.Client sent = _a.Subscribe(SubscriptionKind.Channel, "sent");
        RunWithoutC(now: 1);
        Site.Client unsent = _a.Subscribe(SubscriptionKind.Channel, "unsent");
        _a.Publication.Rounds.Stop();
        Assert.IsTrue(sent.IsConfirmed && unsent.IsConfirmed && _a.Subscribe(SubscriptionKind.Channel, "later").IsConfirmed);
    }

    private void Run(long now) => Site.Run(now, _a, _b, _c);

    private void RunWithoutC(long now)
    {
        _c.IsHung = true;
        Run(now);
        _c.IsHung = false;
    }
}
