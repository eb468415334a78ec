using Marekvs.Abstractions;
using Marekvs.Host.Connections;
using Marekvs.Host.Settings;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Connections;

/// <summary>Clients that do not read what they are sent, or not yet.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SlowReaderTests
{
    private const int StalledBytes = 1000;
    private const int Megabyte = 1024 * 1024;

    [TestMethod]
    public async Task Pipeline_WrittenWholeBeforeItIsRead_RunsAndIsAnsweredInOrder()
    {
        const int Commands = 100_000;
        await using NodeRunner node = new();
        MemoryConnection client = node.Connect(new MemoryConnection(StalledBytes));
        await client.SendAsync(string.Concat(Enumerable.Repeat("PROBE.COUNT\r\n", Commands)));
        await Eventually.HoldsAsync("all commands have run, though nobody reads", () => node.Probe.Runs == Commands);
        client.FinishSending();
        string expected = string.Concat(Enumerable.Range(1, Commands).Select(i => $":{i}\r\n"));
        Assert.AreEqual(expected, await client.ReceiveToEndAsync());
        await node.EndOf(client);
    }

    [TestMethod]
    public async Task Replies_BeyondTheBound_LetCommandsWaitAndNobodyElse()
    {
        const int Commands = 60;
        const int Most = Limits.ReplyBytesAheadMax / Megabyte + 2;
        await using NodeRunner node = new();
        MemoryConnection client = node.Connect(new MemoryConnection(StalledBytes));
        string commands = string.Concat(Enumerable.Repeat($"PROBE.COUNT\r\nPROBE.FILL {Megabyte}\r\n", Commands));
        await client.SendAsync(commands[..^100]);
        await client.SendAsync(commands[^100..]);
        Assert.IsLessThanOrEqualTo(Most, node.Probe.Runs);
        Assert.IsLessThanOrEqualTo((Most + 1L) * Megabyte, node.Clients.Sessions[0].OutputBytes);

        MemoryConnection other = node.Connect();
        Assert.AreEqual("+PONG\r\n", await other.AskAsync("PING", "+PONG\r\n"));
        client.FinishSending();
        string answer = await client.ReceiveToEndAsync();
        Assert.AreEqual(Commands, node.Probe.Runs);
        Assert.IsGreaterThan(Commands * Megabyte, answer.Length);
        Assert.AreEqual(0, node.Statistics.OutputLimitDisconnections);
    }

    [TestMethod]
    public async Task ManyStalledClients_HoldLittleEach_AndGetEverythingInTheEnd()
    {
        const int Clients = 100;
        const int Commands = 300;
        await using NodeRunner node = SmallNode();
        MemoryConnection[] clients = [.. Enumerable.Range(0, Clients).Select(_ => node.Connect(new MemoryConnection(StalledBytes)))];
        foreach (MemoryConnection client in clients)
        {
            await client.SendAsync(string.Concat(Enumerable.Repeat("PROBE.FILL 1000\r\n", Commands)) + "PING\r\n");
        }

        await Eventually.HoldsAsync("all are stalled", () => node.Clients.Sessions.All(static session => session.OutputBytes > 0));
        Assert.IsLessThan(2 * Megabyte, node.Clients.Sessions.Sum(static session => session.OutputBytes));
        Assert.AreEqual("+PONG\r\n", await node.Connect().AskAsync("PING", "+PONG\r\n"));
        foreach (MemoryConnection client in clients)
        {
            client.FinishSending();
            string replies = await client.ReceiveToEndAsync();
            Assert.IsGreaterThan(Commands * 1000, replies.Length);
            Assert.EndsWith("+PONG\r\n", replies);
        }

        Assert.AreEqual(0, node.Statistics.EvictedClients);
        Assert.IsFalse(node.Clients.Memory.Budget.IsBacklogFull);
    }

    /// <summary>Unread replies may fill the heap before their clients can be evicted, and connections would then exhaust its reserve.</summary>
    [TestMethod]
    public async Task Connections_OnAFullHeap_AreRefusedBeyondAFew()
    {
        await using NodeRunner node = new();
        long used = 64 * Megabyte;
        node.Clients.Memory.Budget.Room = new HeapRoom(64 * Megabyte, () => used, static () => { }, node.Time);
        MemoryConnection[] clients = [.. Enumerable.Range(0, 100).Select(_ => node.Connect())];

        Assert.AreEqual("+PONG\r\n", await clients[0].AskAsync("PING", "+PONG\r\n"));
        Assert.IsLessThan(clients.Length, node.Clients.Count);
        Assert.StartsWith("-OOM ", await clients[^1].ReceiveToEndAsync());
        Assert.AreEqual(clients.Length - node.Clients.Count, node.Statistics.ConnectionsRejected);
        used = 0;
        Assert.AreEqual("+PONG\r\n", await node.Connect().AskAsync("PING", "+PONG\r\n"));
    }

    [TestMethod]
    public async Task Commands_OfAStalledClient_AreNotReceivedWhileOthersFillTheBacklog()
    {
        await using NodeRunner node = SmallNode();
        MemoryConnection first = node.Connect(new MemoryConnection(StalledBytes));
        MemoryConnection second = node.Connect(new MemoryConnection(StalledBytes));
        (Session large, Session small) = (node.Clients.Sessions[0], node.Clients.Sessions[1]);
        await first.SendAsync($"PROBE.FILL {2 * Megabyte}\r\nPING\r\n");
        await Eventually.HoldsAsync("the first is stalled", () => large.Buffers is { InputBytes: > 0, OutputBytes: > Megabyte });
        await second.SendAsync("PROBE.FILL 100000\r\nPING\r\n");
        await Eventually.HoldsAsync("the second is kept from sending", () => small.IsHeldBack);
        Assert.IsFalse(large.IsHeldBack);

        await first.ReceiveAsync(2 * Megabyte);
        await Eventually.HoldsAsync("the second may send again", () =>
        {
            node.Time.Advance(TimeSpan.FromMilliseconds(100));
            return !small.IsHeldBack;
        });
        Assert.IsFalse(small.IsKilled);
    }

    [TestMethod]
    [DataRow(1, DisplayName = "one reply beyond the limit")]
    [DataRow(4, DisplayName = "several replies that are not read")]
    public async Task Replies_BeyondTheHardLimit_CloseTheClient(int replies)
    {
        const int Limit = 400_000;
        await using NodeRunner node = new();
        node.Settings.OutputLimits = OutputLimits.Default with { Normal = new OutputLimit(Limit, 0, 0) };
        MemoryConnection client = node.Connect(new MemoryConnection(StalledBytes));
        string command = $"PROBE.FILL {(Limit / replies) + 1000}\r\n";
        await client.SendAsync(string.Concat(Enumerable.Repeat(command, replies)) + "PROBE.COUNT\r\n");
        await node.EndOf(client);
        Assert.AreEqual(1, node.Statistics.OutputLimitDisconnections);
        Assert.AreEqual(0, node.Probe.Runs);
    }

    [TestMethod]
    public async Task Stranger_WhoReadsNothing_IsNotServedAheadAndClosedInTheEnd()
    {
        const int Commands = 50_000;
        await using NodeRunner node = new();
        node.Settings.RequirePass = "secret";
        MemoryConnection stranger = node.Connect(new MemoryConnection(StalledBytes));
        await stranger.SendAsync(string.Concat(Enumerable.Repeat("PING\r\n", Commands)));
        await Eventually.HoldsAsync("it is held back", () => node.Clients.Sessions[0].IsHeldBack);
        Assert.IsLessThan(4L * 64 * 1024, node.Clients.Sessions[0].OutputBytes);
        node.Time.Advance(TimeSpan.FromSeconds(30));
        Assert.AreEqual(0, node.Statistics.OutputLimitDisconnections);
        node.Time.Advance(TimeSpan.FromSeconds(31));
        await node.EndOf(stranger);
        Assert.AreEqual(1, node.Statistics.OutputLimitDisconnections);
    }

    /// <summary>A node on which 1 MiB may wait for clients.</summary>
    private static NodeRunner SmallNode()
    {
        NodeRunner node = new();
        node.Clients.Memory.Budget.Room = new HeapRoom(4 * Megabyte, static () => 0, static () => { }, node.Time);
        return node;
    }
}
