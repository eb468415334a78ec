using System.Net.Sockets;
using System.Runtime.Versioning;
using Marekvs.Host.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Startup;

[TestClass]
[UnsupportedOSPlatform("windows")]
public sealed class UnixSocketTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string SocketPath => _directory.Combine("node.sock");

    public void Dispose() => _directory.Dispose();

    [TestMethod]
    public async Task Socket_TakesThePlaceOfADesertedOne_ButNotOfOneThatIsServed()
    {
        using var deserted = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        deserted.Bind(new UnixDomainSocketEndPoint(SocketPath));
        await using TestNode node = await TestNode.StartAsync([], ("MAREKVS_UNIXSOCKET", SocketPath), ("MAREKVS_UNIXSOCKETPERM", "600"));
        await using TestNode other = TestNode.Draw([], ("MAREKVS_UNIXSOCKET", SocketPath));
        Assert.Contains(SocketPath, (await Assert.ThrowsExactlyAsync<StartException>(other.StartAsync)).Message);

        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(SocketPath));
        using var client = new RedisConnection(new NetworkStream(socket));
        Assert.Contains($" addr={SocketPath}:0 ", client.Run("CLIENT INFO"));
        Assert.AreEqual(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(SocketPath));

        await node.StopAsync();
        Assert.IsFalse(File.Exists(SocketPath));
    }

    [TestMethod]
    public async Task FileInItsPlace_Stays()
    {
        File.WriteAllText(SocketPath, "precious");
        await using TestNode node = TestNode.Draw([], ("MAREKVS_UNIXSOCKET", SocketPath));

        await Assert.ThrowsExactlyAsync<StartException>(node.StartAsync);

        Assert.AreEqual("precious", File.ReadAllText(SocketPath));
    }
}
