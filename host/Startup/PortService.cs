using System.Net;
using System.Net.Sockets;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Settings;
using Marekvs.Host.State;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>Binds the ports of the host and of modules, which draw on the same file descriptors.</summary>
internal sealed class PortService(NodeSettings settings, LiveSettings live, NodeAddresses addresses, TimeProvider time, ILoggerFactory logs)
    : INodePorts
{
    private readonly ClientRoom _room = new();

    public IPEndPoint? Sentinel { get; private set; }

    public IListeningSocket Listen(ListenAddress address, bool mayUseFreePort) =>
        Listen(new NodePort(address.Address, () => address.Port) { Yields = mayUseFreePort });

    /// <param name="endpoint">A <see cref="NodePort"/> or a Unix socket.</param>
    /// <exception cref="IOException">It cannot be bound.</exception>
    public ListeningSocket Listen(EndPoint endpoint)
    {
        try
        {
            Socket socket = endpoint is NodePort port
                ? port.Bind()
                : UnixSocketFile.Bind((UnixDomainSocketEndPoint)endpoint, settings.Get(SettingTable.UnixSocketMode));
            socket.Listen(settings.Get(SettingTable.Backlog));
            return new ListeningSocket(socket, _room, live, time, logs);
        }
        catch (Exception e) when (e is SocketException or UnauthorizedAccessException)
        {
            throw new IOException($"Failed to bind to address {endpoint}: {e.Message.ToLowerInvariant()}.", e);
        }
    }

    public void Publish(PortRole role, IPEndPoint address)
    {
        if (role == PortRole.Http)
        {
            addresses.HttpEndPoint = address;
        }
        else
        {
            Sentinel = address;
            addresses.Ports.Own = addresses.Ports.Own with { Sentinel = address.Port };
        }
    }

    public int PortOf(ClusterMember member, PortRole role) =>
        role == PortRole.Sentinel ? addresses.Ports.Of(member).Sentinel
        : member.IsSelf ? addresses.HttpEndPoint?.Port ?? 0
        : member.HttpPort;

    public int ClientPortOf(ClusterMember member, bool isEncrypted) =>
        addresses.Ports.For(member.IsSelf ? member with { RespPort = addresses.AnnouncedPort } : member, isEncrypted);
}
