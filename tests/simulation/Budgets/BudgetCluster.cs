namespace Marekvs.Simulation.Tests.Budgets;

/// <summary>A simulated cluster whose nodes run the budgets module.</summary>
internal sealed class BudgetCluster : IDisposable
{
    private readonly Dictionary<SimulatedNode, BudgetHost> _hosts = [];
    private readonly Random _random;

    public BudgetCluster(SimulationOptions options, Random random, BudgetFault fault = BudgetFault.None)
    {
        _random = random;
        Cluster = new SimulatedCluster(options, random) { Started = node => _hosts[node] = new BudgetHost(node, (ulong)random.NextInt64(), fault) };
        Cluster.Network.DelayMax = 5;
        Cluster.Nodes.ForEach(Cluster.Started);
        Run(300);
    }

    public SimulatedCluster Cluster { get; }

    /// <summary>The chance in percent that an awaited sync completes in a step.</summary>
    public int SyncChance { get; set; } = 100;

    public BudgetHost this[SimulatedNode node] => _hosts[node];

    public static long Field(ReplyText map, string name) => map.Parts[Array.IndexOf(map.Texts, name) + 1].Number;

    /// <summary>The part of <c>BG.INFO</c> about one node, if it has a share.</summary>
    public static ReplyText? AccountIn(ReplyText info, ushort node) => info.Parts[^1].Parts.FirstOrDefault(account => Field(account, "node") == node);

    public void Step()
    {
        foreach (SimulatedNode node in Cluster.Up.Where(_ => _random.Next(100) < SyncChance))
        {
            _hosts[node].Sync();
        }

        Cluster.Step();
    }

    public void Run(long milliseconds)
    {
        for (long until = Cluster.Now + milliseconds; Cluster.Now < until;)
        {
            Step();
        }
    }

    public ReplyText Await(Task<ReplyText> reply)
    {
        for (long until = Cluster.Now + 15_000; !reply.IsCompleted; Step())
        {
            Assert.IsLessThan(until, Cluster.Now, "a command does not end");
        }

        return reply.GetAwaiter().GetResult();
    }

    public ReplyText Call(SimulatedNode node, string line)
    {
        ReplyText reply = Await(_hosts[node].Send(line));
        Cluster.Trace($"{node} {line}: {reply.Text ?? string.Join(' ', reply.Texts)}");
        return reply;
    }

    public void Isolate(SimulatedNode node)
    {
        Cluster.Trace($"cut {node} off");
        foreach (SimulatedNode other in Cluster.Nodes.Where(other => other != node))
        {
            Cluster.Network.Cut(node.Number, other.Number);
            Cluster.Network.Cut(other.Number, node.Number);
        }
    }

    /// <summary>Ends all faults, and waits until the nodes are connected and equal.</summary>
    public void Heal()
    {
        Cluster.Heal();
        SyncChance = 100;
        Run(1500);
        for (long until = Cluster.Now + 15_000; !IsSettled(); Run(50))
        {
            Assert.IsLessThan(until, Cluster.Now, "the nodes do not become equal");
        }
    }

    public void Dispose() => Cluster.Dispose();

    private bool IsSettled() =>
        Cluster.Nodes.TrueForAll(node => node.IsServing && _hosts[node].Members.Count(_hosts[node].IsConnected) == Cluster.Nodes.Count - 1) && Cluster.HasEqualDigests();
}
