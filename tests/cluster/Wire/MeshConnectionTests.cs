using System.Net;
using System.Net.Sockets;
using Marekvs.Cluster.Gossip.Transport.Mesh;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Cluster.Tests.Wire;

/// <summary>When a connection takes its other end for dead, and who sees to what follows an end.</summary>
[TestClass]
public sealed class MeshConnectionTests
{
    private static readonly TimeSpan Patience = Eventually.Patience;
    private static readonly TimeSpan DeadAfter = TimeSpan.FromSeconds(3);

    [TestMethod]
    public async Task Peer_WhoseMessagesWaitToBeRead_IsNotSilent()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var peer = new TcpClient();
        await peer.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var time = new FakeTimeProvider();
        using MeshConnection connection = Connect(
            new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true), time);
        using var slow = new SemaphoreSlim(0);
        var received = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<string> end = connection.RunAsync(
            _ =>
            {
                received.TrySetResult();
                slow.Wait();
            },
            () => { }, Task.CompletedTask);
        NetworkStream stream = peer.GetStream();
        await stream.WriteAsync(MeshFrames.Wrap([1]));
        await received.Task.WaitAsync(Patience);
        await stream.WriteAsync(MeshFrames.Wrap([2]));

        for (int i = 0; i < 10; i++)
        {
            time.Advance(MeshConnection.WatchEvery);
            connection.Watch(tls: null, DeadAfter);
            await stream.ReadExactlyAsync(new byte[MeshFrames.HeaderBytes]).AsTask().WaitAsync(Patience);
        }

        slow.Release(2);
        while (!end.IsCompleted)
        {
            time.Advance(MeshConnection.WatchEvery);
            connection.Watch(tls: null, DeadAfter);
            await Task.Yield();
        }

        Assert.AreEqual("silent for 3 s", await end);
    }
    /// <summary>Who stops a node waits for its connections to end and then for the thread that sends: it must not go on
    /// there.</summary>
    [TestMethod]
    public async Task End_WhileAMessageIsSent_IsNotLeftToWhoSends()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        for (int i = 0; i < 50; i++)
        {
            using var peer = new TcpClient();
            await peer.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
            using var stream = new LateStream(await listener.AcceptSocketAsync());
            using MeshConnection connection = Connect(stream, TimeProvider.System);
            Task<Thread> follower = FollowAsync(connection);
            var sender = new Thread(() => connection.Send([1])) { IsBackground = true };
            sender.Start();
            await stream.Sending.WaitAsync(Patience);
            peer.Close();
            Assert.AreNotSame(sender, await follower.WaitAsync(Patience));
        }
    }

    /// <summary>The thread must be free at once, also when another goes on before it has left.</summary>
    [TestMethod]
    public async Task Load_LongerThanATurn_GoesOnElsewhere()
    {
        byte[] frames =
        [
            .. Enumerable.Repeat(MeshFrames.Wrap(new byte[64 * 1024]), 16).SelectMany(frame => frame),
            .. MeshFrames.Wrap([1]),
        ];
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        for (int i = 0; i < 50; i++)
        {
            using var peer = new TcpClient();
            await peer.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
            using var stream = new FullStream(await listener.AcceptSocketAsync(), frames);
            using MeshConnection connection = Connect(stream, TimeProvider.System);
            var last = new TaskCompletionSource<Thread>(TaskCreationOptions.RunContinuationsAsynchronously);
            Task end = Task.CompletedTask;
            var first = new Thread(() => end = connection.RunAsync(
                message => _ = message.Length == 1 && last.TrySetResult(Thread.CurrentThread), () => { }, Task.CompletedTask));
            first.Start();
            first.Join();
            Assert.AreNotSame(first, await last.Task.WaitAsync(Patience), $"round {i}");
            connection.Close();
            await end.WaitAsync(Patience);
        }
    }

    private static async Task<Thread> FollowAsync(MeshConnection connection)
    {
        await connection.RunAsync(_ => { }, () => { }, Task.CompletedTask);
        return Thread.CurrentThread;
    }

    private static MeshConnection Connect(NetworkStream stream, TimeProvider time) => new(
        new MeshStream(stream, tls: null), new MeshHello(0, false, 2, Guid.Empty, 5, SecretProof.NewNonce(), "c"), isOutgoing: false,
        new MeshTraffic(), time);

    /// <summary>Has received all that will come.</summary>
    private sealed class FullStream(Socket socket, byte[] received) : NetworkStream(socket, ownsSocket: true)
    {
        private readonly MemoryStream _received = new(received);

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _received.Position < _received.Length
                ? ValueTask.FromResult(_received.Read(buffer.Span))
                : base.ReadAsync(buffer, cancellationToken);
    }

    /// <summary>Sends when the connection has been closed.</summary>
    private sealed class LateStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        private readonly TaskCompletionSource _sending = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Sending => _sending.Task;

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            _sending.TrySetResult();
            cancellationToken.WaitHandle.WaitOne(Patience);
            return base.WriteAsync(buffer, cancellationToken);
        }
    }
}
