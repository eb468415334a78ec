using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>What happens to the nodes in a round. None loses an acknowledged write by right: a disk is wiped only before
/// the clients begin, when others have all that is on it.</summary>
internal sealed class SoakFaults(ProcessCluster cluster, NodeNetwork network, SoakLayout layout, Random random)
{
    public const string None = "none";

    public static readonly IReadOnlyList<string> Names =
        ["kill", "kill-two", "kill-all", "restart", "in-a-row", "wipe", "pause", "isolate", "split", "one-way", "loss"];

    /// <summary>Network partitions between regions, in both directions and in one. Each region must go on as if there were none.</summary>
    public static readonly IReadOnlyList<string> WanCuts = ["wan", "wan-half"];

    public static readonly IReadOnlyList<string> NamesWithRegions = [.. Names, .. WanCuts, "blackout"];

    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan BeforeAndAfter = TimeSpan.FromSeconds(3);

    /// <summary>Lets a fault happen, and mends it.</summary>
    /// <param name="fault">Its name.</param>
    /// <param name="startClients">Called when they may begin.</param>
    public async Task InflictAsync(string fault, Action startClients)
    {
        int[] numbers = [.. Enumerable.Range(1, cluster.Nodes.Count)];
        random.Shuffle(numbers);
        NodeProcess[] nodes = [.. numbers.Select(number => cluster.Nodes[number - 1])];
        int[] region = layout.NodesIn(layout.RegionByNode[numbers[0] - 1]);
        if (fault == "wipe")
        {
            // Not the sole seed, which begins an empty cluster when the others are slow to find it.
            nodes = [.. nodes.Where(node => node != cluster.Nodes[0])];
            nodes[0].Kill();
            cluster.Wipe(nodes[0]);
        }

        startClients();
        await PassAsync(BeforeAndAfter);
        await (fault switch
        {
            None => PassAsync(Calm),
            "kill" => KillAsync(nodes[..1]),
            "kill-two" => KillAsync(nodes[..2]),
            "kill-all" => KillAsync(nodes),
            "restart" => RestartAsync(nodes[0]),
            "in-a-row" => InARowAsync(nodes),
            "wipe" => StartAsync(nodes[0]),
            "pause" => PauseAsync(nodes[0]),
            "isolate" => DisturbAsync(() => network.Isolate(numbers[0])),
            "split" => DisturbAsync(() => Split(numbers[..2], numbers[2..], network.Cut)),
            "one-way" => DisturbAsync(() => network.CutOneWay(numbers[0], numbers[1])),
            "loss" => DisturbAsync(() => network.Lose(0.05)),
            "wan" => DisturbAsync(() => Split(region, [.. numbers.Except(region)], network.Cut)),
            "wan-half" => DisturbAsync(() => Split(region, [.. numbers.Except(region)], network.CutOneWay)),
            "blackout" => KillAsync([.. region.Select(number => cluster.Nodes[number - 1])]),
            _ => throw new ArgumentOutOfRangeException(nameof(fault), fault, "no such fault"),
        });
        await PassAsync(BeforeAndAfter);
    }

    private static Task PassAsync(TimeSpan time) => Task.Delay(time, TimeProvider.System);

    /// <summary>From too short to be noticed to long enough for partitions to change hands.</summary>
    private Task LastAsync() => PassAsync(TimeSpan.FromSeconds(random.Next(1, 16)));

    private async Task KillAsync(NodeProcess[] nodes)
    {
        Array.ForEach(nodes, node => node.Kill());
        await LastAsync();
        await Task.WhenAll(nodes.Select(StartAsync));
    }

    private static async Task RestartAsync(NodeProcess node)
    {
        node.Terminate();
        await node.WaitForExitAsync(ClusterWatch.Patience);
        await StartAsync(node);
    }

    /// <summary>Rounds begin at rest. Here nodes die while partitions still move for the restart of another.</summary>
    private async Task InARowAsync(NodeProcess[] nodes)
    {
        await RestartAsync(nodes[0]);
        await KillAsync(nodes[1..3]);
        await KillAsync(nodes[2..]);
    }

    /// <summary>Clients go on until the node has joined, which may take longer than a test would wait.</summary>
    private static Task StartAsync(NodeProcess node)
    {
        node.BeginRestart();
        return Eventually.HoldsAsync("a node has joined", ClusterWatch.Patience, () =>
            node.HasExited || node.Log.Contains("Joined the cluster", StringComparison.Ordinal));
    }

    private async Task PauseAsync(NodeProcess node)
    {
        Signal.Send(node.Id, Signal.Stop);
        await LastAsync();
        Signal.Send(node.Id, Signal.Continue);
    }

    private async Task DisturbAsync(Action disturb)
    {
        disturb();
        await LastAsync();
        network.Heal();
    }

    private static void Split(int[] one, int[] other, Action<int, int> cut) => Array.ForEach(one, a => Array.ForEach(other, b => cut(a, b)));
}
