using Marekvs.Abstractions.Cluster;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Regions;

/// <summary>One seeded run with two or three regions of different sizes, sharded or not. Besides the faults of
/// <see cref="MovingChaos"/>, whole regions are partitioned, restarted, added and removed.</summary>
internal sealed class RegionRun(MovingCluster cluster, Random random)
{
    private const int Replicas = 2;
    private const int NodesMax = 8;

    private readonly MovingWorkload _workload = new(cluster, random);

    /// <inheritdoc cref="MovingRun.Run"/>
    public static (string? Fault, IReadOnlyList<string> History) Run(int seed, string? watched = null)
    {
        var random = new Random(seed);
        var pace = new Pace(new Random(~seed), widest: 3);
        using var cluster = new MovingCluster(MovingOptions.From(seed, random, pace), Replicas, seed)
        {
            StepMilliseconds = seed % 3 == 0 ? 25 : 50,
            DownAfter = 200 + pace.Time(800),
            Patience = (long)(50_000 * pace.Slowest),
        };
        cluster.SetLatency(withinRegion: 0, betweenRegions: random.Next(10, 251));
        return MovingRun.Observe(cluster, watched, new RegionRun(cluster, random).Play);
    }

    private void Play()
    {
        var chaos = new MovingChaos(cluster, _workload, random);
        var joins = new JoinCheck(cluster, _workload.Texts);
        (cluster.Started, cluster.Joined) = (joins.Started, joins.Joined);
        AddRegion(random.Next(1, 5));
        cluster.Await(() => !cluster.IsOnTheMove);
        _workload.Write(random.Next(1000));
        AddRegion(random.Next(1, 4));
        _workload.Write(500);
        _workload.Settle();
        for (int left = random.Next(3, 8); left > 0; left--)
        {
            if (!TryDisturbRegion())
            {
                chaos.Disturb();
            }

            _workload.Write(random.Next(100, 2500));
        }

        _workload.Settle();
        if (cluster.Nodes.TrueForAll(node => node.IsUp))
        {
            Assert.IsTrue(cluster.BecomesStable(), "the stable timestamp does not advance");
        }

        _workload.Check();
    }

    private bool TryDisturbRegion()
    {
        SimulatedNode[][] regions = [.. cluster.Active.GroupBy(node => node.Region).Select(region => region.ToArray())];
        SimulatedNode[] nodes = regions.ElementAtOrDefault(random.Next(regions.Length)) ?? [];
        switch (random.Next(12))
        {
            case 0 or 1:
                cluster.CutOff(nodes);
                return true;
            case 2:
                Array.ForEach(nodes, node => _workload.LosePower(node, random.Next(100, 5000)));
                return true;
            case 3 when regions.Length < 3 && cluster.Nodes.Count < NodesMax:
                AddRegion(random.Next(1, 4));
                return true;
            case 4 when regions.Length > 1 && !cluster.IsOnTheMove:
                RemoveRegion(nodes);
                return true;
            default:
                return false;
        }
    }

    private void AddRegion(int nodes)
    {
        string name = $"r{cluster.Nodes.Count + 1}";
        Keeping keeps = nodes > Replicas || random.Next(4) == 0 ? Keeping.Part : Keeping.All;
        cluster.Trace($"add region {name}: {nodes} nodes that keep {keeps}");
        for (int i = 0; i < nodes; i++)
        {
            cluster.Add(keeps, name);
        }
    }

    private void RemoveRegion(SimulatedNode[] nodes)
    {
        cluster.Heal();
        cluster.Await(() => cluster.Active.All(node => node.Replicator.Sessions.Count(peer => peer.IsApplying) == cluster.Active.Count() - 1));
        cluster.Trace($"remove region {nodes[0].Region}");
        foreach (SimulatedNode[] together in nodes.Chunk(random.Next(1, 4)))
        {
            Array.ForEach(together, node => cluster.Leave(node));
            _workload.Write(500);
            cluster.Await(() => together.All(node => cluster.Of(node).State != MemberState.Leaving), () => $"{nodes[0].Region} does not finish its drain");
        }
    }
}
