using Marekvs.Abstractions;
using Marekvs.Host.Connections;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Connections;

/// <summary>The buffers of all clients stay within one budget: readers wait, and stalled clients are evicted.</summary>
[TestClass]
public sealed class BufferBudgetTests : IAsyncDisposable
{
    private const int Limit = 2_000_000;
    private const int HeapBytes = 4 * Limit;
    private const int Clients = 40;
    private const int FirstPartBytes = 60_000;
    private const string Read = "BAG.GET k large\r\n";

    private static readonly string Value = new('v', 600_000);
    private static readonly string Reply = $"${Value.Length}\r\n{Value}\r\n";
    private static readonly string Write = $"*4\r\n$7\r\nBAG.PUT\r\n$1\r\nk\r\n$5\r\nlarge\r\n{Reply}";

    private readonly NodeRunner _node = new();
    private long _used;

    private BufferBudget Budget => _node.Clients.Memory.Budget;

    private int QueuedRequests => Budget.Requests.Count + (Budget.Requests.Holder is null ? 0 : 1);

    [TestInitialize]
    public async Task StartAsync()
    {
        await _node.ConverseAsync(Write);
        Budget.Room = new HeapRoom(HeapBytes, () => _used, static () => { }, _node.Time);
        _node.Clients.Memory.Enforce();
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [TestMethod]
    public async Task LargeReads_BeyondTheBudget_WaitAndAreAnsweredInOrder()
    {
        MemoryConnection[] clients = await ConnectAsync(Clients, $"PING\r\n{Read}{Read}PING\r\n");
        await Eventually.HoldsAsync("most wait", () => Budget.Replies.Count >= Clients - 2);
        Assert.IsLessThan(Limit, _node.Clients.Sessions.Sum(static session => session.OutputBytes));

        string expected = $"+PONG\r\n{Reply}{Reply}+PONG\r\n";
        string[] replies = await Task.WhenAll(clients.Select(client => client.ReceiveAsync(expected.Length)));

        Assert.IsTrue(replies.All(reply => reply == expected));
        Assert.AreEqual(0, _node.Statistics.EvictedClients);
        await Eventually.HoldsAsync("nothing is left in the budget", () => Budget.Bytes == 0);
    }

    [TestMethod]
    public async Task LargeRead_BehindStalledClients_IsServedBeforeMostOfThemAreEvicted()
    {
        await ConnectAsync(Clients, Read);
        await Eventually.HoldsAsync("most wait", () => Budget.Replies.Count == Clients - 2);
        MemoryConnection healthy = _node.Connect();
        Assert.AreEqual("+PONG\r\n", await healthy.AskAsync("PING", "+PONG\r\n"));
        await healthy.SendAsync(Read);
        await ConnectAsync(Clients, Read);
        await Eventually.HoldsAsync("it waits among them", () => Budget.Replies.Count == (2 * Clients) - 1);

        _node.Time.Advance(TimeSpan.FromSeconds(1));

        Assert.IsTrue(Reply == await healthy.ReceiveAsync(Reply.Length));
        Assert.AreEqual(2, _node.Statistics.EvictedClients);
    }

    [TestMethod]
    [DataRow(false, 1 + 2 + 4 + 8 + 16)]
    [DataRow(true, 5)]
    public void QueuedRequests_SkipEverMoreStalledSenders_ButSlowOnesOneByOne(bool doArrive, int skipped)
    {
        AdmissionQueue queue = Budget.Requests;
        Task[] turns = [.. Enumerable.Range(0, Clients).Select(_ => queue.WaitAsync(new BufferAccount(Budget)))];
        queue.Sweep(mayOvercommit: true);

        for (int i = 0; i < 5; i++)
        {
            queue.Sweep(mayOvercommit: true);
            if (doArrive)
            {
                queue.NoteProgress();
            }
        }

        Assert.AreEqual(skipped + 1, turns.Count(static turn => turn.IsCompleted));
    }

    [TestMethod]
    [DataRow(false, 3 + 5)]
    [DataRow(true, 3)]
    public void QueuedRequests_BehindSlowCommands_FillAWindow_AndThenContinueOneByOne(bool isThrottled, int expected)
    {
        const int RequestBytes = Limit / 40;
        AdmissionQueue queue = Budget.Requests;
        BufferAccount[] accounts = [.. Enumerable.Range(0, Clients).Select(_ => new BufferAccount(Budget))];
        Task[] turns = [.. accounts.Select(queue.WaitAsync)];

        int running = 0;
        for (int sweep = 0; sweep < 11; sweep++)
        {
            while (turns[running].IsCompleted)
            {
                accounts[running].SetAdmitted(RequestBytes);
                queue.EndTurn(accounts[running++]);
            }

            queue.Sweep(mayOvercommit: !isThrottled);
        }

        Assert.AreEqual(expected, running);
        Array.ForEach(accounts[..running], static account => account.Close());
        Assert.IsTrue(turns[running].IsCompleted);
    }

    [TestMethod]
    public async Task OneLargeReply_DoesNotHoldUpMediumRequestsAndReplies()
    {
        await ConnectAsync(1, $"PROBE.FILL {2 * Limit}\r\n");
        await Eventually.HoldsAsync("the reply waits", () => Budget.Bytes > 2 * Limit);
        string medium = $"$100000\r\n{Value[..100_000]}\r\n";

        string replies = await _node.ConverseAsync($"*4\r\n$7\r\nBAG.PUT\r\n$1\r\nk\r\n$1\r\nm\r\n{medium}BAG.GET k m\r\n");

        Assert.IsTrue(replies == $":1\r\n{medium}");
    }

    [TestMethod]
    public async Task LargeRead_DoesNotWaitForClientsThatCannotBeEvicted()
    {
        await ConnectAsync(1, $"CLIENT NO-EVICT on\r\nPROBE.FILL {Limit}\r\n");
        await Eventually.HoldsAsync("the reply waits", () => Budget.Bytes > Limit);
        _node.Time.Advance(TimeSpan.FromSeconds(1));

        Assert.IsTrue(Reply == await _node.ConverseAsync(Read));
        Assert.AreEqual(0, _node.Statistics.EvictedClients);
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public async Task WaitingRead_OfAClientThatIsClosed_EndsAndFreesItsPlace(bool isKilled)
    {
        MemoryConnection[] clients = await ConnectAsync(3, Read);
        await Eventually.HoldsAsync("one waits", () => Budget.Replies.Count == 1);
        int index = _node.Clients.Sessions.ToList().FindIndex(static session => session.Wait == SessionWait.Memory);
        Session waiting = _node.Clients.Sessions[index];

        (isKilled ? (Action)waiting.Kill : waiting.CloseWhenIdle)();

        await _node.EndOf(clients[index]);
        Assert.AreEqual((0, 0), (Budget.Replies.Count, waiting.Buffers.Bytes));
    }

    [TestMethod]
    public async Task RepliesThatCannotWait_BeyondTheBudget_EvictTheLongestStalledAtOnce()
    {
        List<Session> sessions = [];
        for (int i = 0; i < Clients; i++)
        {
            await ConnectAsync(1, "PROBE.FILL 60000\r\n");
            sessions.Add(_node.Clients.Sessions[^1]);
            await Eventually.HoldsAsync("the reply waits", () => sessions[^1].OutputBytes > 0);
            _node.Time.Advance(TimeSpan.FromMilliseconds(1));
            await Eventually.HoldsAsync("the total is near the limit", () => Budget.Bytes < Limit + (Limit / 8));
        }

        int evicted = sessions.Count(static session => session.IsEvicted);
        Assert.IsInRange(1, Clients / 2, evicted);
        Assert.IsTrue(sessions[..evicted].TrueForAll(static session => session.IsEvicted));
        Assert.EndsWith("+PONG\r\n", await _node.ConverseAsync("PROBE.FILL 100000\r\nPING\r\n"));
    }

    [TestMethod]
    public async Task UnfinishedCommands_BeyondTheBudget_AreEvictedUnlessTheyProgress()
    {
        MemoryConnection[] clients = await ConnectAsync(Clients, $"*2\r\n$4\r\nECHO\r\n${Value.Length}\r\n{Value[..100_000]}");
        await Eventually.HoldsAsync("they are counted, or dropped", () => Budget.Bytes is > Limit + (Limit / 4) and < Limit * 7 / 4);
        await Eventually.HoldsAsync("none waits for its turn any more", () =>
        {
            Budget.Requests.Sweep(mayOvercommit: true);
            return _node.Clients.Sessions.Count(static session => session.Buffers.IsInputStuck) == Clients &&
                QueuedRequests == 0;
        });
        Session active = _node.Clients.Sessions[0];
        _node.Time.Advance(TimeSpan.FromMilliseconds(500));
        await clients[0].SendAsync("v");
        Assert.AreEqual(0, _node.Statistics.EvictedClients);

        _node.Time.Advance(TimeSpan.FromMilliseconds(500));

        await Eventually.HoldsAsync("the stalled ones are within the limit", () => Budget.Bytes - active.Buffers.Bytes <= Limit);
        Assert.IsFalse(active.IsEvicted);
    }

    [TestMethod]
    public async Task UnfinishedCommands_OnAFullHeap_AreEvictedAtOnce()
    {
        _used = HeapBytes;

        await ConnectAsync(Clients, $"*2\r\n$4\r\nECHO\r\n$60000\r\n{Value[..30_000]}");

        await Eventually.HoldsAsync("they fit into the heap's reserve", () => Budget.Bytes < HeapBytes / 16);
        Assert.IsGreaterThan(0, _node.Statistics.EvictedClients);
    }

    [TestMethod]
    public async Task LargeRead_WithoutRoomInTheHeap_WaitsUntilStalledClientsAreEvicted()
    {
        await ConnectAsync(10, "PROBE.FILL 50000\r\n");
        await Eventually.HoldsAsync("all are stalled", () => _node.Clients.Sessions.All(static session => session.OutputBytes > 0));
        _node.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.AreEqual(0, _node.Statistics.EvictedClients);
        _used = HeapBytes * 7L / 8;
        MemoryConnection healthy = _node.Connect();
        await healthy.SendAsync(Read);
        await Eventually.HoldsAsync("it waits", () => Budget.Replies.Count == 1);

        _node.Time.Advance(TimeSpan.FromSeconds(1));

        Assert.IsTrue(Reply == await healthy.ReceiveAsync(Reply.Length));
        Assert.AreEqual(9, _node.Statistics.EvictedClients);
    }

    [TestMethod]
    public async Task LargeReplyOfATransaction_BeyondTheBudget_IsRefusedAndUndone()
    {
        await ConnectAsync(1, $"PROBE.FILL {2 * Limit}\r\n");
        await Eventually.HoldsAsync("the reply waits", () => Budget.Bytes > 2 * Limit);

        string replies = await _node.ConverseAsync($"MULTI\r\nBAG.PUT k small v\r\n{Read}EXEC\r\nBAG.COUNT k\r\n");

        Assert.MatchesRegex(@"QUEUED\r\n-OOM [^\r]*\r\n:1\r\n$", replies);
    }

    [TestMethod]
    public async Task CommandsBehindABlockedOne_BeyondTheBudget_AreReceivedOnlyWhenItEnds()
    {
        await ConnectAsync(1, $"PROBE.FILL {Limit / 2}\r\n");
        await Eventually.HoldsAsync("the reply waits", () => Budget.Bytes > Limit / 2);
        MemoryConnection blocked = _node.Connect();
        Session session = _node.Clients.Sessions[^1];
        string pings = string.Concat(Enumerable.Repeat("PING\r\n", 1000));
        await blocked.SendAsync("PROBE.WAIT other 0\r\n");
        await Eventually.HoldsAsync("it is blocked", () => session.Wait == SessionWait.Keys);
        await blocked.SendAsync(pings);
        await Eventually.HoldsAsync("the first are received", () => session.Buffers.IsInputStuck);
        await blocked.SendAsync(pings);
        Assert.IsLessThan(2 * pings.Length, session.Buffers.InputBytes);

        await _node.ConverseAsync("BAG.PUT other a v\r\n");

        string expected = ":1\r\n" + string.Concat(Enumerable.Repeat("+PONG\r\n", 2000));
        Assert.AreEqual(expected, await blocked.ReceiveAsync(expected.Length));
    }

    /// <summary>The reply is an error of a few bytes, so its length does not show how far the buffer has grown.</summary>
    [TestMethod]
    public async Task RefusedReplies_DoNotLeaveTheirBuffersWithTheConnections()
    {
        MemoryConnection[] clients = await ConnectAsync(Clients, "PROBE.GROW 200000\r\n");
        foreach (MemoryConnection client in clients)
        {
            Assert.StartsWith("-OOM", await client.ReceiveUntilAsync("\r\n"));
        }

        await Eventually.HoldsAsync("few buffers are kept", () =>
            _node.Clients.Sessions.Sum(static session => session.Writer.Capacity - Session.WriterBytesMin) <= Budget.IdleBytesMax);
    }

    [TestMethod]
    public async Task LargeReply_LeavesOnlyASmallBuffer()
    {
        MemoryConnection client = (await ConnectAsync(1, Read))[0];
        await client.ReceiveAsync(Reply.Length);
        await client.AskAsync("PING", "+PONG\r\n");

        Assert.AreEqual(Session.WriterBytesMin, _node.Clients.Sessions[^1].Writer.Capacity);
    }

    [TestMethod]
    public async Task LargeRequests_BeyondTheBudget_AreReceivedInTurn()
    {
        MemoryConnection[] clients = await BeginLargeRequestsAsync();
        Task[] sent = [.. clients.Select(client => client.SendAsync(Write[FirstPartBytes..]))];
        foreach (MemoryConnection client in clients)
        {
            Assert.AreEqual(":0\r\n", await client.ReceiveUntilAsync("\r\n"));
        }

        await Task.WhenAll(sent);
        await Eventually.HoldsAsync("nothing is left in the budget", () => Budget.Bytes == 0 && QueuedRequests == 0);
    }

    [TestMethod]
    public async Task LargeRequest_BehindStalledOnes_WaitsForAFewSweeps()
    {
        await BeginLargeRequestsAsync();
        int stalled = QueuedRequests;
        MemoryConnection healthy = (await ConnectAsync(1, Write[..FirstPartBytes]))[0];
        await Eventually.HoldsAsync("it waits", () => QueuedRequests > stalled);
        Task sent = healthy.SendAsync(Write[FirstPartBytes..]);
        Assert.AreEqual("+PONG\r\n", await _node.ConverseAsync("PING\r\n"));

        for (int sweep = 0; sweep < 5; sweep++)
        {
            _node.Clients.Memory.Sweep();
        }

        Assert.AreEqual(":0\r\n", await healthy.ReceiveUntilAsync("\r\n"));
        await sent;
    }

    [TestMethod]
    public async Task LargeWrites_DuringAPause_StayWithinTheBudget_AndRunAfterIt()
    {
        await _node.ConverseAsync("CLIENT PAUSE 100000 WRITE\r\n");
        List<MemoryConnection> clients = [];
        List<Task> sent = [];
        while (clients.Count < 10)
        {
            clients.AddRange(await ConnectAsync(1, Write[..FirstPartBytes]));
            await Eventually.HoldsAsync("its first part is counted", () =>
                _node.Clients.Sessions[^1].Buffers.InputBytes > 0);
            sent.Add(clients[^1].SendAsync(Write[FirstPartBytes..]));
            await Eventually.HoldsAsync("it waits", () => clients.Count ==
                _node.Clients.Sessions.Count(static session => session.Wait == SessionWait.Pause) + QueuedRequests);
        }

        for (int sweep = 0; sweep < 5; sweep++)
        {
            _node.Clients.Memory.Sweep();
        }

        Assert.AreEqual(clients.Count - 2, Budget.Requests.Count);
        await _node.ConverseAsync("CLIENT UNPAUSE\r\n");
        await Task.WhenAll(sent);
        foreach (MemoryConnection client in clients)
        {
            Assert.AreEqual(":0\r\n", await client.ReceiveUntilAsync("\r\n"));
        }
    }

    [TestMethod]
    public async Task Transactions_BeyondTheBudget_AreReceivedInTurn()
    {
        string writes = string.Concat(Enumerable.Repeat($"ECHO {Value[..1000]}\r\n", 30));
        string queued = string.Concat(Enumerable.Repeat("+QUEUED\r\n", 30));
        List<MemoryConnection> clients = [];
        while (clients.Count < Clients)
        {
            clients.Add(_node.Connect());
            await clients[^1].SendAsync($"MULTI\r\n{writes}");
            Assert.AreEqual($"+OK\r\n{queued}", await clients[^1].ReceiveAsync("+OK\r\n".Length + queued.Length));
        }

        await Eventually.HoldsAsync("most wait", () => Budget.Requests.Count > Clients / 2);

        await Task.WhenAll(clients.Select(async client =>
        {
            await client.SendAsync($"{writes}{writes}EXEC\r\n");
            Assert.AreEqual($"{queued}{queued}*90\r\n", await client.ReceiveAsync((2 * queued.Length) + 5));
        }));
        await Eventually.HoldsAsync("none waits", () => QueuedRequests == 0);
    }

    [TestMethod]
    public async Task OneTransaction_MayExceedTheBudget()
    {
        string replies = await _node.ConverseAsync($"MULTI\r\n{string.Concat(Enumerable.Repeat(Write, 6))}EXEC\r\n");

        Assert.EndsWith("*6\r\n:0\r\n:0\r\n:0\r\n:0\r\n:0\r\n:0\r\n", replies);
    }

    [TestMethod]
    [DataRow("EXEC")]
    [DataRow("DISCARD")]
    [DataRow("RESET")]
    [DataRow("QUIT")]
    public async Task LargeTransaction_WhileOpenOnesFillTheBudget_IsRefusedAndChangesNothing(string end)
    {
        string large = $"MULTI\r\nBAG.PUT other a v\r\n{Write}EXEC\r\nBAG.COUNT other\r\n";
        MemoryConnection[] open = await ConnectAsync((int)(Limit / Budget.Share), "MULTI\r\n");
        foreach (MemoryConnection client in open)
        {
            Task sent = client.SendAsync(Write);
            Assert.AreEqual("+OK\r\n+QUEUED\r\n", await SweepUntilAsync(client.ReceiveUntilAsync("QUEUED\r\n")));
            await sent;
        }

        Assert.MatchesRegex(
            @"QUEUED\r\n-OOM no memory to queue the transaction: 2 commands [^\r]*\r\n-EXECABORT [^\r]*\r\n:0\r\n$",
            await SweepUntilAsync(_node.ConverseAsync(large)));
        Assert.EndsWith("*1\r\n+PONG\r\n", await _node.ConverseAsync("MULTI\r\nPING\r\nEXEC\r\n"));

        await open[0].SendAsync($"{end}\r\n");
        await SweepUntilAsync(open[0].ReceiveUntilAsync("\r\n"));
        await Eventually.HoldsAsync("it has ended", () =>
            _node.Clients.Sessions.Count(static session => session.Buffers.TransactionBytes > 0) < open.Length);

        Assert.EndsWith("*2\r\n:1\r\n:0\r\n:1\r\n", await SweepUntilAsync(_node.ConverseAsync(large)));
    }

    [TestMethod]
    public async Task LargeTransaction_OnAFullHeap_IsRefusedAndChangesNothing()
    {
        _used = HeapBytes * 7L / 8;
        string writes = string.Concat(Enumerable.Repeat("BAG.PUT other a v\r\n", 2000));

        string replies = await _node.ConverseAsync($"MULTI\r\n{writes}EXEC\r\nBAG.COUNT other\r\n");

        Assert.Contains("+QUEUED\r\n-OOM no memory to queue the transaction", replies);
        Assert.EndsWith("-EXECABORT Transaction discarded because of previous errors.\r\n:0\r\n", replies);
    }

    /// <summary>Lets a request pass the idle transactions that have the turn before it.</summary>
    private async Task<string> SweepUntilAsync(Task<string> reply)
    {
        await Eventually.HoldsAsync("it is answered", () =>
        {
            Budget.Requests.Sweep(mayOvercommit: true);
            return reply.IsCompleted;
        });
        return await reply;
    }

    /// <summary>The first eight fill the input's part of the budget.</summary>
    private async Task<MemoryConnection[]> BeginLargeRequestsAsync()
    {
        List<MemoryConnection> clients = [];
        while (clients.Count < 20)
        {
            clients.AddRange(await ConnectAsync(1, Write[..FirstPartBytes]));
            await Eventually.HoldsAsync(
                "its first part is counted",
                () => Budget.Bytes >= clients.Count * FirstPartBytes && QueuedRequests >= clients.Count - 8);
        }

        return [.. clients];
    }

    private async Task<MemoryConnection[]> ConnectAsync(int count, string sent)
    {
        MemoryConnection[] clients = [.. Enumerable.Range(0, count).Select(_ => _node.Connect(new MemoryConnection(stalledBytesMax: 1000)))];
        foreach (MemoryConnection client in clients)
        {
            await client.SendAsync(sent);
        }

        return clients;
    }
}
