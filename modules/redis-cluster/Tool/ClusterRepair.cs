using System.Text.Json.Nodes;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary><c>marekvs cluster repair</c>: has every node compare its partitions with their other replicas, and waits for the end.</summary>
internal sealed class ClusterRepair(NodeClient client, TimeProvider time, TextWriter progress)
{
    private const string PendingField = "peer_repair_pending_partitions";
    private const string KeysField = "cluster_repair_keys_total";

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ShowEvery = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StalledAfter = TimeSpan.FromMinutes(5);

    public async Task<ToolResult> RunAsync()
    {
        ClusterSnapshot cluster = await ClusterSnapshot.TakeAsync(client);
        Run[] runs = await Task.WhenAll(cluster.Nodes.Select(node => StartAsync(node, cluster)));
        long? shownAt = null;
        while (Array.Exists(runs, run => run.IsRunning))
        {
            await Task.WhenAll(runs.Where(run => run.IsRunning).Select(PollAsync));
            if (shownAt is null || time.GetElapsedTime(shownAt.Value) >= ShowEvery)
            {
                shownAt = time.GetTimestamp();
                await progress.WriteLineAsync($"{runs.Sum(run => run.Pending)} partition comparisons left, {runs.Sum(run => run.Keys)} keys received");
            }

            await Task.Delay(PollEvery, time);
        }

        bool isComplete = Array.TrueForAll(runs, run => run.Problem is null);
        return new ToolResult(
            isComplete ? ExitCode.Ok : ExitCode.Warning,
            [
                .. runs.Select(run => $"Node {run.Node.Id}: {run.Keys} keys received{(run.Problem is null ? "" : $"; {run.Problem}")}"),
                isComplete ? "All replicas were compared." : "The repair is incomplete. See marekvs cluster status, and then repeat it.",
            ],
            new JsonObject
            {
                ["complete"] = isComplete,
                ["nodes"] = new JsonArray(
                    [.. runs.Select(run => new JsonObject { ["node"] = run.Node.Id, ["keysReceived"] = run.Keys, ["problem"] = run.Problem })]),
            });
    }

    private static string? FindMissingPeers(ClusterNode node) =>
        node.Peers.Where(peer => peer.Fields["state"] != "left" && peer.Fields["peer_connected"] != "1").Select(peer => peer.Number).ToArray()
            is [_, ..] missing
            ? $"not compared with {Units.Nodes(missing)}"
            : null;

    private async Task<Run> StartAsync(ClusterNode node, ClusterSnapshot cluster)
    {
        var run = new Run(node) { MovedAt = time.GetTimestamp() };
        if (!cluster.Answering.Contains(node))
        {
            run.Problem = $"skipped ({node.Error ?? "it has another cluster ID"})";
            return run;
        }

        try
        {
            await client.AskAsync(node.Address!, "CLUSTER", "REPAIR");
            (run.IsRunning, run.Problem) = (true, FindMissingPeers(node));
        }
        catch (IOException e)
        {
            run.Problem = $"skipped ({e.Message})";
        }

        return run;
    }

    private async Task PollAsync(Run run)
    {
        ClusterNode now = await run.Node.QueryAsync(client);
        if (now.Info is not { } info || info["run_id"] != run.Node.Info!["run_id"])
        {
            (run.IsRunning, run.Pending, run.Problem) = (false, 0, $"interrupted ({now.Error ?? "it has restarted"})");
            return;
        }

        long pending = (long)now.Peers.Where(peer => peer.Fields["peer_connected"] == "1").Sum(peer => peer.Fields.Number(PendingField) ?? 0);
        long keys = (long)(info.Number(KeysField) - run.Node.Info.Number(KeysField) ?? 0);
        run.MovedAt = (pending, keys) == (run.Pending, run.Keys) ? run.MovedAt : time.GetTimestamp();
        (run.Pending, run.Keys) = (pending, keys);
        run.IsRunning = pending > 0 && time.GetElapsedTime(run.MovedAt) < StalledAfter;
        if (!run.IsRunning)
        {
            run.Problem ??= pending > 0 ? $"no progress, with {pending} comparisons left" : FindMissingPeers(now);
        }
    }

    /// <param name="node">The node before the repair.</param>
    private sealed class Run(ClusterNode node)
    {
        public ClusterNode Node => node;

        public bool IsRunning { get; set; }

        public long Pending { get; set; }

        public long Keys { get; set; }

        public long MovedAt { get; set; }

        public string? Problem { get; set; }
    }
}
