using Marekvs.Abstractions.Cluster;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>One run from one seed: nodes come, go and are cut off while clients write, and then all is at rest.</summary>
internal static class MovingRun
{
    /// <param name="seed">Where chance comes from.</param>
    /// <param name="watched">A key of which the history tells whenever it changes on a node.</param>
    /// <param name="configure">Called whenever a node has started.</param>
    /// <param name="renames">Whether clients also rename collections, which count as large.</param>
    /// <param name="adjust">Changes the options that the seed has chosen.</param>
    /// <returns>Null, or what is wrong; and what happened, line by line.</returns>
    public static (string? Fault, IReadOnlyList<string> History) Run(
        int seed, string? watched = null, Action<SimulatedNode>? configure = null, bool renames = false,
        Func<SimulationOptions, SimulationOptions>? adjust = null)
    {
        var random = new Random(seed);
        var pace = new Pace(new Random(~seed), widest: seed % 10 == 5 ? 10 : 3);
        SimulationOptions options = MovingOptions.From(seed, random, pace) with { LargeKeyRecords = renames ? 2 : null };
        options = adjust?.Invoke(options) ?? options;
        using var cluster = new MovingCluster(options, replicas: random.Next(2, Math.Min(4, options.Nodes)), seed)
        {
            StepMilliseconds = (seed % 7) switch { 0 => 10, < 3 => 25, _ => 50 },
            DownAfter = 200 + pace.Time(800),

            // An offer of a partition that both nodes hold, and that stands still, is confirmed when all are compared.
            Patience = (long)(50_000 * pace.Slowest),
        };
        var workload = new MovingWorkload(cluster, random);
        var chaos = new MovingChaos(cluster, workload, random);
        var joins = new JoinCheck(cluster, workload.Texts);
        (cluster.Started, cluster.Joined) = (joins.Started, joins.Joined);
        cluster.Started += configure;
        return Observe(cluster, watched, () =>
        {
            cluster.Trace($"{cluster.Replicas} copies; journals keep {options.RetainBytes} bytes for peers");
            bool grows = options.Ownership.Keeps == Keeping.AllWhileFew && seed % 11 < 2;
            cluster.Form(grows ? cluster.Replicas : options.Nodes);
            workload.Write(500);
            while (cluster.Nodes.Count < options.Nodes)
            {
                cluster.Add();
                workload.Write(random.Next(1000));
            }

            if (random.Next(2) == 0)
            {
                workload.Settle();
            }

            for (int left = random.Next(3, 9); left > 0; left--)
            {
                if (options.RetainBytes == 0 && seed % 2 == 1 && left % 2 == 0)
                {
                    chaos.BringNewcomer();
                }

                chaos.Disturb();
                workload.Write(random.Next(100, 2500));
            }

            if (MovingOptions.HasLongLeases(seed))
            {
                // No renewal hides a change of which a copy was not told.
                workload.Settle(withCopies: true);
                cluster.Run((long)(500 * pace.Slowest));
                workload.Check();
            }

            workload.Settle();
            if (seed % 2 == 0 && cluster.Nodes.TrueForAll(node => node.IsUp || cluster.Active.All(
                other => cluster.Of(other).View.Find(node.Number)?.State == MemberState.Left)))
            {
                Assert.IsTrue(cluster.BecomesStable(), "what all have applied stands still");
            }

            workload.Check();
        });
    }

    /// <summary>Runs a scenario, and turns its exception into a fault with the state of every node.</summary>
    public static (string? Fault, IReadOnlyList<string> History) Observe(MovingCluster cluster, string? watched, Action scenario)
    {
        if (!string.IsNullOrEmpty(watched))
        {
            Watch(cluster, watched);
        }

        try
        {
            scenario();
            return (null, cluster.History);
        }
        catch (Exception e)
        {
            cluster.Nodes.FindAll(node => node.IsUp).ForEach(node => cluster.Trace(StateOf(node)));
            return (e is AssertFailedException or TimeoutException ? e.Message.ReplaceLineEndings(" ") : e.ToString(), cluster.History);
        }
    }

    private static string StateOf(SimulatedNode node) =>
        $"{node.Keyspace.Origin} has {NodeChecks.Describe(node.Replica.Applied)}; held {node.Keeper.Holding.Held.Count}, " +
        $"whole {node.Keeper.Holding.Whole.Count}, attached {node.Keeper.Holding.Attached.Count}, levelling {node.Keeper.IsLevelling}; " +
        string.Join(", ", node.Replicator.Sessions.Where(session => session.IsConnected).Select(
            session => $"n{session.Node} lags {session.Sender.Lag} and differs in {session.Comparison.Differing}")) +
        $"; {node.Keeper.Missing}; {node.Keeper.LeftOver}";

    public static void Watch(MovingCluster cluster, string key)
    {
        var last = new Dictionary<SimulatedNode, string>();
        ushort partition = MovingCluster.PartitionOf(key);
        cluster.Stepped = () => cluster.Nodes.FindAll(node => node.IsUp).ForEach(node =>
        {
            string role = MovingCluster.Holds(node, key) ? "holds" : node.Keeper.Wanted.Contains(partition) ? "wants"
                : node.Keeper.Holding.Kept.Contains(partition) ? "offers" : "copies";
            string seen = $"{node.Keyspace.Origin} {role} {string.Join("; ", NodeChecks.Records(node, key).DefaultIfEmpty($"no {key}"))}";
            if (last.GetValueOrDefault(node) != seen)
            {
                last[node] = seen;
                cluster.Trace($"   {seen}, applied {NodeChecks.Applied(node, key)}");
            }
        });
    }
}
