using Marekvs.Abstractions;
using Marekvs.Host.Connections;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Connections;

/// <summary>With <c>memory.max</c> alone, unread output beyond the budget goes to disk.</summary>
[TestClass]
public sealed class OutputSpillTests : IAsyncDisposable
{
    private const int HeapBytes = 16_000_000;
    private const int Clients = 20;
    private const string Read = "BAG.GET k large\r\n";

    private static readonly string Value = string.Concat(Enumerable.Range(100_000, 100_000));
    private static readonly string Reply = $"${Value.Length}\r\n{Value}\r\n";

    private readonly NodeRunner _node = new();

    private BufferBudget Budget => _node.Clients.Memory.Budget;

    [TestInitialize]
    public async Task StartAsync()
    {
        await _node.ConverseAsync($"*4\r\n$7\r\nBAG.PUT\r\n$1\r\nk\r\n$5\r\nlarge\r\n{Reply}");
        Budget.Room = new HeapRoom(1000L * HeapBytes, static () => 0, static () => { }, _node.Time);
        Budget.HeapShareBytes = static () => HeapBytes;
        Budget.Spill.CreateFile = _ => _node.Keyspace.TryCreateScratchFile(freeBytesMin: 0);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task UnreadReplies_StayWithinTheBudget_DelayNobody_AndArriveWhole(bool inTransaction)
    {
        MemoryConnection[] clients = await StallAsync(inTransaction ? $"MULTI\r\n{Read}EXEC\r\nPING\r\n" : $"{Read}PING\r\n");

        await Eventually.HoldsAsync("little is in memory", () => Budget.Bytes - Budget.Spill.Bytes < HeapBytes / 4);
        Assert.IsTrue(Reply == await _node.ConverseAsync(Read));
        await AssertAllReceiveAsync(clients, $"{(inTransaction ? "+OK\r\n+QUEUED\r\n*1\r\n" : "")}{Reply}+PONG\r\n");
    }

    [TestMethod]
    public async Task ManyStalledClients_HoldLittleMemoryEach()
    {
        await StallAsync(Read);
        await StallAsync(Read);
        long before = Budget.Bytes - Budget.Spill.Bytes;

        await StallAsync(Read);

        await Eventually.HoldsAsync("each holds under 48 KB", () => Budget.Bytes - Budget.Spill.Bytes - before < Clients * 48_000);
    }

    [TestMethod]
    public async Task UnreadPushes_AreSpilledInOrder()
    {
        MemoryConnection[] clients = await StallAsync(Read);
        string[] pushes = [.. Enumerable.Range(0, 30).Select(static i => Value.Substring(i, 50_001))];

        foreach (byte[] push in pushes.Select(System.Text.Encoding.ASCII.GetBytes))
        {
            Assert.IsTrue(_node.Clients.Sessions.All(session => session.Push(push)));
        }

        await Eventually.HoldsAsync("little is in memory", () =>
            _node.Clients.Sessions.Sum(static session => session.OutputBytes) - Budget.Spill.Bytes < HeapBytes / 4);
        await AssertAllReceiveAsync(clients, Reply + string.Concat(pushes));
    }

    [TestMethod]
    [DataRow("is nearly full")]
    [DataRow("creates no file")]
    [DataRow("fails to write")]
    public async Task UnreadReplies_StayInMemory_IfTheDisk(string fault)
    {
        Budget.Spill.CreateFile = _ => fault switch
        {
            "is nearly full" => _node.Keyspace.TryCreateScratchFile(long.MaxValue),
            "creates no file" => throw new IOException(),
            _ => new FullFile(),
        };

        MemoryConnection[] clients = await StallAsync(Read);

        Assert.AreEqual(0, Budget.Spill.Bytes);
        await AssertAllReceiveAsync(clients, Reply);
    }

    [TestMethod]
    [DataRow(long.MaxValue, Limits.SpillFilesMax)]
    [DataRow(Limits.SpillFreeDiskBytesMin + 30_000_000L, 3)]
    public void Files_LeaveDescriptorsAndDiskSpace(long freeBytes, int files)
    {
        var spill = new OutputSpill { CreateFile = needed => needed <= freeBytes ? new MemoryStream() : null };

        OutputPart[] parts = [.. Enumerable.Range(0, files + 1).Select(_ => spill.TryCreatePart(10_000_000)).OfType<OutputPart>()];

        Assert.HasCount(files, parts);
        parts[0].Dispose();
        using OutputPart? next = spill.TryCreatePart(10_000_000);
        Assert.IsNotNull(next);
    }

    [TestMethod]
    public async Task KilledClients_FreeTheirFiles()
    {
        await StallAsync(Read);
        Assert.IsGreaterThan(0, Budget.Spill.Bytes);

        _node.Clients.Sessions.ToList().ForEach(static session => session.Kill());

        Assert.AreEqual(0, Budget.Spill.Bytes);
    }

    private async Task<MemoryConnection[]> StallAsync(string commands)
    {
        var clients = new MemoryConnection[Clients];
        for (int i = 0; i < Clients; i++)
        {
            clients[i] = _node.Connect(new MemoryConnection(stalledBytesMax: 1000));
            await clients[i].SendAsync(commands);
            await Eventually.HoldsAsync("its reply waits", () => _node.Clients.Sessions[^1].Buffers.QueuedBytes >= Value.Length);
        }

        return clients;
    }

    private async Task AssertAllReceiveAsync(MemoryConnection[] clients, string expected)
    {
        string[] received = await Task.WhenAll(clients.Select(client => client.ReceiveAsync(expected.Length)));
        Assert.IsTrue(received.All(text => text == expected));
        await Eventually.HoldsAsync("nothing is left", () => Budget.Bytes == 0 && Budget.Spill.Bytes == 0);
    }

    private sealed class FullFile : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer) => throw new IOException();
    }
}
