using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Faults;

/// <summary>Real nodes, a client on each, harm, and the check that nothing came of it.</summary>
internal static class FaultRun
{
    public const int Nodes = 3;

    /// <summary>Long enough for a node that is out of reach to be taken for down.</summary>
    public static readonly TimeSpan UntilDown = TimeSpan.FromSeconds(7);

    private static readonly TimeSpan CalmBefore = TimeSpan.FromSeconds(1);

    /// <summary>Harms the processes of nodes on loopback.</summary>
    /// <param name="harm">Does so, and mends it.</param>
    public static async Task OnLoopbackAsync(Func<ProcessCluster, Task> harm)
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(Nodes, secret: "hush");
        await RunAsync(cluster, () => harm(cluster), () => { });
    }

    /// <summary>Harms the links between nodes in network namespaces.</summary>
    /// <param name="harm">Does so; all links are made whole afterwards.</param>
    /// <param name="settings">Further variables of every node.</param>
    public static async Task InNetworkAsync(Func<NodeNetwork, Task> harm, Dictionary<string, string>? settings = null)
    {
        using NodeNetwork network = MakeNetwork(Nodes);
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            Nodes, secret: "hush", settings: settings, network: network);
        await RunAsync(cluster, () => harm(network), network.Heal);
    }

    public static Task PassAsync(TimeSpan time) => Task.Delay(time, TimeProvider.System);

    public static NodeNetwork MakeNetwork(int nodes) => NodeNetwork.Create(nodes);

    private static async Task RunAsync(ProcessCluster cluster, Func<Task> harm, Action heal)
    {
        using var run = new RecordedRun();
        run.StartOnEach(cluster.Nodes);
        await PassAsync(CalmBefore);
        await harm();
        await run.StopAsync();
        long healed = TimeProvider.System.GetTimestamp();
        heal();
        await run.CheckAsync(cluster.Nodes, healed);
    }
}
