using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Coordination;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Routing;

/// <summary>Handoff between partition coordinators, on the wire. This node has the number 1, and node 2 is connected.</summary>
[TestClass]
public sealed class HandoffTests : IAsyncDisposable
{
    private const string Yes = "\u0001";
    private const string No = "\u0000";
    private const string Taken = "$1\r\na\r\n";

    private readonly FakeRouter _router = new() { Peers = [2], Owners = [2, 1] };
    private readonly NodeRunner _node;

    public HandoffTests() => _node = new NodeRunner(_router);

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [TestMethod]
    public async Task NewOwner_RunsNothing_UntilTheOthersHaveLetGo()
    {
        _router.Change(1, 2);
        MemoryConnection client = await TakeAsync("k");
        ExecutionListener forwarded = Start("BAG.LAST", "{k}2");
        (await AskedAsync("yield")).Answer(No);
        (await AskedAsync("yield")).Lose();
        FakeCall last = await AskedAsync("yield");
        Assert.AreEqual(":1\r\n", await _node.ConverseAsync("BAG.COUNT k\r\n"));
        Assert.AreEqual(0, forwarded.EndedOn);
        last.Answer(Yes);
        Assert.AreEqual("$-1\r\n", (await forwarded.WhenEnded).Reply);
        Assert.AreEqual(Taken, await client.ReceiveAsync(Taken.Length));
    }

    [TestMethod]
    public async Task Handoff_PausesOnlyThePartitionThatMoves_AlsoAsTheSecondKeyOfAPop()
    {
        _router.OwnerOf[KeyAddress.PartitionOf("k"u8)] = 2;
        await OwnAllAsync();
        _router.OwnerOf.Clear();
        _router.Change(1, 2);
        FakeCall claim = await AskedAsync("yield");
        MemoryConnection client = await TakeAsync("empty k");
        Assert.AreEqual($":1\r\n{Taken}:1\r\n", await _node.ConverseAsync("BAG.PUT j a v\r\nBAG.LAST j\r\nBAG.COUNT k\r\n"));
        claim.Answer(Yes);
        Assert.AreEqual(Taken, await client.ReceiveAsync(Taken.Length));
    }

    [TestMethod]
    public async Task NewOwner_ThatLostAndRegainedThePartitionMeanwhile_AsksAgain()
    {
        _router.Change(1, 2);
        FakeCall first = await AskedAsync("yield");
        _router.Change(2, 1);
        _router.Change(1, 2);
        first.Answer(Yes);
        await AskedAsync("yield");
        Assert.IsFalse(_node.Coordinators.WhenHeld(default).IsCompleted);
    }

    [TestMethod]
    [DataRow(true, DisplayName = "refuses the request")]
    [DataRow(false, DisplayName = "counts as cut off")]
    public async Task NewOwner_GoesOn_BesideANodeThat(bool refuses)
    {
        _router.Change(1, 2);
        MemoryConnection client = await TakeAsync("k");
        FakeCall question = await AskedAsync("yield");
        if (refuses)
        {
            question.Refuse();
        }
        else
        {
            _node.Time.Advance(TimeSpan.FromSeconds(5));
        }

        Assert.AreEqual(Taken, await client.ReceiveAsync(Taken.Length));
    }

    [TestMethod]
    public async Task OldOwner_LetsGo_OnceItKnowsAndItsCallsAreOver()
    {
        await OwnAllAsync();
        CollectionAssert.AreEqual(new byte[] { 0 }, await YieldAsync());

        Task<byte[]?>? yielded = null;
        bool wasEarly = true;
        _node.ScriptLike.Meanwhile = () =>
        {
            _router.Change(2, 1);
            yielded = YieldAsync();
            wasEarly = yielded.IsCompleted;
        };
        Assert.AreEqual("+OK\r\n", await _node.ConverseAsync("USE k k\r\n"));
        Assert.IsFalse(wasEarly);
        await PassUntilAsync("it lets go", () => yielded!.IsCompleted);
        CollectionAssert.AreEqual(new byte[] { 1 }, await yielded!);
    }

    [TestMethod]
    public async Task OldOwner_DoesNotWaitForWhatWaitsForKeys_NorServesItAfterwards()
    {
        await OwnAllAsync();
        ExecutionListener waiting = Start("BAG.TAKE", "k", "0");
        await waiting.WhenWaiting;
        _router.Change(2, 1);
        Task<byte[]?> yielded = YieldAsync();
        await PassUntilAsync("it lets go", () => yielded.IsCompleted);
        await _node.ConverseAsync("BAG.PUT k a v\r\n");
        Assert.IsNull((await waiting.WhenEnded).Reply);
    }

    /// <summary>Node 2 knows sooner than this one that node 3 is back.</summary>
    [TestMethod]
    [DataRow("k", DisplayName = "one key")]
    [DataRow("k other", DisplayName = "keys of two owners")]
    public async Task RefusedCommand_GoesToTheOwnerThatBothName(string keys)
    {
        _router.OwnerOf[KeyAddress.PartitionOf("other"u8)] = 4;
        MemoryConnection client = await TakeAsync(keys);
        (await AskedAsync("BAG.TAKE")).Refuse();
        (await AskedAsync("whose")).Answer("\u0003\u0000");
        FakeCall again = await AskedAsync("whose");
        _router.Change(3, 2, 1);
        again.Answer("\u0003\u0000");
        FakeCall sent = await AskedAsync("BAG.TAKE");
        sent.Answer("+THERE\r\n");
        Assert.AreEqual(3, sent.Node);
        Assert.AreEqual("+THERE\r\n", await client.ReceiveAsync(8));
    }

    [TestMethod]
    public async Task RefusedCommand_RunsHere_WhenViewsStayApart_AndTheNextDoesNotWait()
    {
        MemoryConnection client = await TakeAsync("k");
        (await AskedAsync("BAG.TAKE")).Refuse();
        FakeCall question = await AskedAsync("whose");
        _node.Time.Advance(TimeSpan.FromSeconds(5));
        question.Answer("\u0003\u0000");
        await PassUntilAsync("it runs here", () => _router.Local == 1);
        Assert.AreEqual(Taken, await client.ReceiveAsync(Taken.Length));

        client = await TakeAsync("k");
        (await AskedAsync("BAG.TAKE")).Refuse();
        Assert.AreEqual(Taken, await client.ReceiveAsync(Taken.Length));
    }

    /// <summary>A worker may wait for days, and see many restarts.</summary>
    [TestMethod]
    public async Task WaitingCommand_FollowsAnyNumberOfOwners()
    {
        _router.Peers = [2, 3, 4, 5, 6, 7, 8, 9];
        MemoryConnection client = await TakeAsync("k");
        for (ushort next = 3; next < 10; next++)
        {
            FakeCall waiting = await AskedAsync("BAG.TAKE");
            _router.Change(next, 1);
            waiting.Refuse();
            (await AskedAsync("whose")).Answer(Encoding.Latin1.GetString(PeerQuestion.ToBytes(next)));
        }

        (await AskedAsync("BAG.TAKE")).Answer("+THERE\r\n");
        Assert.AreEqual("+THERE\r\n", await client.ReceiveAsync(8));
    }

    private async Task OwnAllAsync()
    {
        _router.Change(1, 2);
        (await AskedAsync("yield")).Answer(Yes);
        await _node.Coordinators.WhenHeld(default);
    }

    /// <summary>Node 2 claims all partitions.</summary>
    private async Task<byte[]?> YieldAsync() => HandoffMessages.Write(
        await _node.Coordinators.AnswerAsync(HandoffMessages.TryRead(Role.PartitionCoordinator, [[.. "yield"u8], [2, 0], [1], [0, 0, 0, 0]])!));

    /// <summary>A client puts an element into k, and begins to take one.</summary>
    private async Task<MemoryConnection> TakeAsync(string keys)
    {
        MemoryConnection client = _node.Connect();
        await client.SendAsync($"BAG.PUT k a v\r\nBAG.TAKE {keys} 0\r\n");
        Assert.AreEqual(":1\r\n", await client.ReceiveAsync(4));
        return client;
    }

    private ExecutionListener Start(params string[] command)
    {
        var listener = new ExecutionListener();
        _node.Executor.Start(
            new RoutedCommand(RoutedArguments.Write([.. CommandLine.ToBytes(command)])) { Partition = KeyAddress.PartitionOf("k"u8) },
            listener);
        return listener;
    }

    private async Task<FakeCall> AskedAsync(string word)
    {
        await PassUntilAsync($"another node is asked: {word}", () => _router.Calls.Count > 0);
        FakeCall call = _router.TakeCalls().Single();
        Assert.Contains(word, Encoding.Latin1.GetString(call.Command.Arguments));
        return call;
    }

    /// <summary>Lets the pauses between two looks pass; all in all less than makes a cut.</summary>
    private Task PassUntilAsync(string what, Func<bool> holds) => Eventually.HoldsAsync(what, () =>
    {
        _node.Time.Advance(TimeSpan.FromMilliseconds(1));
        return holds();
    });
}
