using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Marekvs.Cluster.Gossip.Transport.Mesh;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Cluster.Tests.Wire;

[TestClass]
public sealed class MeshConnectionTests
{
    private const int MessageBytes = 10_000;

    [TestMethod]
    [OSCondition(OperatingSystems.Linux)]
    [DataRow(true)]
    [DataRow(false)]
    public async Task CompressionOnDemand_BeginsOnceAWriteHasWaited(bool isSlow)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint);
        var link = new Link(socket, isSlow);
        var time = new FakeTimeProvider();
        var hello = new MeshHello((byte)Lane.Bulk, Compresses: true, 2, Guid.Empty, 0, SecretProof.NewNonce(), "c");
        using var connection = new MeshConnection(
            new MeshStream(link, tls: null), hello, isOutgoing: true, compressesOnDemand: true, new MeshTraffic(), time);

        // Queued before, so that it is being written when RunAsync returns.
        connection.Send(new byte[MessageBytes]);
        Task<string> run = connection.RunAsync(static _ => { }, static () => { }, Task.CompletedTask);
        time.Advance(TimeSpan.FromMilliseconds(10));
        link.Drained.SetResult();
        connection.Send(new byte[MessageBytes]);

        Assert.IsGreaterThan(MessageBytes, await link.NextLengthAsync());
        Assert.AreEqual(isSlow, await link.NextLengthAsync() < MessageBytes);
        connection.Close();
        await run;
    }

    private sealed class Link(Socket socket, bool isSlow) : NetworkStream(socket)
    {
        private readonly Channel<int> _lengths = Channel.CreateUnbounded<int>();

        public TaskCompletionSource Drained { get; } = new();

        public Task<int> NextLengthAsync() => _lengths.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Patience);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            _lengths.Writer.TryWrite(buffer.Length);
            return isSlow ? new ValueTask(Drained.Task) : ValueTask.CompletedTask;
        }
    }
}
