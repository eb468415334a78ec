using System.Net;
using System.Net.Sockets;
using Marekvs.Host.Builtins;
using Marekvs.Host.Http;
using Marekvs.Host.Settings;
using Marekvs.Host.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>Which ports a node opens, and who serves each. Their addresses are known once they are bound.</summary>
internal sealed class NodePorts(ServerContext server, ILogger logger)
{
    private readonly NodeSettings _settings = server.Settings;
    private NodePort? _plain;
    private NodePort? _tls;
    private NodePort? _sentinel;
    private NodePort? _http;

    public IPEndPoint? Plain => _plain?.Bound;

    public IPEndPoint? Tls => _tls?.Bound;

    public IPEndPoint? Sentinel => _sentinel?.Bound;

    public IPEndPoint Http => _http!.Bound!;

    /// <param name="kestrel">Is to listen on them.</param>
    /// <param name="clients">Serves a client.</param>
    /// <param name="sentinel">Serves one that asks a Sentinel; null for none.</param>
    public void AddTo(KestrelServerOptions kestrel, ConnectionDelegate clients, ConnectionDelegate? sentinel)
    {
        if (_settings.Get(SettingTable.HasPlainPort))
        {
            _plain = Add(kestrel, _settings.Get(SettingTable.RespAddress).Port, isEncrypted: false, clients);
        }

        if (_settings.Get(SettingTable.TlsPort).Number is { } port)
        {
            _tls = Add(kestrel, port, isEncrypted: true, clients);
        }

        if (sentinel is not null)
        {
            _sentinel = Add(
                kestrel, _settings.Get(SettingTable.SentinelPort).Number!.Value, _settings.Get(SettingTable.TlsForSentinel), sentinel);
        }

        if (_settings.UnixSocket is { Length: > 0 } path)
        {
            kestrel.Listen(new UnixDomainSocketEndPoint(path), listen => listen.Use(_ => clients));
        }

        AddHttp(kestrel);
    }

    /// <summary>Opens a port on every address for clients.</summary>
    private NodePort Add(KestrelServerOptions kestrel, int number, bool isEncrypted, ConnectionDelegate serve)
    {
        IReadOnlyList<IPAddress?> addresses = _settings.ClientAddresses;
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
                ? connection => ((TlsConnection)connection).ServeAsync(server.Tls, serve, server.Time, logger)
                : serve));
        }

        return first!;
    }

    private void AddHttp(KestrelServerOptions kestrel)
    {
        ListenAddress address = _settings.Get(SettingTable.HttpAddress);

        // Who starts a node as redis-server has not thought of this port, which another node or an exporter may have.
        _http = new NodePort(address.Address, () => address.Port)
        {
            SpeaksHttp = true,
            Yields = _settings.AllDirectives.Count > 0 && $"{address}" == SettingTable.HttpAddress.Default,
        };
        kestrel.Listen(_http, listen =>
        {
            var connections = new HttpConnections();
            listen.Use(next => connection => connections.ServeAsync(connection, next));
            listen.Protocols = HttpProtocols.Http1;
            if (_settings.Get(SettingTable.TlsForHttp))
            {
                listen.UseHttps(new TlsHandshakeCallbackOptions
                {
                    OnConnection = _ => new(server.Tls.ForHttp()),
                    HandshakeTimeout = TimeSpan.FromSeconds(Abstractions.Limits.HandshakeSecondsMax),
                });
            }
        });
    }
}
