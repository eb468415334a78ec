using System.Globalization;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Wire;

/// <summary>Explains the refusal of a peer with another protocol. The text is right in the logs of both nodes.</summary>
internal static class ProtocolMismatch
{
    /// <summary>Below this, datagrams and handshakes carry only the number of their own layout.</summary>
    private const byte FirstAnnounced = 14;

    public static string Describe(byte theirs)
    {
        string name = theirs < FirstAnnounced ? "13 or lower" : theirs.ToString(CultureInfo.InvariantCulture);
        return $"nodes with peer protocol {PeerProtocol.Number} and {name} cannot form one cluster: " +
            "stop all nodes, upgrade them to the same version, and start them again";
    }
}
