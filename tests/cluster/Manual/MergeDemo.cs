using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Manual;

/// <summary><c>./dev.sh demo</c>: writes on both sides of an outage, and their merge. The sides take turns being down, which to
/// the nodes is a network partition and needs no privileges.</summary>
internal static class MergeDemo
{
    private static readonly string[] Reads = ["GET visits", "SORT cart ALPHA", "HMGET user name city", "GET banner"];

    public static async Task RunAsync(TextWriter output)
    {
        output.WriteLine("Starting three nodes on this machine.");
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, showsLogs: false);
        List<NodeProcess> nodes = cluster.Nodes;
        show(1, "INCRBY visits 100", "SADD cart apple pear");
        await WaitForAgreementAsync(cluster);

        output.WriteLine("\nNode 3 is killed. Nodes 1 and 2 take writes without it.");
        nodes[2].Kill();
        await cluster.WaitForMembersAsync(2);
        show(1, "INCRBY visits 10", "SADD cart bread", "SREM cart pear");
        show(2, "HSET user name Ann", "SET banner earlier");

        output.WriteLine("\nNodes 1 and 2 are killed. Node 3 starts alone, and has seen none of that.");
        nodes[..2].ForEach(node => node.Kill());
        await nodes[2].RestartAsync();
        await cluster.WaitForServingAsync();
        show(3, "INCRBY visits 5", "SADD cart cheese", "HSET user city Oslo", "SET banner later");

        output.WriteLine("\nAll three are back. Counters add up, sets and hashes merge, and the later string wins.");
        await Task.WhenAll(nodes[..2].Select(node => node.RestartAsync()));
        await cluster.WaitForMembersAsync(3);
        await WaitForAgreementAsync(cluster);
        Array.ForEach([1, 2, 3], number => show(number, Reads));

        void show(int number, params string[] commands) => Array.ForEach(commands, command =>
            output.WriteLine($"  node {number}> {command,-22} {CliText.Run(nodes[number - 1], command).Replace('\n', ' ')}"));
    }

    private static Task WaitForAgreementAsync(ProcessCluster cluster) => cluster.WaitAsync(
        "all nodes have the same data", node => Reads.All(read => CliText.Run(node, read) == CliText.Run(cluster.Nodes[0], read)));
}
