using System.Net.Sockets;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>What the nodes say of themselves. It tells when a round may begin and which promises held in it, never whether
/// they were kept.</summary>
internal sealed class ClusterWatch(ProcessCluster cluster)
{
    /// <summary>Says when what has to come is given up: far beyond what an overloaded machine needs.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ShowFrom = TimeSpan.FromSeconds(5);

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
    public string? FindUnrest() => cluster.Nodes.Select(FindUnrestAt).FirstOrDefault(found => found is not null);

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

    private static IEnumerable<long> LinksOf(RespClient client) => client.Demand("CLUSTER", "LINKS").Items
        .Select(link => link.Items.SkipWhile(item => item.Text != "create-time").ElementAt(1).Integer).Order();

    private static Dictionary<string, string> Figures(RespClient client, params string[] command) =>
        client.Demand(command).Text.Split("\r\n").Select(line => line.Split(':', 2)).Where(parts => parts.Length == 2)
            .DistinctBy(parts => parts[0]).ToDictionary(parts => parts[0], parts => parts[1]);

    private string? FindUnrestAt(NodeProcess node, int index)
    {
        using RespClient client = node.Connect();
        Dictionary<string, string> info = Figures(client, "INFO", "cluster");
        string?[] partitions = [.. new[] { "owned", "held", "kept" }.Select(w => info.GetValueOrDefault("cluster_partitions_" + w))];
        string? members = info.GetValueOrDefault("cluster_members_in_step");
        int links = LinksOf(client).Count();
        return members == $"{cluster.Nodes.Count}" && links == 2 * (cluster.Nodes.Count - 1) &&
            partitions[0] is not (null or "0") && partitions.Distinct().Count() == 1
            ? null
            : $"node {index + 1} is in step with {members} members over {links} links; owned, held, kept: {string.Join(", ", partitions)}";
    }
}
