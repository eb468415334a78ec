using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Connections;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Routing;

[TestClass]
public sealed class CallRouterTests
{
    private readonly FakeRouter _router = new();

    private static string InDoubt => Testing.Resp.Error(System.Text.Encoding.ASCII.GetString(RoutingErrors.InDoubt));

    [TestMethod]
    public async Task Command_ThatTakes_RunsAtTheOwner_AndRepliesKeepTheirOrder()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.PUT k a v\r\nBAG.TAKE k 0\r\nECHO x\r\n");
        Assert.AreEqual(":1\r\n", await client.ReceiveAsync(4));
        FakeCall call = _router.Calls.Single();
        Assert.AreEqual(2, call.Node);
        Assert.AreEqual(KeyAddress.PartitionOf("k"u8), call.Command.Partition);
        Assert.IsGreaterThan(0L, call.Command.After, "behind the client's own write");
        Assert.AreEqual("BAG.TAKE k 0", TextOf(call));
        call.Answer("$5\r\nother\r\n");
        Assert.AreEqual("$5\r\nother\r\n$1\r\nx\r\n", await client.ReceiveAsync(18));
    }

    [TestMethod]
    public async Task Command_ThatOnlyReads_OrWhoseOwnerIsHere_StaysHere()
    {
        _router.Owners = [1, 2];
        await using NodeRunner node = new(_router);
        Assert.AreEqual(":1\r\n$1\r\na\r\n:0\r\n", await node.ConverseAsync("BAG.PUT k a v\r\nBAG.TAKE k 0\r\nPROBE.SIZE k\r\n"));
        Assert.IsEmpty(_router.Calls);
        Assert.AreEqual(0, _router.Local);
    }

    [TestMethod]
    public async Task Read_IsForwarded_OnlyWhileThisNodeHasAGap()
    {
        await using NodeRunner node = new(_router);
        _router.HasGap = true;
        _router.Change(2);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.PUT k a v\r\nPROBE.SIZE k\r\n");
        Assert.AreEqual(":1\r\n", await client.ReceiveAsync(4));
        FakeCall call = _router.TakeCalls().Single();
        Assert.IsGreaterThan(0L, call.Command.After, "behind the client's own write");
        call.Answer(":7\r\n");
        Assert.AreEqual(":7\r\n", await client.ReceiveAsync(4));

        _router.HasGap = false;
        _router.Change(2);
        Assert.AreEqual(":1\r\n", await node.ConverseAsync("PROBE.SIZE k\r\n"));
        Assert.IsEmpty(_router.Calls);
    }

    [TestMethod]
    public async Task Command_ThatNobodyRuns_RunsHere_AndIsCounted()
    {
        _router.Owners = [2, 3];
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.PUT k a v\r\nBAG.TAKE k 0\r\n");
        _router.Calls.Single().Refuse();
        await WaitForAsync(() => _router.Calls.Count == 2);
        Assert.AreEqual(3, _router.Calls[1].Node, "the next one may be the soft owner");
        _router.Owners = [];
        _router.Calls[1].Refuse();
        Assert.AreEqual(":1\r\n$1\r\na\r\n", await client.ReceiveAsync(11));
        Assert.AreEqual(1, _router.Local);
    }

    [TestMethod]
    public async Task Command_WhoseNodeIsLost_AnswersThatItIsInDoubt_AndTheClientGoesOn()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.PUT k a v\r\nBAG.TAKE k 0\r\nPROBE.SIZE k\r\n");
        _router.Calls.Single().Lose();
        Assert.AreEqual(":1\r\n", await client.ReceiveAsync(4));
        string expected = InDoubt + ":1\r\n";
        Assert.AreEqual(expected, await client.ReceiveAsync(expected.Length), "nothing was taken here");
    }

    [TestMethod]
    public async Task WaitingCommand_IsStopped_WhenTheClientLeavesOrIsUnblocked()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection other = node.Connect();
        foreach ((string how, CallStop stop) in new[] { ("TIMEOUT", CallStop.TimeOut), ("ERROR", CallStop.Unblock) })
        {
            MemoryConnection waiting = node.Connect();
            await waiting.SendAsync("BAG.TAKE k 0\r\n");
            Session session = node.Clients.Sessions[^1];
            Assert.AreEqual(SessionWait.Keys, session.Wait);
            await other.AskAsync($"CLIENT UNBLOCK {session.Id} {how}", ":1\r\n");
            Assert.AreEqual(stop, await _router.Calls[^1].Stopped);
            _router.Calls[^1].Answer("*-1\r\n");
            Assert.AreEqual("*-1\r\n", await waiting.ReceiveAsync(5));
        }

        MemoryConnection leaving = node.Connect();
        await leaving.SendAsync("BAG.TAKE k 0\r\n");
        leaving.Leave();
        Assert.AreEqual(CallStop.Abandon, await _router.Calls[^1].Stopped);
        await node.EndOf(leaving);
    }

    [TestMethod]
    public async Task WaitingCommand_IsRecalled_WhenItsUserLosesAccess()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.TAKE k 0\r\n");
        await node.ConverseAsync("ACL SETUSER default resetkeys ~other\r\n");
        Assert.AreEqual(CallStop.Unblock, await _router.Calls.Single().Stopped);
        _router.Calls[0].Answer("-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n");
        Assert.AreEqual("-NOPERM", await client.ReceiveAsync(7));
    }

    [TestMethod]
    public async Task WaitingCommand_FollowsTheOwner_AndTakesItsTimeAlong()
    {
        _router.Owners = [1];
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.TAKE k 1000\r\n");
        Assert.AreEqual(1, node.Keyspace.Statistics.WaitingCalls);
        node.Time.Advance(TimeSpan.FromMilliseconds(400));
        _router.Change(2);
        await WaitForAsync(() => _router.Calls.Count == 1);
        Assert.AreEqual(400, _router.Calls[0].Command.WaitedMilliseconds);
        await WaitForAsync(() => node.Keyspace.Statistics.WaitingCalls == 0);

        // And back, when the other is lost: what is left of the time passes here.
        node.Time.Advance(TimeSpan.FromMilliseconds(400));
        _router.Owners = [];
        _router.Calls[0].Refuse();
        await WaitForAsync(() => node.Keyspace.Statistics.WaitingCalls == 1);
        node.Time.Advance(TimeSpan.FromMilliseconds(200));
        Assert.AreEqual("*-1\r\n", await client.ReceiveAsync(5));
    }

    [TestMethod]
    public async Task KeysOfManyOwners_AreAskedForInTurn_UntilOneHasSomething()
    {
        _router.Owners = [1];
        _router.OwnerOf[KeyAddress.PartitionOf("far"u8)] = 2;
        _router.OwnerOf[KeyAddress.PartitionOf("farther"u8)] = 3;
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        MemoryConnection other = node.Connect();
        await client.SendAsync("BAG.TAKE far farther near 0\r\nECHO x\r\n");
        Assert.AreEqual("BAG.TAKE far 0", TextOf(_router.Calls[0]));
        Assert.IsTrue(_router.Calls[0].Command.NeverWaits);
        _router.Calls[0].Answer("*-1\r\n");
        await WaitForAsync(() => _router.Calls.Count == 2);
        Assert.AreEqual((3, "BAG.TAKE farther 0"), (_router.Calls[1].Node, TextOf(_router.Calls[1])));
        _router.Calls[1].Answer("*-1\r\n");
        await WaitForAsync(() => node.Keyspace.Statistics.WaitingCalls == 1);

        // It waits here for all of them, and asks the owner when one changes.
        await other.AskAsync("BAG.PUT farther a v", ":1\r\n");
        await WaitForAsync(() => _router.Calls.Count == 3);
        _router.Calls[2].Answer("*-1\r\n");
        await WaitForAsync(() => _router.Calls.Count == 4);
        _router.Calls[3].Answer("$1\r\na\r\n");
        Assert.AreEqual("$1\r\na\r\n$1\r\nx\r\n", await client.ReceiveAsync(14));

        await client.SendAsync("BAG.TAKE near far 0\r\n");
        await WaitForAsync(() => _router.Calls.Count == 5);
        _router.Calls[4].Answer("*-1\r\n");
        await WaitForAsync(() => node.Keyspace.Statistics.WaitingCalls == 1);
        await other.AskAsync("BAG.PUT near b v", ":1\r\n");
        Assert.AreEqual("$1\r\nb\r\n", await client.ReceiveAsync(7));
        Assert.HasCount(5, _router.Calls);
    }

    [TestMethod]
    [DataRow("TIMEOUT", "*-1\r\n")]
    [DataRow("ERROR", "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n")]
    [DataRow("", "*-1\r\n")]
    public async Task KeysOfManyOwners_ThatNobodyFills_EndAsOnes(string how, string reply)
    {
        _router.Owners = [1];
        _router.OwnerOf[KeyAddress.PartitionOf("far"u8)] = 2;
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        MemoryConnection other = node.Connect();
        await client.SendAsync("BAG.TAKE far near 100\r\n");
        _router.Calls[0].Answer("*-1\r\n");
        await WaitForAsync(() => node.Keyspace.Statistics.WaitingCalls == 1);
        Task<string> received = client.ReceiveAsync(reply.Length);
        if (how.Length == 0)
        {
            // Once for what waits, and again for what began to wait meanwhile.
            await WaitForAsync(() =>
            {
                node.Time.Advance(TimeSpan.FromMilliseconds(100_000));
                return received.IsCompleted;
            });
        }
        else
        {
            await other.AskAsync($"CLIENT UNBLOCK {node.Clients.Sessions[0].Id} {how}", ":1\r\n");
        }

        Assert.AreEqual(reply, await received);
        Assert.AreEqual(0, node.Keyspace.Statistics.WaitingCalls);
    }

    [TestMethod]
    public async Task KeysOfManyOwners_OfWhichNoNodeRunsAPart_GetTheErrorOfTheWhole()
    {
        _router.Owners = [1];
        _router.OwnerOf[KeyAddress.PartitionOf("far"u8)] = 2;
        await using NodeRunner node = new(_router);
        node.Keyspace.RefuseWrites("MISCONF not now");
        await node.Connect().AskAsync("BAG.TAKE near far 0", "-MISCONF not now\r\n");
    }

    /// <summary>What owners take to answer is part of the time that a client gives.</summary>
    [TestMethod]
    public async Task KeysOfManyOwners_ThatAnswerLate_EndInTime()
    {
        _router.OwnerOf[KeyAddress.PartitionOf("farther"u8)] = 3;
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.TAKE far farther 100\r\n");
        node.Time.Advance(TimeSpan.FromSeconds(60));
        _router.Calls[0].Answer("*-1\r\n");
        await WaitForAsync(() => _router.Calls.Count == 2);
        _router.Calls[1].Answer("*-1\r\n");
        await WaitForAsync(() => node.Keyspace.Statistics.WaitingCalls == 1);
        node.Time.Advance(TimeSpan.FromSeconds(40));
        Assert.AreEqual("*-1\r\n", await client.ReceiveAsync(5));
    }

    [TestMethod]
    public async Task Transaction_OnOnePartition_IsSentWhole()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("MULTI\r\nBAG.PUT {k}1 a v\r\nBAG.TAKE {k}2 0\r\nEXEC\r\nECHO x\r\n");
        await WaitForAsync(() => _router.Calls.Count == 1);
        Assert.IsTrue(_router.Calls[0].Command.IsTransaction);
        Assert.AreEqual("BAG.PUT {k}1 a v; BAG.TAKE {k}2 0", TextOf(_router.Calls[0]));
        _router.Calls[0].Answer("*2\r\n:1\r\n*-1\r\n");
        const string Expected = "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n*-1\r\n$1\r\nx\r\n";
        Assert.AreEqual(Expected, await client.ReceiveAsync(Expected.Length));
    }

    [TestMethod]
    [DataRow(":1\r\n", "*-1\r\n")]
    [DataRow("$4\r\n\r\n*1\r\n", "*2\r\n*1\r\n$0\r\n\r\n$-1\r\n")]
    [DataRow("-ERR no\r\n", "%1\r\n=5\r\ntxt:a\r\n~2\r\n,1.5\r\n_\r\n")]
    public async Task Transaction_WithCommandsThatUseNoData_SendsTheOthers_AndRunsThoseHere(string put, string taken)
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync(
            "WATCH k\r\nMULTI\r\nECHO a\r\nBAG.PUT k a v\r\nPING\r\nBAG.TAKE k 0\r\nCLIENT SETNAME n\r\nEXEC\r\n" +
            "CLIENT GETNAME\r\nPROBE.SIZE k\r\n");
        await WaitForAsync(() => _router.Calls.Count == 1);
        Assert.AreEqual("BAG.PUT k a v; BAG.TAKE k 0", TextOf(_router.Calls[0]));
        Assert.AreEqual(":1\r\n", await node.ConverseAsync("BAG.PUT k later v\r\n"), "the owner has looked at what is watched");
        _router.Calls[0].Answer($"*2\r\n{put}{taken}");
        string expected = $"+OK\r\n+OK\r\n{string.Concat(Enumerable.Repeat("+QUEUED\r\n", 5))}" +
            $"*5\r\n$1\r\na\r\n{put}+PONG\r\n{taken}+OK\r\n$1\r\nn\r\n:1\r\n";
        Assert.AreEqual(expected, await client.ReceiveAsync(expected.Length));
    }

    [TestMethod]
    [DataRow("*-1\r\n", false, DisplayName = "aborted")]
    [DataRow("-TRYAGAIN no\r\n", false, DisplayName = "refused")]
    [DataRow("*2\r\n:1\r\n:2\r\n", true, DisplayName = "too many answers")]
    [DataRow("*1\r\n$9\r\nx\r\n", true, DisplayName = "cut short")]
    public async Task Transaction_ThatItsOwnerHasNotAnsweredInFull_RunsNothingHere(string reply, bool isInDoubt)
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("MULTI\r\nBAG.TAKE k 0\r\nCLIENT SETNAME n\r\nEXEC\r\nCLIENT GETNAME\r\n");
        await WaitForAsync(() => _router.Calls.Count == 1);
        _router.Calls[0].Answer(reply);
        string expected = $"+OK\r\n+QUEUED\r\n+QUEUED\r\n{(isInDoubt ? InDoubt : reply)}$-1\r\n";
        Assert.AreEqual(expected, await client.ReceiveAsync(expected.Length));
    }

    [TestMethod]
    [DataRow("BAG.TAKE a 0", "MULTI; BAG.TAKE b 0", false)]
    [DataRow("BAG.TAKE a 0; BAG.PUT {a}2 x v", "MULTI; BAG.TAKE b 0; PROBE.SIZE {b}2", false)]
    [DataRow("BAG.TAKE a 0; BAG.PUT b x v", "MULTI; BAG.TAKE b 0", true)]
    [DataRow("BAG.TAKE a 0", "MULTI; BAG.TAKE b 0; PROBE.SIZE a", true)]
    [DataRow("BAG.TAKE a 0", "WATCH b; MULTI; BAG.PUT a x v", true)]
    [DataRow("BAG.TAKE a 0; BAG.PUT c x v", "MULTI; BAG.TAKE b 0; PROBE.SIZE d", false)]
    public async Task Call_NamesTheClientsWriteAtAThirdNode_WhereItMayMeetIt(string first, string second, bool isNamed)
    {
        _router.OwnerOf[KeyAddress.PartitionOf("b"u8)] = 3;
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync($"MULTI; {first}; EXEC; {second}; EXEC; ".Replace("; ", "\r\n", StringComparison.Ordinal));
        await WaitForAsync(() => _router.Calls.Count == 1);
        _router.Calls[0].Answer("*0\r\n", 120);
        await WaitForAsync(() => _router.Calls.Count == 2);
        _router.Calls[1].Answer("*0\r\n");
        Assert.AreEqual(isNamed ? "(2, 120)" : "", string.Join(' ', _router.Calls[1].Command.AfterOthers));
    }

    /// <summary>A fence reaches only the nodes that are connected with the one that raises it.</summary>
    [TestMethod]
    [DataRow("BAG.TAKE b 0", false)]
    [DataRow("BAG.TAKE b 0; PROBE.SIZE a", true)]
    public async Task Call_NamesThatWrite_AlsoWhereNodesUseFences(string second, bool raisesFence)
    {
        _router.OwnerOf[KeyAddress.PartitionOf("b"u8)] = 3;
        await using NodeRunner node = new(_router);
        ((IReplica)node.Keyspace).Copies.UseFences(new StubLeases());
        MemoryConnection client = node.Connect();
        await client.SendAsync($"MULTI; BAG.TAKE a 0; BAG.PUT b x v; EXEC; MULTI; {second}; EXEC; ".Replace("; ", "\r\n", StringComparison.Ordinal));
        await WaitForAsync(() => _router.Calls.Count == 1);
        _router.Calls[0].Answer("*0\r\n", 120);
        await WaitForAsync(() => _router.Calls.Count == 2);
        _router.Calls[1].Answer("*0\r\n");
        Assert.AreEqual("(2, 120)", string.Join(' ', _router.Calls[1].Command.AfterOthers));
        Assert.AreEqual(raisesFence, _router.Calls[1].Command.RaisesFence);
    }

    /// <summary>Together such commands take something away.</summary>
    [TestMethod]
    public async Task Transaction_ThatReadsWhatItWrites_IsSentWhole()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("MULTI\r\nPROBE.SIZE k\r\nBAG.PUT k a v\r\nEXEC\r\n");
        await WaitForAsync(() => _router.Calls.Count == 1);
        Assert.AreEqual("PROBE.SIZE k; BAG.PUT k a v", TextOf(_router.Calls[0]));
        _router.Calls[0].Answer("*2\r\n:0\r\n:1\r\n");
        const string Expected = "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:0\r\n:1\r\n";
        Assert.AreEqual(Expected, await client.ReceiveAsync(Expected.Length));
    }

    /// <summary>This node would not hear of the next change in time, or at all.</summary>
    [TestMethod]
    [DataRow("MULTI\r\nPROBE.SIZE j\r\nBAG.TAKE k 0\r\nEXEC\r\n", "+OK\r\n+QUEUED\r\n+QUEUED\r\n", DisplayName = "transaction")]
    [DataRow("USE j j\r\n", "", DisplayName = "script")]
    public async Task Key_ThatATrackingClientReadsAtAnotherNode_IsInvalidatedBehindTheReply(string commands, string before)
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync($"CLIENT REPLY SKIP\r\nHELLO 3\r\nCLIENT TRACKING ON\r\n{commands}");
        await WaitForAsync(() => _router.Calls.Count == 1);
        _router.Calls[0].Answer("+THERE\r\n");
        await client.SendAsync($"ECHO {new string('x', 40)}\r\n");
        string expected = $"+OK\r\n{before}+THERE\r\n>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nj\r\n$40\r\n";
        Assert.AreEqual(expected, await client.ReceiveAsync(expected.Length));
    }

    /// <summary>What it only writes may be anywhere.</summary>
    [TestMethod]
    public async Task Transaction_ThatTakesFromOnePartition_IsSentThereWhole()
    {
        _router.Owners = [1];
        _router.OwnerOf[KeyAddress.PartitionOf("k2"u8)] = 3;
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("MULTI\r\nBAG.PUT k1 a v\r\nBAG.TAKE k2 0\r\nEXEC\r\n");
        await WaitForAsync(() => _router.Calls.Count == 1);
        Assert.AreEqual((3, "BAG.PUT k1 a v; BAG.TAKE k2 0"), (_router.Calls[0].Node, TextOf(_router.Calls[0])));
        Assert.AreEqual(KeyAddress.PartitionOf("k2"u8), _router.Calls[0].Command.Partition);
        var listener = new ExecutionListener();
        await using NodeRunner owner = new();
        owner.Executor.Start(_router.Calls[0].Command, listener);
        Assert.AreEqual("*2\r\n:1\r\n*-1\r\n", (await listener.WhenEnded).Reply);
        _router.Calls[0].Answer("*2\r\n:1\r\n*-1\r\n");
        const string Expected = "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n*-1\r\n";
        Assert.AreEqual(Expected, await client.ReceiveAsync(Expected.Length));
    }

    [TestMethod]
    [DataRow("MULTI\r\nBAG.TAKE k1 0\r\nBAG.TAKE k2 0\r\nEXEC\r\n", "*2\r\n*-1\r\n*-1\r\n", DisplayName = "takes two")]
    [DataRow("WATCH j\r\nMULTI\r\nBAG.TAKE k 0\r\nEXEC\r\n", "*1\r\n*-1\r\n", DisplayName = "watched elsewhere")]
    [DataRow("WATCH k\r\nBAG.PUT k a v\r\nMULTI\r\nBAG.PUT k b v\r\nEXEC\r\n", "*-1\r\n", DisplayName = "has changed")]
    [DataRow("MULTI\r\nBAG.PUT k a v\r\nPROBE.SIZE j\r\nEXEC\r\n", "*2\r\n:1\r\n:0\r\n", DisplayName = "nothing routed")]
    public async Task Transaction_OfOtherKinds_RunsHere(string commands, string reply)
    {
        await using NodeRunner node = new(_router);
        Assert.EndsWith(reply, await node.ConverseAsync(commands));
        Assert.IsEmpty(_router.Calls);
    }

    [TestMethod]
    [DataRow("CLIENT SETNAME n")]
    [DataRow("UNWATCH")]
    public async Task Transaction_ThatFirstChangesItsConnection_RunsHere_WhileItsCoordinatorIsLocked(string first)
    {
        await using NodeRunner node = new(_router);
        await using NodeRunner owner = new(new FakeRouter { Owners = [1] });
        await owner.ConverseAsync("BAG.PUT j a v\r\n");
        MemoryConnection client = node.Connect();
        await client.SendAsync($"BAG.PUT k a v\r\nMULTI\r\n{first}\r\nBAG.TAKE k 0\r\nEXEC\r\n");
        await RelayAsync(0);
        const string Expected = ":1\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n$1\r\na\r\n";
        Assert.AreEqual(Expected, await client.ReceiveAsync(Expected.Length));
        Assert.AreEqual(node.Keyspace.Statistics.JournalBytes, _router.Calls[1].Command.After);

        MemoryConnection other = owner.Connect();
        await other.SendAsync("BAG.TAKE j 0\r\n");
        Assert.AreEqual(":1\r\n", await owner.ConverseAsync("PROBE.SIZE j\r\n"));
        await RelayAsync(1);
        Assert.AreEqual("$1\r\na\r\n", await other.ReceiveAsync(7));

        async Task RelayAsync(int index)
        {
            await WaitForAsync(() => _router.Calls.Count > index);
            var listener = new ExecutionListener();
            owner.Executor.Start(_router.Calls[index].Command, listener);
            _router.Calls[index].Answer((await listener.WhenEnded).Reply!);
        }
    }

    /// <summary>What was watched travels as a hash of its content, which the owner compares with its own.</summary>
    [TestMethod]
    public async Task Transaction_WithWatchedKeys_RunsAtTheOwnerIfTheyAreTheSameThere()
    {
        await using NodeRunner entry = new(_router);
        await using NodeRunner owner = new();
        MemoryConnection client = entry.Connect();
        foreach ((string before, string expected) in new[] { ("", "*1\r\n:1\r\n"), ("BAG.PUT k z v\r\n", "*-1\r\n") })
        {
            await owner.ConverseAsync(before);
            await client.SendAsync("WATCH k\r\nMULTI\r\nBAG.PUT k a v\r\nEXEC\r\n");
            Assert.AreEqual("+OK\r\n+OK\r\n+QUEUED\r\n", await client.ReceiveAsync(19));
            var listener = new ExecutionListener();
            owner.Executor.Start(_router.Calls[^1].Command, listener);
            string reply = (await listener.WhenEnded).Reply!;
            Assert.AreEqual(expected, reply);
            _router.Calls[^1].Answer(reply);
            Assert.AreEqual(reply, await client.ReceiveAsync(reply.Length));
        }
    }

    [TestMethod]
    public async Task Transaction_WhoseNodeIsLost_IsInDoubtAndOver()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("MULTI\r\nBAG.TAKE k 0\r\nEXEC\r\nBAG.PUT k a v\r\n");
        await WaitForAsync(() => _router.Calls.Count == 1);
        _router.Calls[0].Lose();
        string expected = "+OK\r\n+QUEUED\r\n" + InDoubt + ":1\r\n";
        Assert.AreEqual(expected, await client.ReceiveAsync(expected.Length));
    }

    [TestMethod]
    public async Task Reply_ThatTheClientDoesNotWant_IsNotGiven()
    {
        await using NodeRunner node = new(_router);
        MemoryConnection client = node.Connect();
        await client.SendAsync("CLIENT REPLY SKIP\r\nBAG.TAKE k 0\r\nECHO x\r\n");
        _router.Calls.Single().Answer("$1\r\na\r\n");
        Assert.AreEqual("$1\r\nx\r\n", await client.ReceiveAsync(7));
    }

    private static string TextOf(FakeCall call) => string.Join("; ", RoutedArguments.Read(call.Command.Arguments).Select(
        ranges => string.Join(' ', ranges.Select(range => System.Text.Encoding.Latin1.GetString(
            call.Command.Arguments, range.Offset, range.Length)))));

    private static async Task WaitForAsync(Func<bool> holds)
    {
        using var patience = new CancellationTokenSource(Eventually.Patience);
        while (!holds())
        {
            patience.Token.ThrowIfCancellationRequested();
            await Task.Yield();
        }
    }
}
