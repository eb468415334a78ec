using System.Text.Json.Nodes;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary><c>marekvs cluster remove</c>: says what is lost, has one node remove the members, and waits until the others know.</summary>
internal sealed class NodeRemoval(NodeClient client, TimeProvider time, TextWriter warnings)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ConfirmWithin = TimeSpan.FromSeconds(30);

    public bool IsForced { get; init; }

    public bool IsDryRun { get; init; }

    /// <exception cref="IOException">The removal was refused.</exception>
    public async Task<ToolResult> RemoveNodeAsync(int id) => await RemoveAsync(await ClusterSnapshot.TakeAsync(client), [id], id);

    /// <exception cref="IOException">The removal was refused.</exception>
    public async Task<ToolResult> RemoveRegionAsync(string region)
    {
        ClusterSnapshot cluster = await ClusterSnapshot.TakeAsync(client);
        int[] ids =
        [
            .. from member in cluster.Entry.Lines("member")
               where Units.Region(member.Fields["region"] ?? "") == region
               orderby member.Number
               select member.Number,
        ];
        return ids.Length > 0
            ? await RemoveAsync(cluster, ids, new JsonArray([.. ids.Select(id => (JsonNode)id)]))
            : throw new IOException($"{client.Entry} has seen no member of region {region} since its start: remove the nodes by their IDs");
    }

    private async Task<ToolResult> RemoveAsync(ClusterSnapshot cluster, int[] ids, JsonNode subject)
    {
        // A node that is cut off counts as down, but may still have clients.
        ClusterNode[] members = [.. cluster.Nodes.Where(node => ids.Contains(node.Id))];
        if (Array.Find(members, node => node.State != "down" || cluster.Answering.Contains(node)) is { } alive)
        {
            throw new IOException($"node {alive.Id} is alive at {alive.Address}: drain and stop it first");
        }

        if (ids.Except(cluster.KnownIds).ToArray() is [int unknown, ..])
        {
            throw new IOException($"{client.Entry}: Unknown node {unknown}");
        }

        var loss = new RemovalLoss(cluster, ids);
        string[] silent = [.. members.Where(cluster.IsInSilentRegion).Select(node => Units.Region(node.Region)).Distinct()];
        string[] effects =
        [
            .. silent.Select(region => $"Region {region} is unreachable from here, and may still be serving clients."),
            .. loss.Describe(),
        ];
        if (IsDryRun)
        {
            return new ToolResult(ExitCode.Ok, [.. effects, "Nothing was removed."], new JsonObject { ["loss"] = loss.ToJson() });
        }

        await warnings.WriteLineAsync(ToolResult.Join(effects));
        if (silent.Length > 0 && !IsForced)
        {
            throw new IOException("nothing was removed. Make sure that the region has stopped for good, then repeat with --force");
        }

        foreach (int id in ids)
        {
            await client.AskAsync(client.Entry, ["CLUSTER", "REMOVE", $"{id}", .. IsForced ? ["FORCE"] : Array.Empty<string>()]);
        }

        ClusterNode[] others = [.. cluster.Nodes.Except(members)];
        bool[] knows = await Task.WhenAll(others.Select(node => ConfirmAsync(node, ids)));
        ClusterNode[] unconfirmed = [.. others.Where((_, index) => !knows[index])];
        return new ToolResult(
            Array.TrueForAll(unconfirmed, node => node.State == "down") ? ExitCode.Ok : ExitCode.Warning,
            [
                .. ids.Select(id => $"Node {id} is removed. Delete it from the seed lists."),
                .. unconfirmed.Select(node => $"Node {node.Id} has not confirmed that. It learns of it when it next reaches another node."),
            ],
            new JsonObject
            {
                ["removed"] = subject,
                ["unconfirmed"] = new JsonArray([.. unconfirmed.Select(node => (JsonNode)node.Id)]),
                ["loss"] = loss.ToJson(),
            });
    }

    private async Task<bool> ConfirmAsync(ClusterNode node, int[] removed)
    {
        long start = time.GetTimestamp();
        while (node is { State: not "down", Info: not null } && time.GetElapsedTime(start) < ConfirmWithin)
        {
            await Task.Delay(PollEvery, time);
            node = await node.QueryAsync(client);
            if (node.Info is { } info && !removed.Except(info.Nodes("removed_members")).Any())
            {
                return true;
            }
        }

        return false;
    }
}
