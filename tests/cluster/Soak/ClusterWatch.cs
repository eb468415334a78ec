using System.Net.Sockets;
using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>Queries all nodes. Their own status decides only when a round may begin and which guarantees apply to it, never
/// whether those were kept.</summary>
internal sealed class ClusterWatch(ProcessCluster cluster, SoakLayout layout)
{
    /// <summary>Says when what has to come is given up: far beyond what an overloaded machine needs.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ShowFrom = TimeSpan.FromSeconds(5);

    public static T At<T>(NodeProcess node, Func<RespClient, T> ask)
    {
        using RespClient client = node.Connect();
        return ask(client);
    }

    public string? FindAtAny(Func<RespClient, string?> complaint) => cluster.Nodes
        .Select((node, i) => At(node, complaint) is { } found ? $"node {i + 1}: {found}" : null)
        .FirstOrDefault(found => found is not null);

    /// <summary>Null if all nodes have the same data for a round, and that fits its history.</summary>
    public string? FindDisagreement(Round round, out ObservedState state)
    {
        ObservedState first = state = At(cluster.Nodes[0], round.Observe);
        return SoakCheck.OfState([.. round.History], first).FirstOrDefault() ??
            FindAtAny(client => round.Observe(client).DifferenceTo(first) is { } place ? $"{place} is not as at node 1" : null);
    }

    /// <summary>Asks until there is no complaint, or a node has ended. One that lasts is shown meanwhile.</summary>
    /// <returns>Null, or the last complaint.</returns>
    public async Task<string?> AwaitAsync(Func<string?> complaint, TextWriter output)
    {
        TimeProvider time = TimeProvider.System;
        long began = time.GetTimestamp();
        TimeSpan showAt = ShowFrom;
        while (true)
        {
            if (cluster.Nodes.FindIndex(node => node.HasExited) is >= 0 and int ended)
            {
                return $"node {ended + 1} has ended by itself";
            }

            string? found = Ask(complaint);
            TimeSpan waited = time.GetElapsedTime(began);
            if (found is null || waited > Patience)
            {
                return found;
            }

            if (waited >= showAt)
            {
                showAt *= 2;
                await output.WriteLineAsync($"      after {waited.TotalSeconds:F0} s still: {found}");
            }

            await Task.Delay(Step + (waited / 20), time);
        }
    }

    /// <summary>Null when all nodes are in step and keep what they own, and nothing else; else what is not so.</summary>
    public string? FindUnrest() => FindUnrest(["owned", "held", "kept"]);

    /// <summary>The same while clients write, when nodes also keep partitions for writes that they have yet to hand off.</summary>
    public string? FindUnrestUnderLoad() => FindUnrest(["owned", "held"]);

    /// <summary>A text that stays the same as long as no connection between nodes breaks, and none changes its mind about
    /// another.</summary>
    /// <exception cref="IOException">A node does not answer.</exception>
    public string ReadLinks() => string.Join(' ', cluster.Nodes.Select(node =>
    {
        using RespClient client = node.Connect();
        return $"{Figures(client, "CLUSTER", "INFO")["cluster_current_epoch"]}:{string.Join(',', LinksOf(client))}";
    }));

    /// <summary>Whether all nodes answer, and <see cref="ReadLinks"/> is as it was.</summary>
    public bool HasKept(string? links) => Ask(ReadLinks) == links;

    /// <summary>A text that stays the same as long as no connection within a region breaks.</summary>
    /// <exception cref="IOException">A node does not answer.</exception>
    public string ReadRegionLinks() => string.Join(' ', layout.Regions.SelectMany(region =>
    {
        NodeProcess[] nodes = [.. layout.NodesIn(region).Select(id => cluster.Nodes[id - 1])];
        string[] ids = [.. nodes.Select(node => At(node, client => client.Demand("CLUSTER", "MYID").Text))];
        return nodes.Select(node => At(node, client => string.Join(',', LinksOf(client, ids))));
    }));

    /// <summary>Whether all nodes answer, and <see cref="ReadRegionLinks"/> is as it was.</summary>
    public bool HasKeptInRegions(string? links) => Ask(ReadRegionLinks) == links;

    private static string? Ask(Func<string?> question)
    {
        try
        {
            return question();
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            return e.Message;
        }
    }

    private static IEnumerable<long> LinksOf(RespClient client, string[]? peers = null) => client.Demand("CLUSTER", "LINKS").Items
        .Where(link => peers?.Contains(FieldOf(link, "node").Text) ?? true).Select(link => FieldOf(link, "create-time").Integer).Order();

    private static RespReply FieldOf(RespReply map, string name) => map.Items.SkipWhile(item => item.Text != name).ElementAt(1);

    private static Dictionary<string, string> Figures(RespClient client, params string[] command) =>
        client.Demand(command).Text.Split("\r\n").Select(line => line.Split(':', 2)).Where(parts => parts.Length == 2)
            .DistinctBy(parts => parts[0]).ToDictionary(parts => parts[0], parts => parts[1]);

    private string? FindUnrest(string[] equalCounts) =>
        cluster.Nodes.Select((node, index) => FindUnrestAt(node, index, equalCounts)).FirstOrDefault(found => found is not null);

    private string? FindUnrestAt(NodeProcess node, int index, string[] equalCounts)
    {
        using RespClient client = node.Connect();
        Dictionary<string, string> info = Figures(client, "INFO", "cluster");
        string?[] partitions = [.. equalCounts.Select(w => info.GetValueOrDefault("cluster_partitions_" + w))];
        string? members = info.GetValueOrDefault("cluster_members_in_step");
        int links = LinksOf(client).Count();
        return members == $"{cluster.Nodes.Count}" && links == 2 * (cluster.Nodes.Count - 1) &&
            partitions[0] is not (null or "0") && partitions.Distinct().Count() == 1
            ? null
            : $"node {index + 1} is in step with {members} members over {links} links; {string.Join(", ", equalCounts.Zip(partitions))}";
    }
}
