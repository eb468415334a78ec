using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Host.Routing;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Tests.Routing;

/// <summary>One soft owner follows another. This node has the number 1, and node 2 is connected.</summary>
[TestClass]
public sealed class SuccessionTests : IAsyncDisposable
{
    private const string Yes = "\u0001";
    private const string No = "\u0000";
    private const string Taken = "$1\r\na\r\n";

    private readonly FakeRouter _router = new() { Peers = [2], Owners = [2, 1] };
    private readonly NodeRunner _node;

    public SuccessionTests()
    {
        _node = new NodeRunner(_router);
        _node.Executor.Runs = new RunsHere(_node.Clients);
        _node.Executor.Succession = new Succession(_router, 1, _node.Executor.Runs, _node.Time, NullLogger.Instance);
    }

    private Succession Succession => _node.Executor.Succession!;

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [TestMethod]
    public async Task NewOwner_RunsNothing_UntilTheOthersHaveLetGo()
    {
        _router.Change(1, 2);
        MemoryConnection client = await TakeAsync("k");
        Assert.IsNull((await Start("BAG.TAKE", "k", "0").WhenEnded).Reply);
        (await AskedAsync("yield")).Answer(No);
        (await AskedAsync("yield")).Lose();
        FakeCall last = await AskedAsync("yield");
        Assert.AreEqual(":1\r\n", await _node.ConverseAsync("BAG.COUNT k\r\n"));
        last.Answer(Yes);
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
        Assert.IsFalse(Succession.MayRun(0));
    }

    [TestMethod]
    [DataRow(true, DisplayName = "is of an earlier version")]
    [DataRow(false, DisplayName = "counts as cut off")]
    public async Task NewOwner_GoesOn_BesideANodeThat(bool isEarlier)
    {
        _router.Change(1, 2);
        MemoryConnection client = await TakeAsync("k");
        FakeCall question = await AskedAsync("yield");
        if (isEarlier)
        {
            question.Refuse();
        }
        else
        {
            _node.Time.Advance(PeerQuestion.CutAfter);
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
        _node.Time.Advance(PeerQuestion.CutAfter);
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
        await Succession.WhenClaimed();
    }

    /// <summary>Node 2 claims all partitions.</summary>
    private Task<byte[]?> YieldAsync()
    {
        var all = new RecordWriter();
        PartitionSet.All.Write(all);
        return Succession.AnswerAsync(["yield"u8.ToArray(), PeerQuestion.ToBytes(2), all.ToArray()]);
    }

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
