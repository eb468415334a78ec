using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Backup.Format;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>One node's open snapshot.</summary>
internal sealed record NodeSnapshot(NodeClient Client, ushort Node, PartitionSet Partitions, byte[] Included);

/// <summary>Opens snapshots on the nodes of one region, and ends them all at one timestamp.</summary>
/// <remarks>A write's timestamp is later than that of every write it has seen, and a transaction has one timestamp on all replicas.
/// So the writes up to any timestamp are a consistent state. Nodes without partitions take part too, so that the cut follows their
/// acknowledged writes.</remarks>
internal sealed class ClusterCut : IDisposable
{
    private const int AttemptsMax = 5;

    private readonly List<NodeClient> _clients = [];

    public NodeFacts Facts { get; private set; } = null!;

    public Stamp Cut { get; private set; }

    /// <summary>The nodes that have partitions to copy.</summary>
    public NodeSnapshot[] Sources { get; private set; } = [];

    public List<string> Warnings { get; } = [];

    public static ClusterCut Make(NodeClient entry, ToolConsole console)
    {
        for (int attempt = 1; ; attempt++)
        {
            var cut = new ClusterCut();
            try
            {
                cut.Open(entry);
                return cut;
            }
            catch (Exception e)
            {
                cut.Dispose();
                if (e is not TransientException || attempt == AttemptsMax)
                {
                    throw;
                }

                entry.Call("SNAPSHOT", "CLOSE");
                console.Warn($"{e.Message}; trying again");
                Task.Delay(TimeSpan.FromSeconds(attempt), console.Time).GetAwaiter().GetResult();
            }
        }
    }

    /// <summary>Assigns each partition to its holder with the lowest ID, so that the next backup finds the same rows in the same source.</summary>
    public static PartitionSet[] Assign(IEnumerable<PartitionSet> held)
    {
        PartitionSet left = PartitionSet.All;
        List<PartitionSet> shares = [];
        foreach (PartitionSet partitions in held)
        {
            shares.Add(partitions.Intersect(left));
            left = left.Except(partitions);
        }

        return left.Count == 0
            ? [.. shares]
            : throw new TransientException($"{left.Count} of {Limits.Partitions} partitions have no replica on a node that answers");
    }

    public void Dispose() => _clients.ForEach(static client => client.Dispose());

    private void Open(NodeClient entry)
    {
        Facts = entry.Describe();
        (NodeClient Client, NodeFacts Facts)[] nodes =
        [
            .. Threads.Select(Facts.Peers.Where(static peer => peer.IsInRegion && peer.IsUp), peer => TryConnect(entry, peer)).OfType<(NodeClient Client, NodeFacts Facts)>()
                .Append((Client: entry, Facts)).DistinctBy(static node => node.Facts.Node).OrderBy(static node => node.Facts.Node),
        ];
        Warnings.AddRange(Facts.Peers.Where(static peer => !peer.IsUp)
            .Select(static peer => $"node {new Origin(peer.Origin).Node} is down: the backup has only those of its writes that reached the others"));
        PartitionSet[] shares = Assign(nodes.Select(static node => PartitionCodec.Read(node.Facts.Held)));
        int[] all = [.. Enumerable.Range(0, nodes.Length)];
        Threads.Select(all.Where(i => shares[i].Count > 0), i => nodes[i].Client.Call("SNAPSHOT", "CHECKPOINT"));
        Cut = Threads.Select(all, i => new Stamp(ulong.Parse(
            nodes[i].Client.Call([[.. "SNAPSHOT"u8], [.. "OPEN"u8], PartitionCodec.Write(shares[i])]), CultureInfo.InvariantCulture))).Max();

        // Asked after the snapshots, which may have writes of a node that has just joined.
        string[] writers = [.. Threads.Select(nodes, static node => node.Client.Describe().Peers).SelectMany(static peers => peers)
            .Where(static peer => peer.IsUp).Select(static peer => $"{peer.Origin}").Distinct()];
        byte[][] included = Threads.Select(nodes, node => node.Client.Call(["SNAPSHOT", "CUT", $"{Cut.Value}", .. writers]));
        Sources = [.. all.Where(i => shares[i].Count > 0).Select(i => new NodeSnapshot(nodes[i].Client, nodes[i].Facts.Node, shares[i], included[i]))];
    }

    private (NodeClient, NodeFacts)? TryConnect(NodeClient entry, Peer peer)
    {
        try
        {
            NodeClient client = entry.ConnectTo(peer.Host, peer.Port);
            lock (_clients)
            {
                _clients.Add(client);
            }

            NodeFacts facts = client.Describe();
            return facts.Cluster == Facts.Cluster ? (client, facts) : throw new IOException($"{client} belongs to another cluster");
        }
        catch (IOException e)
        {
            lock (Warnings)
            {
                Warnings.Add($"node {new Origin(peer.Origin).Node} is left out: {e.Message}");
            }

            return null;
        }
    }
}
