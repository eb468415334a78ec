using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Three nodes that keep a part each, and their clients.</summary>
internal sealed class Story : IDisposable
{
    private readonly long _until;

    public Story(
        string fault = nameof(ReadFault.None), int replicas = 1, bool keepAll = false, long copiesStay = 60_000, long heapBytes = long.MaxValue,
        ExchangeFault exchangeFault = ExchangeFault.None)
    {
        var reads = new ReadOptions
        {
            Budget = new PeerBudget(() => heapBytes),
            Fault = Enum.Parse<ReadFault>(fault),
            DropAfterMilliseconds = copiesStay,
            LeaseMilliseconds = copiesStay,
            RenewBeforeMilliseconds = copiesStay / 4,
        };
        Cluster = new MovingCluster(MovingOptions.AllPartitions with { Reads = reads, ExchangeFault = exchangeFault }, replicas);
        Cluster.Form(3, keepAll);
        if (!keepAll)
        {
            Cluster.Settle();
        }

        Cluster.Run(500);
        _until = Cluster.Now + 60_000;
    }

    public MovingCluster Cluster { get; }

    public SteppedClient Client(int node) => new(Cluster.Active.Single(active => active.Number == node));

    public string KeyOf(ushort owner) => Enumerable.Range(1, 100).Select(i => $"key{i}")
        .First(key => Cluster.Owners.Owns(MovingCluster.PartitionOf(key), owner));

    public void HoldStream(ushort from, ushort to) => Cluster.Network.Holds =
        (sender, receiver, bytes) => (sender, receiver, (MessageKind)bytes[0]) == (from, to, MessageKind.Batch);

    public void Restart(int node, bool keepsAll)
    {
        Cluster.Nodes[node - 1].Keeps = keepsAll ? Keeping.All : null;
        Cluster.Leave(Cluster.Nodes[node - 1], backAfter: 100);
        Cluster.Await(() => !Cluster.IsOnTheMove);
    }

    public void Step()
    {
        Assert.IsLessThan(_until, Cluster.Now, "the story ends");
        Cluster.Step();
    }

    public ReplyText Run(int node, params string[] lines) => Finish(Client(node).Send(lines));

    /// <summary>Gives a call time to answer too early, before the stream that was held goes on.</summary>
    public ReplyText RunLate(SteppedClient client)
    {
        for (int i = 0; i < 20 && !client.GoOn(); i++)
        {
            Step();
        }

        Cluster.Network.Release(Cluster.Now);
        return Finish(client);
    }

    public ReplyText Finish(SteppedClient client)
    {
        while (!client.GoOn())
        {
            Step();
        }

        return client.Reply!;
    }

    public void Dispose() => Cluster.Dispose();
}
