using System.Text;
using Marekvs.Abstractions;
using Marekvs.Host.Connections;
using Marekvs.Host.Resp;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Connections;

/// <summary>With <c>memory.max</c> alone, client buffers beyond the budget go to disk.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class BufferSpillTests : IAsyncDisposable
{
    private const int HeapBytes = 16_000_000;
    private const int Clients = 20;
    private const int MissingBytes = 10;
    private const string Read = "BAG.GET k large\r\n";

    private static readonly string Value = string.Concat(Enumerable.Range(100_000, 100_000));
    private static readonly string Reply = $"${Value.Length}\r\n{Value}\r\n";
    private static readonly string Echo = $"*2\r\n$4\r\nECHO\r\n{Reply}";
    private static readonly string[] Queued = [.. Enumerable.Range(0, 300).Select(static i => $"${10 * i}\r\n{Value.Substring(i, 10 * i)}\r\n")];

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

        foreach (byte[] push in pushes.Select(Encoding.ASCII.GetBytes))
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
        var spill = new BufferSpill { CreateFile = needed => needed <= freeBytes ? new MemoryStream() : null };

        BufferPart[] parts = [.. Enumerable.Range(0, files + 1).Select(_ => spill.TryCreatePart(10_000_000)).OfType<BufferPart>()];

        Assert.HasCount(files, parts);
        parts[0].Dispose();
        using BufferPart? next = spill.TryCreatePart(10_000_000);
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

    [TestMethod]
    public async Task UnfinishedRequests_StayWithinTheBudget_DelayNobody_AndArriveWhole()
    {
        MemoryConnection[] clients = await BeginRequestsAsync();

        await Eventually.HoldsAsync("little is in memory", () => Budget.Bytes - Budget.Spill.Bytes < HeapBytes / 4);
        Assert.IsTrue(Reply == await _node.ConverseAsync(Echo));
        await Task.WhenAll(clients.Select(static client => client.SendAsync($"{Echo[^MissingBytes..]}PING\r\n")));
        await AssertAllReceiveAsync(clients, $"{Reply}+PONG\r\n");
    }

    [TestMethod]
    [DataRow(false, false)]
    [DataRow(false, true)]
    [DataRow(true, false)]
    [DataRow(true, true)]
    public async Task PipelineThatCannotRun_IsSpilledAsFarAsTheDiskAllows_AndRunsInOrder(bool isBlocked, bool isDiskFailing)
    {
        if (isDiskFailing)
        {
            Budget.Spill.CreateFile = static _ => new FullFile(freeBytes: 100_000);
        }

        MemoryConnection client = _node.Connect(new MemoryConnection(stalledBytesMax: 1000));
        string[] replies = [.. Enumerable.Range(0, 10_000).Select(static i => $"$1001\r\n{Value.Substring(i, 1001)}\r\n")];
        await client.SendAsync(isBlocked ? "PROBE.WAIT other 0\r\n" : "BAG.COUNT k\r\n");
        await SendInPartsAsync(client, string.Concat(replies.Select(static reply => $"*2\r\n$4\r\nECHO\r\n{reply}")));

        await Eventually.HoldsAsync("it is received", () => Budget.Bytes > 10_000_000 && (isDiskFailing || Budget.Bytes - Budget.Spill.Bytes < HeapBytes / 4));
        await _node.ConverseAsync("BAG.PUT other a v\r\n");
        await AssertAllReceiveAsync([client], $":1\r\n{string.Concat(replies)}");
    }

    [TestMethod]
    public async Task LargeWrites_DuringAPause_StayWithinTheBudget_AndRunAfterIt()
    {
        await _node.ConverseAsync("CLIENT PAUSE 100000 WRITE\r\n");
        var clients = new MemoryConnection[Clients];
        List<Task> sent = [];
        for (int i = 0; i < Clients; i++)
        {
            string request = $"*4\r\n$7\r\nBAG.PUT\r\n$3\r\nk{i:00}\r\n$1\r\na\r\n{Reply}";
            await (clients[i] = _node.Connect()).SendAsync(request[..50_000]);
            await Eventually.HoldsAsync("its beginning is received", () => _node.Clients.Sessions[^1].Buffers.InputBytes > 0);
            sent.Add(SendInPartsAsync(clients[i], request[50_000..]));
            await Eventually.HoldsAsync("it waits", () =>
                _node.Clients.Sessions.Count(static session => session.Wait == SessionWait.Pause) + Budget.LargeRequests.Count == i + 1);
        }

        Assert.IsLessThan(HeapBytes / 3, Budget.Bytes - Budget.Spill.Bytes);
        await _node.ConverseAsync("CLIENT UNPAUSE\r\n");
        await Task.WhenAll(sent);
        await AssertAllReceiveAsync(clients, ":1\r\n");
    }

    [TestMethod]
    public async Task KilledSenders_FreeTheirFiles()
    {
        await BeginRequestsAsync();
        long before = Budget.Spill.Bytes;
        await SendInPartsAsync(_node.Connect(), $"PROBE.WAIT other 0\r\n{Echo}");
        await Eventually.HoldsAsync("the pipeline is spilled", () => Budget.Spill.Bytes > before + (Value.Length / 2));

        _node.Clients.Sessions.ToList().ForEach(static session => session.Kill());

        await Eventually.HoldsAsync("nothing is left", () => Budget.Bytes == 0 && Budget.Spill.Bytes == 0);
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task OpenTransactions_AreSpilledAsFarAsTheDiskAllows_AndRunInOrder(bool isDiskFailing)
    {
        if (isDiskFailing)
        {
            int files = 0;
            Budget.Spill.CreateFile = _ => ++files % 3 == 0 ? null : new FullFile(freeBytes: 50_000);
        }

        MemoryConnection[] clients = await BeginTransactionsAsync();

        Assert.IsGreaterThan(isDiskFailing ? 0 : (Clients - 5) * Queued.Sum(static word => word.Length), Budget.Spill.Bytes);
        Assert.HasCount(Clients + 1, (await _node.ConverseAsync("CLIENT LIST\r\n")).Split($" multi={Queued.Length} "));
        await Task.WhenAll(clients.Select(static client => client.SendAsync("EXEC\r\nPING\r\n")));
        await AssertAllReceiveAsync(clients, $"*{Queued.Length}\r\n{string.Concat(Queued)}+PONG\r\n");
        Assert.IsFalse(Budget.MustSpillTransaction(ownBytes: 0));
    }

    [TestMethod]
    [DataRow("DISCARD", "+OK")]
    [DataRow("RESET", "+RESET")]
    [DataRow("QUIT", "+OK")]
    [DataRow("ECHO\r\nEXEC", "-ERR wrong number of arguments for 'echo' command\r\n-EXECABORT Transaction discarded because of previous errors.")]
    public async Task SpilledTransactions_ThatDoNotRun_FreeTheirFiles(string end, string reply)
    {
        MemoryConnection[] clients = await BeginTransactionsAsync();
        Assert.IsGreaterThan(0, Budget.Spill.Bytes);

        await Task.WhenAll(clients.Select(client => client.SendAsync($"{end}\r\n")));

        await AssertAllReceiveAsync(clients, $"{reply}\r\n");
    }

    [TestMethod]
    public async Task SpilledTransaction_OnAFullHeap_IsDiscardedWhole()
    {
        MemoryConnection client = (await BeginTransactionsAsync())[^1];
        await client.SendAsync("BAG.PUT other a v\r\n");
        await client.ReceiveAsync("+QUEUED\r\n".Length);
        Budget.Room = new HeapRoom(HeapBytes, static () => HeapBytes / 10 * 9, static () => { }, _node.Time);

        await client.SendAsync("EXEC\r\nBAG.COUNT other\r\n");

        const string Expected = "-EXECABORT Transaction discarded because of: OOM command not allowed when used memory > 'maxmemory'.\r\n:0\r\n";
        Assert.AreEqual(Expected, await client.ReceiveAsync(Expected.Length));
    }

    [TestMethod]
    public async Task SpilledTransaction_LargerThanTheHeap_IsRefusedBeforeExec()
    {
        await BeginTransactionsAsync();
        long before = Budget.Spill.Bytes;
        Budget.Room = new HeapRoom(HeapBytes, static () => 0, static () => { }, _node.Time);

        string replies = await _node.ConverseAsync($"MULTI\r\n{string.Concat(Enumerable.Repeat("PING\r\n", HeapBytes / Limits.ClientEntryBytes))}EXEC\r\n");

        Assert.Contains("+QUEUED\r\n-OOM", replies);
        Assert.EndsWith("-EXECABORT Transaction discarded because of previous errors.\r\n", replies);
        Assert.AreEqual(before, Budget.Spill.Bytes);
    }

    [TestMethod]
    public void Request_SpilledAtAnyByte_ToAFailingDisk_KeepsItsArguments()
    {
        var random = new Random(1);
        var spill = new BufferSpill { CreateFile = _ => random.Next(4) == 0 ? null : new FullFile(random.Next(100)) };
        var reader = new RespReader();
        for (int round = 0; round < 200; round++)
        {
            string[] words = [.. Enumerable.Range(0, 20).Select(_ => Value.Substring(random.Next(1000), random.Next(30)))];
            byte[] request = Encoding.ASCII.GetBytes($"*20\r\n{string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"))}");
            ReadStatus status = default;
            foreach (byte[] chunk in request.Chunk(random.Next(1, 12)))
            {
                int position = 0;
                status = reader.Read(chunk, ref position);
                reader.TrySpill(() => new InputSpillQueue(spill));
            }

            Assert.AreEqual((ReadStatus.Spilled, true, 0), (status, reader.TryLoad(), spill.Bytes));
            Assert.AreEqual(string.Join(' ', words), string.Join(' ', words.Select((_, i) => Encoding.ASCII.GetString(reader.Args([])[i]))));
        }
    }

    private static async Task SendInPartsAsync(MemoryConnection client, string text)
    {
        foreach (char[] part in text.Chunk(50_000))
        {
            await client.SendAsync(new string(part));
        }
    }

    private async Task<MemoryConnection[]> BeginRequestsAsync()
    {
        var clients = new MemoryConnection[Clients];
        for (int i = 0; i < Clients; i++)
        {
            Task sent = SendInPartsAsync(clients[i] = _node.Connect(), Echo[..^MissingBytes]);
            await Eventually.HoldsAsync("its beginning is received", () =>
            {
                Budget.LargeRequests.Sweep();
                return _node.Clients.Sessions[^1].Buffers.InputBytes >= Value.Length - MissingBytes && Budget.LargeRequests.Count == 0;
            });
            await sent;
        }

        return clients;
    }

    private async Task<MemoryConnection[]> BeginTransactionsAsync()
    {
        string expected = $"+OK\r\n{string.Concat(Queued.Select(static _ => "+QUEUED\r\n"))}";
        var clients = new MemoryConnection[Clients];
        for (int i = 0; i < Clients; i++)
        {
            await SendInPartsAsync(clients[i] = _node.Connect(), $"MULTI\r\n{string.Concat(Queued.Select(static word => $"*2\r\n$4\r\nECHO\r\n{word}"))}");
            Assert.AreEqual(expected, await clients[i].ReceiveAsync(expected.Length));
        }

        return clients;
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

    private sealed class FullFile(int freeBytes = 0) : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer) => base.Write(Length + buffer.Length <= freeBytes ? buffer : throw new IOException());
    }
}
