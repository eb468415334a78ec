using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Transport;
using Marekvs.Cluster.Gossip.Transport.Mesh;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Cluster.Tests.Wire;

/// <summary>Connections between nodes, over real sockets on loopback.</summary>
[TestClass]
public sealed class MeshTransportTests
{
    /// <summary>Recorded from commit b0a3bbe.</summary>
    private const string HelloOfProtocol13 =
        "4D4B564D04001A010072F390E16F5FA0E049C0A391D30BFE19EC7F9769277F9F74" +
        "4D4B5653434C494454F4BD8B101E86FA695C1CC56F9E9F318F93AF2D805A1F890474657374";

    private static readonly TimeSpan Patience = Eventually.Patience;

    [TestMethod]
    [DataRow("")]
    [DataRow("hush")]
    public async Task Nodes_OfOneCluster_ConnectAndExchangeInOrder(string secret)
    {
        await using var one = new Site(1, secret);
        await using var two = new Site(2, secret);
        one.Dial(two);
        Assert.AreEqual("up 2", await one.NextAsync());
        Assert.AreEqual("up 1", await two.NextAsync());

        // 0 would be a ping.
        for (byte i = 1; i < 100; i++)
        {
            one.Link.Send(0, [i]);
        }

        for (int i = 1; i < 100; i++)
        {
            Assert.AreEqual($"from 1: {i:X2}", await two.NextAsync());
        }

        two.Link.Send(1, new byte[3_000_000]);
        Assert.AreEqual(3_000_000, (await one.NextAsync()).Length - "from 2: ".Length >> 1);
        Assert.HasCount(2, one.Mesh.Links);
    }

    [TestMethod]
    [DataRow(true, true)]
    [DataRow(true, false)]
    [DataRow(false, true)]
    public async Task Compression_IsUsedIfBothEndsCan(bool mine, bool theirs)
    {
        await using var one = new Site(1, "hush", compresses: mine);
        await using var two = new Site(2, "hush", compresses: theirs);
        one.Dial(two);
        await one.NextAsync();
        await two.NextAsync();
        one.Link.Send(1, new byte[20_000_000]);
        await two.NextAsync();

        await Eventually.HoldsAsync("all is counted", () => one.Mesh.Traffic[1].Plain >= 20_000_000);
        Assert.AreEqual(mine && theirs, one.Mesh.Traffic[1].Sent < 1_000_000);
    }

    [TestMethod]
    public async Task Drop_OfOneEnd_BothLearnAndConnectAnew()
    {
        await using var one = new Site(1, "");
        await using var two = new Site(2, "");
        one.Dial(two);
        await one.NextAsync();
        await two.NextAsync();
        two.Mesh.Drop(1);

        Assert.AreEqual("down 2", await one.NextAsync());
        Assert.AreEqual("down 1", await two.NextAsync());
        Assert.AreEqual("up 2", await one.NextAsync());
        Assert.AreEqual("up 1", await two.NextAsync());
    }

    /// <summary>One end has all lanes before the other, and says at once what it says only once.</summary>
    [TestMethod]
    public async Task Message_ThatComesBeforeTheLastLane_IsToldAfterIt()
    {
        await using var two = new Site(2, "");
        using TcpClient first = await OpenLaneAsync(two, 0);
        await first.GetStream().WriteAsync(MeshFrames.Wrap([7]));

        // A sign of life: the lane is served.
        await first.GetStream().ReadExactlyAsync(new byte[MeshFrames.HeaderBytes]).AsTask().WaitAsync(Patience);
        using TcpClient last = await OpenLaneAsync(two, 1);

        Assert.AreEqual("up 1", await two.NextAsync());
        Assert.AreEqual("from 1: 07", await two.NextAsync());
    }

    [TestMethod]
    public async Task Message_ThatFindsNoRoom_EndsItsLink_OfWhichNothingComesAnyMore()
    {
        await using var one = new Site(1, "");
        await using var two = new Site(2, "") { Refuses = 1 };
        one.Dial(two);
        await one.NextAsync();
        await two.NextAsync();
        MeshLink old = one.Link;
        old.Send(0, [1], [2]);
        Assert.AreEqual("from 1: 01", await two.NextAsync());
        Assert.AreEqual("down 1", await two.NextAsync());
        Assert.AreEqual("up 1", await two.NextAsync());
        Assert.AreEqual("down 2", await one.NextAsync());
        Assert.AreEqual("up 2", await one.NextAsync());

        old.Send(0, [3]);
        one.Link.Send(0, [4]);
        Assert.AreEqual("from 1: 04", await two.NextAsync());
    }

    [TestMethod]
    public async Task HigherNumber_ConnectsWhenTheLowerDoesNot_AndLeavesItToItLater()
    {
        await using var one = new Site(1, "hush");
        var time = new FakeTimeProvider();
        await using var two = new Site(2, "hush", time: time);
        two.Dial(one);
        await Eventually.HoldsAsync("it has waited long enough", () =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return !two.Events.IsEmpty;
        });
        Assert.AreEqual("up 2", await one.NextAsync());
        Assert.AreEqual("up 1", await two.NextAsync());
        Assert.IsTrue(two.Mesh.Links.All(link => link.IsOutgoing));

        one.Dial(two);
        one.Link.Send(0, [1]);
        Assert.AreEqual("from 1: 01", await two.NextAsync(), "what is connected stays so");
        one.Mesh.Drop(2);
        Assert.AreEqual("down 2", await one.NextAsync());
        Assert.AreEqual("down 1", await two.NextAsync());
        Assert.AreEqual("up 2", await one.NextAsync());
        Assert.AreEqual("up 1", await two.NextAsync());
        Assert.IsTrue(one.Mesh.Links.All(link => link.IsOutgoing));
    }

    [TestMethod]
    [DataRow("hush", "other", "c", "c", 5UL)]
    [DataRow("hush", "", "c", "c", 5UL)]
    [DataRow("", "hush", "c", "c", 5UL)]
    [DataRow("hush", "hush", "c", "d", 5UL)]
    [DataRow("hush", "hush", "c", "c", 6UL)]
    public async Task Strangers_AreRefusedAndCounted(
        string mine, string theirs, string myCluster, string theirCluster, ulong theirKinds)
    {
        await using var one = new Site(1, mine, myCluster);
        await using var two = new Site(2, theirs, theirCluster, theirKinds);
        one.Dial(two);
        await Eventually.HoldsAsync("both lanes are refused", () => one.Mesh.Refused + two.Mesh.Refused >= 4);

        Assert.IsEmpty(one.Events);
        Assert.IsEmpty(two.Events);
        Assert.IsEmpty(two.Mesh.Links);
    }

    [TestMethod]
    public async Task Rubbish_OfAnyLength_HarmsNobody()
    {
        await using var one = new Site(1, "hush");
        await using var two = new Site(2, "hush");
        var random = new Random(3);
        for (int i = 0; i < 200; i++)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, two.Mesh.Port);
            byte[] rubbish = new byte[random.Next(1, 200)];
            random.NextBytes(rubbish);
            await socket.SendAsync(random.Next(2) == 0 ? rubbish : MeshFrames.Wrap(rubbish));
        }

        one.Dial(two);
        Assert.AreEqual("up 2", await one.NextAsync());
        Assert.AreEqual("up 1", await two.NextAsync());
    }

    [TestMethod]
    public async Task Strangers_WhoSayNothing_MakeRoomForNewOnes()
    {
        await using var one = new Site(1, "hush");
        await using var two = new Site(2, "hush");
        Socket[] strangers = [.. Enumerable.Range(0, 2 * Introductions.Most)
            .Select(_ => new Socket(SocketType.Stream, ProtocolType.Tcp))];
        foreach (Socket stranger in strangers)
        {
            await stranger.ConnectAsync(IPAddress.Loopback, two.Mesh.Port);
        }

        one.Dial(two);
        Assert.AreEqual("up 2", await one.NextAsync());
        Assert.IsGreaterThanOrEqualTo((long)Introductions.Most, two.Mesh.Displaced);
        Assert.AreEqual(0, await strangers[0].ReceiveAsync(new byte[1]), "the first one was sent away");
        foreach (Socket stranger in strangers)
        {
            stranger.Dispose();
        }
    }

    [TestMethod]
    public void Hello_OfAnotherClusterId_IsRefused()
    {
        var own = new MeshHello(0, false, 1, Guid.Empty, 7, SecretProof.NewNonce(), "c") { ClusterId = new ClusterId(5, 0) };
        string? mismatch(ClusterId theirs) => own.MismatchWith(MeshHello.Decode((own with { Node = 2, ClusterId = theirs }).Encode()));

        Assert.IsNull(mismatch(new ClusterId(5, 0)));
        Assert.AreEqual("its cluster ID is not this node's", mismatch(new ClusterId(5, 1)));
        Assert.AreEqual("its cluster ID is not this node's", mismatch(new ClusterId(6, 0)));
    }

    [TestMethod]
    public void Hello_Bytes_AreFrozen()
    {
        var hello = new MeshHello(1, true, 513, new Guid(new byte[16]), 7, new byte[SecretProof.NonceBytes], "ab") { ClusterId = new ClusterId(5, 6) };
        byte[] bytes = hello.Encode();

        Assert.AreEqual(
            "4D4B564D" + "0E" + "01" + "01" + "0102" + new string('0', 32) + "0700000000000000" + new string('0', 64) + "026162" +
            "0500000000000000" + "0600000000000000",
            Convert.ToHexString(bytes));
        Assert.AreEqual("ab", MeshHello.Decode(bytes).Cluster);
        Assert.ThrowsExactly<RecordFormatException>(() => MeshHello.Decode(bytes.AsSpan(0, bytes.Length - 1)));
        Assert.ThrowsExactly<RecordFormatException>(() => MeshHello.Decode([.. bytes, 0]));
    }

    [TestMethod]
    [DataRow(HelloOfProtocol13, "14 and 13 or lower")]
    [DataRow("4D4B564D0F", "14 and 15")]
    public async Task Hello_OfAnotherProtocol_IsRefusedWithTheRemedy(string hex, string protocols)
    {
        await using var site = new Site(2, secret: "");
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, site.Mesh.Port);
        await client.GetStream().WriteAsync(MeshFrames.Wrap(Convert.FromHexString(hex)));

        byte[] answer = (await MeshFrames.ReadAsync(client.GetStream(), 1024, CancellationToken.None)).Bytes;

        Assert.AreEqual(0, answer[0]);
        Assert.Contains($"{protocols} cannot form one cluster: stop all nodes", Encoding.UTF8.GetString(answer));
        Assert.Contains(protocols, Assert.ThrowsExactly<RecordFormatException>(() => MeshHello.Decode(Convert.FromHexString(hex))).Message);
    }

    private static async Task<TcpClient> OpenLaneAsync(Site site, byte lane)
    {
        var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(IPAddress.Loopback, site.Mesh.Port);
        var hello = new MeshHello(lane, false, 1, Guid.Empty, 5, SecretProof.NewNonce(), "c");
        await new MeshHandshake(new SecretProof(ClusterSecret.Derive("", "c", "mesh")))
            .CallAsync(client.GetStream(), hello, site.Number, CancellationToken.None);
        return client;
    }

    private sealed class Site : IMeshSink, IAsyncDisposable
    {
        private readonly SemaphoreSlim _happened = new(0);
        private readonly ulong _kinds;

        public Site(
            ushort number, string secret, string cluster = "c", ulong kinds = 5, bool compresses = true,
            TimeProvider? time = null)
        {
            (Number, _kinds) = (number, kinds);
            Mesh = new MeshTransport(
                new PeerAddress("127.0.0.1", 0),
                lane => new MeshHello(lane, compresses, number, Guid.Empty, kinds, SecretProof.NewNonce(), cluster),
                ClusterSecret.Derive(secret, cluster, "mesh"), this,
                new Complaints(TimeProvider.System, NullLogger.Instance), time ?? TimeProvider.System, NullLogger.Instance)
            {
                IntroducedWithin = Patience,
                DeadAfter = TimeSpan.MaxValue,
            };
            Mesh.Start();
        }

        public ushort Number { get; }

        public MeshTransport Mesh { get; }

        /// <summary>The link that came up last.</summary>
        public MeshLink Link { get; private set; } = null!;

        /// <summary>The first byte of messages that it has no room for.</summary>
        public byte? Refuses { get; init; }

        public ConcurrentQueue<string> Events { get; } = new();

        public void Dial(Site other) => Mesh.SetPeers(
            new Dictionary<ushort, PeerAddress> { [other.Number] = new("127.0.0.1", other.Mesh.Port) });

        public async Task<string> NextAsync()
        {
            Assert.IsTrue(await _happened.WaitAsync(Patience), "nothing happened");
            return Events.TryDequeue(out string? happened) ? happened : throw new InvalidOperationException();
        }

        public string? WhyNot(MeshHello hello) => hello.Fingerprint == _kinds ? null : "it uses other record kinds";

        public void Up(MeshLink link)
        {
            Link = link;
            Add($"up {link.Node}");
        }

        public void Down(ushort node) => Add($"down {node}");

        public void Expect(ushort node)
        {
        }

        public bool TryReceive(ushort node, byte[] message)
        {
            Add($"from {node}: {Convert.ToHexString(message)}");
            return message[0] != Refuses;
        }

        public async ValueTask DisposeAsync()
        {
            await Mesh.DisposeAsync();
            _happened.Dispose();
        }

        private void Add(string happened)
        {
            Events.Enqueue(happened);
            _happened.Release();
        }
    }
}
