using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>
/// A rolling upgrade under the soak test's workload. One history spans all restarts, and must keep every guarantee for connected
/// nodes. A node's clients pause while it restarts, as behind a load balancer, so every call must succeed and sums are exact.
/// </summary>
internal sealed class UpgradeRun(ProcessCluster cluster, TextWriter output)
{
    private const int CallsPerStage = 3000;

    private const string Usage = """
        usage: ./dev.sh upgrade VERSION [full|sharded]

        Upgrades a fully replicated and a sharded cluster node by node under load, and checks the clients' history.
        VERSION is a commit with the same peer protocol, or the path of its Marekvs.Host.dll. The exit code is 1 after a violation.
        """;

    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(40);

    private readonly Round _round = new(1, SoakLayout.OneRegion);
    private readonly ClusterWatch _watch = new(cluster, SoakLayout.OneRegion);
    private readonly Dictionary<NodeProcess, (CancellationTokenSource Stop, Task Done)> _running = [];

    public static async Task<int> RunAsync(string[] args)
    {
        if (args is not ([_] or [_, "full" or "sharded"]) || FindAssembly(args[0]) is not string earlier)
        {
            Console.Error.WriteLine(Usage);
            return 2;
        }

        bool hasPassed = true;
        foreach (string layout in args.Length > 1 ? args[1..] : ["full", "sharded"])
        {
            Console.WriteLine($"Layout: {layout}");
            (int nodes, Dictionary<string, string> settings) = layout == "full" ? (3, []) : (4, ProcessCluster.Partial);
            using ProcessCluster cluster =
                await ProcessCluster.StartAsync(nodes, secret: "hush", settings, showsLogs: false, assembly: earlier, isPatient: true);
            if (!HasOwnProtocol(cluster.Nodes[0]))
            {
                Console.Error.WriteLine($"{args[0]} does not speak peer protocol {PeerProtocol.Number}, so it cannot be upgraded node by node.");
                return 2;
            }

            hasPassed &= await new UpgradeRun(cluster, Console.Out).CheckAsync();
        }

        return hasPassed ? 0 : 1;
    }

    private static bool HasOwnProtocol(NodeProcess node)
    {
        using RespClient client = node.Connect();
        return client.Call("INFO", "cluster").Text.Contains($"cluster_protocol:{PeerProtocol.Number}\r", StringComparison.Ordinal);
    }

    private static string? FindAssembly(string version)
    {
        try
        {
            return File.Exists(version) ? Path.GetFullPath(version) : EarlierVersion.Build(version);
        }
        catch (AssertInconclusiveException e)
        {
            Console.Error.WriteLine(e.Message);
            return null;
        }
    }

    private async Task<bool> CheckAsync()
    {
        List<string> violations = [];
        try
        {
            await PrepareAsync();
            await UpgradeAsync();
            ObservedState? state = null;
            await RequireAsync(() => _watch.FindDisagreement(_round, out state));
            violations.AddRange(SoakCheck.OfConnected([.. _round.History], state!));
            await RequireAsync(() => _watch.FindAtAny(LastingData.FindLoss));
        }
        catch (Exception e) when (e is TimeoutException or NodeStartException)
        {
            violations.Add(e.Message);
        }

        violations.AddRange([.. SoakCheck.OfAnswers([.. _round.History]), .. SoakCheck.OfAvailability(_round.History)]);
        new SoakReport(cluster, output).Conclude(violations, [_round]);
        return violations.Count == 0;
    }

    private async Task PrepareAsync()
    {
        await RequireAsync(_watch.FindUnrest);
        using RespClient client = cluster.Nodes[0].Connect();
        LastingData.Write(client);
        await RequireAsync(() => _watch.FindAtAny(other => LastingData.FindLoss(other) ?? _round.CreateGroups(other)));
    }

    private async Task UpgradeAsync()
    {
        ILookup<NodeProcess, SoakClient> clients = Enumerable.Range(0, SoakRun.Clients)
            .ToLookup(NodeOf, i => new SoakClient(NodeOf(i), i, _round, new Random(i)) { Beat = Beat });
        cluster.Nodes.ForEach(node => Resume(node, clients[node]));
        try
        {
            await WorkAsync(upgraded: 0);
            foreach ((int index, NodeProcess node) in cluster.Nodes.Index())
            {
                await PauseAsync(node);
                node.Terminate();
                await node.WaitForExitAsync(ClusterWatch.Patience);
                await node.UpgradeAsync();
                Resume(node, clients[node]);
                await WorkAsync(upgraded: index + 1);
            }
        }
        finally
        {
            await Task.WhenAll(_running.Keys.ToArray().Select(PauseAsync));
        }

        await output.WriteLineAsync($"  slowest call: {clients.SelectMany(ofNode => ofNode).SelectMany(c => c.Waits).MaxBy(wait => wait.Took)}");

        NodeProcess NodeOf(int client) => cluster.Nodes[client % cluster.Nodes.Count];
    }

    /// <summary>Waits until the cluster has settled, and has then served every client in this mix of versions.</summary>
    private async Task WorkAsync(int upgraded)
    {
        await RequireAsync(_watch.FindUnrestUnderLoad);
        int before = _round.History.Count;
        await Eventually.HoldsAsync($"{CallsPerStage} more calls", ClusterWatch.Patience, () => _round.History.Count >= before + CallsPerStage);
        await RequireAsync(() => SoakCheck.FindUnserved(_round.History.Skip(before)));
        await output.WriteLineAsync($"  {upgraded} of {cluster.Nodes.Count} nodes upgraded, {_round.History.Count} operations");
    }

    private void Resume(NodeProcess node, IEnumerable<SoakClient> clients)
    {
        var stop = new CancellationTokenSource();
        _running.Add(node, (stop, Task.WhenAll(clients.Select(client => client.RunAsync(stop.Token)))));
    }

    private async Task PauseAsync(NodeProcess node)
    {
        _running.Remove(node, out (CancellationTokenSource Stop, Task Done) clients);
        await clients.Stop.CancelAsync();
        await clients.Done;
        clients.Stop.Dispose();
    }

    private async Task RequireAsync(Func<string?> complaint)
    {
        if (await _watch.AwaitAsync(complaint, output) is { } lasting)
        {
            throw new TimeoutException(lasting);
        }
    }
}
