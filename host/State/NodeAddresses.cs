using System.Net;
using Marekvs.Cluster.Coordination;

namespace Marekvs.Host.State;

/// <summary>Where this node listens, and the further ports of the other members.</summary>
internal sealed class NodeAddresses(MemberPorts ports)
{
    public MemberPorts Ports => ports;

    /// <summary>The port that the cluster announces: the plain one, or else the TLS port.</summary>
    public int AnnouncedPort => RespEndPoint?.Port ?? Ports.Own.Tls;

    /// <summary>Where clients connect without TLS, once the node listens.</summary>
    public IPEndPoint? RespEndPoint { get; set; }

    /// <summary>Where HTTP is served, once the node listens.</summary>
    public IPEndPoint? HttpEndPoint { get; set; }
}
