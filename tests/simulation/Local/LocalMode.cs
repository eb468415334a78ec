using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Simulation.Tests.Reads;
using Marekvs.Storage.Engine;

namespace Marekvs.Simulation.Tests.Local;

/// <summary>Four nodes with <c>cluster.consistency=local</c> and a key that two of them own. Commands call that key <c>$k</c>, and
/// are separated by semicolons.</summary>
internal sealed class LocalMode : IDisposable
{
    public LocalMode(bool isCold = false, ReadOptions? reads = null)
    {
        SimulationOptions options = MovingOptions.Hasty() with { Reads = reads ?? new ReadOptions(), ClockSpread = 0, IsCold = isCold };
        Cluster = new MovingCluster(options, replicas: 2) { Started = Enable, DownAfter = 60_000 };
        SimulatedNode[] nodes = Cluster.Form(4);
        Cluster.Settle();
        Cluster.Run(1500);
        Key = Cluster.Keys("key").First();
        Owners = Array.FindAll(nodes, node => MovingCluster.Holds(node, Key));
        (Writer, Other) = (nodes.Except(Owners).First(), nodes.Except(Owners).Last());
    }

    public MovingCluster Cluster { get; }

    public string Key { get; }

    public SimulatedNode[] Owners { get; }

    /// <summary>A node that does not own the key.</summary>
    public SimulatedNode Writer { get; }

    /// <summary>The other such node.</summary>
    public SimulatedNode Other { get; }

    public static void Enable(SimulatedNode node)
    {
        ClusterKnowledge knowledge = node.Keyspace.Context.Cluster;
        (knowledge.UsesLocks, knowledge.LocksWrites, knowledge.ReadsWhole) = (false, false, false);
    }

    public static string TextOf(ReplyText reply) => reply.Text ?? string.Join(' ', reply.Texts);

    /// <summary>Sends a command, or several as a transaction.</summary>
    public SteppedClient Send(SimulatedNode node, string commands) =>
        new SteppedClient(node).Send(commands.Replace("$k", Key, StringComparison.Ordinal).Split("; "));

    public string Finish(SteppedClient client)
    {
        Cluster.Await(client.GoOn);
        return TextOf(client.Reply!);
    }

    public string Run(SimulatedNode node, string commands) => Finish(Send(node, commands));

    /// <summary>Runs commands that must succeed before any message moves.</summary>
    public string RunAtOnce(SimulatedNode node, string commands)
    {
        SteppedClient client = Send(node, commands);
        Assert.IsTrue(client.GoOn(), $"{commands} waits for a peer");
        Assert.IsFalse(client.Reply!.IsError, client.Reply.Text);
        return TextOf(client.Reply);
    }

    /// <summary>Checks a reply at all nodes, sooner than anti-entropy repair could be relied on.</summary>
    public void Expect(string read, string expected)
    {
        Cluster.Run(100);
        Cluster.Nodes.ForEach(node => Assert.AreEqual(expected, Run(node, read), $"{read} at {node}"));
    }

    public void Dispose() => Cluster.Dispose();
}
