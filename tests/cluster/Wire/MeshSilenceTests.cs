using System.Net;
using System.Net.Sockets;
using Marekvs.Cluster.Gossip.Transport.Mesh;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Cluster.Tests.Wire;

/// <summary>A connection with a timeout of one second, whose peer is played by the test.</summary>
[TestClass]
public sealed class MeshSilenceTests : IDisposable
{
    private static readonly TimeSpan DeadAfter = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private MeshConnection _connection = null!;
    private NetworkStream _peer = null!;
    private Task<string> _run = null!;

    public void Dispose()
    {
        _peer.Dispose();
        _connection.Dispose();
    }

    [TestMethod]
    [DataRow(false, 200, 5, DisplayName = "in the region")]
    [DataRow(false, 10_000, 5, DisplayName = "this node is starved")]
    [DataRow(false, 20, 45, DisplayName = "checks come in a burst")]
    [DataRow(true, 200, 16, DisplayName = "in another region")]
    public async Task SilentPeer_IsDisconnected_AfterSoManyChecks(bool isInOtherRegion, int intervalMs, int checks)
    {
        await ConnectAsync();
        for (int i = 0; i < checks; i++)
        {
            _connection.Send([1, 2]);
            while (await ReadAsync() is not [1, 2])
            {
                // Pings and keep-alives.
            }

            _time.Advance(TimeSpan.FromMilliseconds(intervalMs));
            _connection.Watch(tls: null, DeadAfter, isInOtherRegion);
        }

        Assert.StartsWith("silent", await _run.WaitAsync(Eventually.Patience));
    }

    [TestMethod]
    public async Task Pings_AreSentInSilence_AreAnswered_AndKeepTheConnection()
    {
        await ConnectAsync();
        byte[] ping = [MeshFrames.Ping];
        for (int i = 0; i < 10; i++)
        {
            _time.Advance(SilenceWatch.IntervalFor(DeadAfter));
            _connection.Watch(tls: null, DeadAfter, isInOtherRegion: false);
            CollectionAssert.AreEqual(ping, await ReadAsync());

            _time.Advance(SilenceWatch.IntervalFor(DeadAfter));
            await _peer.WriteAsync(MeshFrames.Wrap(ping));
            Assert.IsEmpty(await ReadAsync());
            _connection.Watch(tls: null, DeadAfter, isInOtherRegion: false);
        }
    }

    private async Task<byte[]> ReadAsync() =>
        (await MeshFrames.ReadAsync(_peer, MeshFrames.FrameBytesMax, CancellationToken.None).AsTask().WaitAsync(Eventually.Patience)).Bytes;

    private async Task ConnectAsync()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(listener.LocalEndpoint);
        _peer = new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true);
        var hello = new MeshHello((byte)Lane.Prompt, Compresses: false, 2, Guid.Empty, 0, SecretProof.NewNonce(), "c");
        _connection = new MeshConnection(
            new MeshStream(new NetworkStream(socket, ownsSocket: true), tls: null), hello, isOutgoing: true, compressesOnDemand: false,
            new MeshTraffic(), _time);
        _run = _connection.RunAsync(static _ => { }, static () => { }, Task.CompletedTask);
    }
}
