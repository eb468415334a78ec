using System.Net;
using System.Net.Sockets;
using Marekvs.Abstractions.Hosting;
using Marekvs.Host.Settings;
using Marekvs.Host.State;
using Marekvs.Host.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>Which ports a node opens, and who serves each. Their addresses are known once they are bound.</summary>
internal sealed class NodePorts(NodeSettings settings, NodeAddresses bound, NodeTls tls, TimeProvider time, ILogger logger)
{
    private NodePort? _plain;
    private NodePort? _tls;
    private NodePort? _standalone;
    private readonly List<(IRespListener Listener, NodePort Port)> _ofModules = [];

    public IPEndPoint? Plain => _plain?.Bound;

    public IPEndPoint? Tls => _tls?.Bound;

    public IPEndPoint? Standalone => _standalone?.Bound;

    /// <param name="kestrel">Is to listen on them.</param>
    /// <param name="clients">Serves a client.</param>
    /// <param name="standaloneClients">Serves a client of the standalone port.</param>
    /// <param name="ofModules">The RESP ports of modules.</param>
    public void AddTo(KestrelServerOptions kestrel, ConnectionDelegate clients, ConnectionDelegate standaloneClients, IEnumerable<ModulePort> ofModules)
    {
        if (settings.Get(SettingTable.HasPlainPort))
        {
            _plain = Add(kestrel, settings.Get(SettingTable.RespAddress).Port, isEncrypted: false, clients);
        }

        if (settings.Get(SettingTable.TlsPort).Number is { } port)
        {
            _tls = Add(kestrel, port, isEncrypted: true, clients);
        }

        if (settings.Get(SettingTable.StandalonePort).Number is { } standalone)
        {
            _standalone = Add(kestrel, standalone, isEncrypted: _tls is not null, standaloneClients);
        }

        foreach (ModulePort other in ofModules)
        {
            _ofModules.Add((other.Listener, Add(kestrel, other.Options.Port, other.Options.IsEncrypted, other.ServeAsync)));
        }

        if (settings.UnixSocket is { Length: > 0 } path)
        {
            kestrel.Listen(new UnixDomainSocketEndPoint(path), listen => listen.Use(_ => clients));
        }
    }

    /// <summary>Records the addresses, once they are bound.</summary>
    public void Publish()
    {
        bound.RespEndPoint = Plain;
        bound.Ports.Own = bound.Ports.Own with { Tls = Tls?.Port ?? 0 };
        _ofModules.ForEach(static one => one.Listener.OnListening(one.Port.Bound!));
    }

    /// <summary>Opens a port on every address for clients.</summary>
    private NodePort Add(KestrelServerOptions kestrel, int number, bool isEncrypted, ConnectionDelegate serve)
    {
        IReadOnlyList<IPAddress?> addresses = settings.ClientAddresses;
        NodePort? first = null;
        foreach (IPAddress? address in addresses)
        {
            var port = new NodePort(address, () => first?.Bound?.Port ?? number)
            {
                IsEncrypted = isEncrypted,
                HasSiblings = addresses.Count > 1,
            };
            first ??= port;
            kestrel.Listen(port, listen => listen.Use(_ => isEncrypted
                ? connection => ((TlsConnection)connection).ServeAsync(tls, serve, time, logger)
                : serve));
        }

        return first!;
    }
}
