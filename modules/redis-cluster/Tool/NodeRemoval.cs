using System.Text.Json.Nodes;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary><c>marekvs cluster remove</c>: has one node remove a member, and waits until the others know.</summary>
internal sealed class NodeRemoval(NodeClient client, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ConfirmWithin = TimeSpan.FromSeconds(30);

    /// <exception cref="IOException">The removal was refused.</exception>
    public async Task<ToolResult> RunAsync(int id, bool force)
    {
        // A node that is cut off counts as down, but may still have clients.
        ClusterSnapshot cluster = await ClusterSnapshot.TakeAsync(client);
        if (cluster.Answering.FirstOrDefault(node => node.Id == id) is { } alive)
        {
            throw new IOException($"node {id} is alive at {alive.Address}: drain and stop it first");
        }

        await client.AskAsync(client.Entry, ["CLUSTER", "REMOVE", $"{id}", .. force ? ["FORCE"] : Array.Empty<string>()]);
        ClusterNode[] others = [.. cluster.Nodes.Where(node => node.Id != id)];
        bool[] knows = await Task.WhenAll(others.Select(node => ConfirmAsync(node, id)));
        ClusterNode[] unconfirmed = [.. others.Where((_, index) => !knows[index])];
        return new ToolResult(
            Array.TrueForAll(unconfirmed, node => node.State == "down") ? ExitCode.Ok : ExitCode.Warning,
            [
                $"Node {id} is removed. Delete it from the seed lists. If it is started again, it rejoins empty.",
                .. unconfirmed.Select(node => $"Node {node.Id} has not confirmed that. It learns of it when it next reaches another node."),
            ],
            new JsonObject { ["removed"] = id, ["unconfirmed"] = new JsonArray([.. unconfirmed.Select(node => (JsonNode)node.Id)]) });
    }

    private async Task<bool> ConfirmAsync(ClusterNode node, int removed)
    {
        long start = time.GetTimestamp();
        while (node is { State: not "down", Info: not null } && time.GetElapsedTime(start) < ConfirmWithin)
        {
            await Task.Delay(PollEvery, time);
            node = await node.QueryAsync(client);
            if (node.Info?.Nodes("removed_members").Contains(removed) == true)
            {
                return true;
            }
        }

        return false;
    }
}
