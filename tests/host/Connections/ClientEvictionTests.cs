using System.Text;
using Marekvs.Abstractions;
using Marekvs.Host.Connections;
using Marekvs.Host.Settings;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Connections;

/// <summary>The bound on the memory of all clients together.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ClientEvictionTests
{
    private const int Limit = 1_000_000;
    private const int HeapBytes = 4 * Limit;
    private const string Evicted = "-OOM the connection is closed";

    private long _used;

    [TestMethod]
    [DataRow(Limit, false)]
    [DataRow(10, true)]
    public async Task OverTheLimit_TheLargestEvictableClientIsClosed(int amount, bool isPercent)
    {
        await using NodeRunner node = new();
        (node.Settings.MaxMemory, node.Settings.ClientMemoryMax) = (10 * Limit, new MemorySize(amount, isPercent));
        Session exempt = await StallAsync(node, 2 * Limit, "CLIENT NO-EVICT on\r\n");
        Session small = await StallAsync(node, 200_000);
        Session large = await StallAsync(node, 600_000);
        Assert.AreEqual(0, node.Statistics.EvictedClients);

        Session last = await StallAsync(node, 300_000);

        await Eventually.HoldsAsync("the largest is gone", () => node.Clients.Count == 3);
        Assert.IsTrue(large.IsEvicted);
        CollectionAssert.AreEqual(new[] { exempt, small, last }, node.Clients.Sessions.ToArray());
    }

    [TestMethod]
    [DataRow("*2\r\n$4\r\nECHO\r\n$9000000\r\n", "", DisplayName = "an unfinished command")]
    [DataRow("MULTI\r\n", "ECHO ", DisplayName = "a transaction")]
    [DataRow("", "WATCH ", DisplayName = "watched keys")]
    [DataRow("PROBE.WAIT k 100000\r\n", "ECHO ", DisplayName = "input of a blocked client")]
    public async Task OverTheLimit_ByInput_TheClientIsToldWhy(string first, string repeated)
    {
        await using NodeRunner node = new();
        node.Settings.ClientMemoryMax = new MemorySize(Limit, IsPercent: false);
        MemoryConnection client = node.Connect();
        Session session = node.Clients.Sessions[0];

        await client.SendAsync(first);
        for (int i = 0; i < 25 && !session.IsEvicted; i++)
        {
            await client.SendAsync($"{repeated}{i}{new string('v', 50_000)}\r\n");
        }

        Assert.StartsWith(Evicted, (await client.ReceiveToEndAsync()).Split("\r\n")[^2]);
        Assert.AreEqual(1, node.Statistics.EvictedClients);
    }

    [TestMethod]
    public async Task ByDefault_ALargeReply_CountsOnlyOnceItsClientHasStoppedReading()
    {
        await using NodeRunner node = SmallNode();
        Session session = await StallAsync(node, 2 * Limit);

        node.Time.Advance(TimeSpan.FromSeconds(Limits.UnreadReplySeconds - 1));
        Assert.IsFalse(session.IsEvicted);
        node.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.IsTrue(session.IsEvicted);
    }

    [TestMethod]
    public async Task NoEvict_HoldsUntilTheHeapIsFull()
    {
        await using NodeRunner node = SmallNode();
        Session session = await StallAsync(node, 2 * Limit, "CLIENT NO-EVICT on\r\n");
        node.Time.Advance(TimeSpan.FromSeconds(Limits.UnreadReplySeconds));
        session.Push(new byte[Limit]);
        Assert.IsFalse(session.IsEvicted);

        _used = HeapBytes;
        session.Push(new byte[Limit]);

        Assert.IsTrue(session.IsEvicted);
    }

    [TestMethod]
    public async Task Monitor_NoMemoryForALine_IsEvictedInsteadOfTheWatchedClient()
    {
        await using NodeRunner node = SmallNode();
        MemoryConnection monitor = node.Connect();
        await monitor.AskAsync("MONITOR", "+OK\r\n");
        _used = HeapBytes;

        string answer = await node.ConverseAsync($"*2\r\n$4\r\nECHO\r\n${Limit}\r\n{new string('v', Limit)}\r\nPING\r\n");

        Assert.EndsWith("v\r\n+PONG\r\n", answer);
        Assert.StartsWith(Evicted, await monitor.ReceiveToEndAsync());
    }

    [TestMethod]
    public void Pushes_OfAnySize_AreDrainedInOrder()
    {
        var random = new Random(1);
        var queue = new PushQueue();
        (StringBuilder pushed, StringBuilder drained) = (new(), new());
        for (int i = 1; i <= 200; i++)
        {
            string push = random.GetHexString(random.Next(1 << random.Next(19)));
            pushed.Append(push);
            Assert.IsTrue(queue.TryAdd(Encoding.ASCII.GetBytes(push), long.MaxValue));
            if (i % 5 == 0)
            {
                queue.Drain(drained, static (bytes, text) => text.Append(Encoding.ASCII.GetString(bytes)));
            }
        }

        Assert.IsTrue(pushed.Equals(drained));
    }

    [TestMethod]
    public async Task Setting_IsTakenFromDirectivesAndConfigSet()
    {
        await using TestNode node = TestNode.DrawAsRedis(file: null, ["--maxmemory-clients", "5%"]);
        await node.StartAsync();
        using RedisConnection admin = node.Connect();
        using RedisConnection subscriber = node.Connect();
        subscriber.RunArguments("SUBSCRIBE", new string('c', Limit));

        Assert.EndsWith("\n5%\r\n", admin.Run("CONFIG GET maxmemory-clients"));
        Assert.Contains("less or equal to 100", admin.Run("CONFIG SET maxmemory-clients 101%"));
        Assert.Contains("memory or percent value", admin.Run("CONFIG SET maxmemory-clients -1"));
        Assert.AreEqual("+OK\r\n", admin.Run("CONFIG SET maxmemory-clients 1kb"));
        Assert.EndsWith("\n1024\r\n", admin.Run("CONFIG GET maxmemory-clients"));
        Assert.Contains("evicted_clients:1\r\n", admin.Run("INFO stats"));
        admin.Run("CONFIG RESETSTAT");
        Assert.Contains("evicted_clients:0\r\n", admin.Run("INFO stats"));
    }

    private NodeRunner SmallNode()
    {
        NodeRunner node = new();
        node.Clients.Memory.Budget.Room = new HeapRoom(HeapBytes, () => _used, static () => { }, node.Time);
        return node;
    }

    /// <summary>Connects a client that does not read its reply.</summary>
    private static async Task<Session> StallAsync(NodeRunner node, int replyBytes, string before = "")
    {
        MemoryConnection client = node.Connect(new MemoryConnection(stalledBytesMax: 1000));
        Session session = node.Clients.Sessions[^1];
        await client.SendAsync($"{before}PROBE.FILL {replyBytes}\r\n");
        await Eventually.HoldsAsync("the reply waits", () => session.OutputBytes >= replyBytes);
        return session;
    }
}
