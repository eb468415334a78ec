using Marekvs.Abstractions.Cluster;
using Marekvs.Host.State;

namespace Marekvs.Host.Services;

/// <summary>Other nodes learn by a shorter way that loading or following is over than they get the data by.</summary>
internal static class PeerArrival
{
    /// <summary>Nothing tells when a node that is waited for is lost.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>Ends when the nodes that are connected have all that was written here so far.</summary>
    public static async Task WaitAsync(ICluster cluster, NodeKeyspace data, TimeProvider time, CancellationToken cancellation)
    {
        if (cluster is not IJournalWitnesses witnesses)
        {
            return;
        }

        long position = data.Figures.JournalBytes;
        for (Task grown = witnesses.WhenGrown();
            witnesses.Count(position, partition: null).Having < CountPeers(cluster);
            grown = witnesses.WhenGrown())
        {
            await await Task.WhenAny(grown, Task.Delay(LookEvery, time, cancellation));
        }
    }

    /// <summary>Other regions count too: their nodes must not accept a client's write before they have the master's last.</summary>
    private static int CountPeers(ICluster cluster) =>
        cluster.ConnectedWriters.Count + cluster.Links.Select(link => link.Node).Distinct().Count(cluster.View.IsInOtherRegion);
}
