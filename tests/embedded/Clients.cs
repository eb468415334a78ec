using System.Net.Sockets;
using Marekvs.Testing;

namespace Marekvs.Embedded.Tests;

internal static class Clients
{
    public static RedisConnection Connect(this MarekvsServer server)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds };
        socket.Connect(server.EndPoint);
        return new RedisConnection(new NetworkStream(socket, ownsSocket: true));
    }

    public static async Task<string> FailureAsync(MarekvsOptions options) =>
        (await Assert.ThrowsExactlyAsync<MarekvsStartException>(() => MarekvsServer.StartAsync(options))).Message;
}
