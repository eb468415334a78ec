using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Coordination;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Routing;

/// <summary>The global coordinator, on the wire. This node has the number 1.</summary>
[TestClass]
public sealed class GlobalCoordinatorTests
{
    private const string TakesTwo = "MULTI\r\nBAG.TAKE k1 0\r\nBAG.TAKE k2 0\r\nEXEC\r\n";
    private const string Queued = "+OK\r\n+QUEUED\r\n+QUEUED\r\n";
    private const string TookNothing = "*2\r\n*-1\r\n*-1\r\n";
    private const string FirstGeneration = "\u0001\0\0\0";

    private readonly FakeRouter _router = new();

    [TestMethod]
    public async Task Call_OfSeveralOwners_RunsOnceAllNodesHaveMadeRoom_AndEverythingElseHereToo()
    {
        _router.Owners = [1];
        await using NodeRunner node = Start();
        MemoryConnection client = node.Connect();
        await client.SendAsync(TakesTwo);
        await SwitchAsync(node);
        await AnswerAllAsync(node, "yield", "\u0000");
        await AnswerAllAsync(node, "yield", "\u0001");
        Assert.AreEqual(Queued + TookNothing, await client.ReceiveAsync((Queued + TookNothing).Length));
        Assert.AreEqual(1, node.Coordinators.GlobalCoordinator);

        // Another node would run it alone; now it is led from here.
        _router.OwnerOf[KeyAddress.PartitionOf("far"u8)] = 2;
        await client.SendAsync("BAG.PUT far a v\r\nBAG.TAKE far 0\r\n");
        Assert.AreEqual(":1\r\n$1\r\na\r\n", await client.ReceiveAsync(11));
        Assert.IsEmpty(_router.Calls);

        // New peers are asked before it goes on.
        _router.Peers = [2, 3, 4, 5];
        _router.Change(1);
        await AnswerAllAsync(node, "agree", "\u0001");
        await client.SendAsync("BAG.PUT far a v\r\nBAG.TAKE far 0\r\n");
        await AnswerAllAsync(node, "yield", "\u0001");
        Assert.AreEqual(":1\r\n$1\r\na\r\n", await client.ReceiveAsync(11));
    }

    [TestMethod]
    public async Task Call_OfSeveralOwners_IsSentToTheLead_AndOneOfTheFirstAfterwardsToo()
    {
        _router.Owners = [2];
        _router.OwnerOf[KeyAddress.PartitionOf("near"u8)] = 1;
        await using NodeRunner node = Start();
        MemoryConnection client = node.Connect();
        await client.SendAsync(TakesTwo);
        await SwitchAsync(node);
        await WaitForAsync(() => _router.Calls.Count == 1);
        Assert.AreEqual(Destination.Global.Partition, _router.Calls[0].Command.Partition);
        Assert.AreEqual("\u0001", await AskAsync(node, "yield", "\u0002\u0000"));
        _router.Calls[0].Answer(TookNothing);
        Assert.AreEqual(Queued + TookNothing, await client.ReceiveAsync((Queued + TookNothing).Length));
        await client.SendAsync("BAG.TAKE near 0\r\n");
        await WaitForAsync(() => _router.Calls.Count == 2);
        AssertIsForLead(_router.Calls[1]);
    }

    [TestMethod]
    public async Task Call_OfSeveralOwners_RunsWhereItWasSent_WhileANodeDoesNotKnowHow()
    {
        _router.Owners = [1];
        await using NodeRunner node = Start();
        MemoryConnection client = node.Connect();
        await client.SendAsync(TakesTwo);
        await WaitForAsync(() => _router.Calls.Count == 2);
        _router.Calls[0].Answer("\u0001");
        _router.Calls[1].Refuse();
        Assert.AreEqual(Queued + TookNothing, await client.ReceiveAsync((Queued + TookNothing).Length));
        Assert.IsFalse(node.Coordinators.IsGlobal);
    }

    /// <summary>What waits here for keys goes to the lead, whoever sent it.</summary>
    [TestMethod]
    public async Task Yield_GivesBackWhatWaits_AndIsRefusedToWhoDoesNotLead()
    {
        _router.Owners = [2];
        _router.OwnerOf[KeyAddress.PartitionOf("near"u8)] = 1;
        await using NodeRunner node = new(_router, allowsGlobal: true);
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.TAKE near 0\r\n");
        var routed = new ExecutionListener();
        node.Executor.Start(ForOwnerOfNear("BAG.TAKE", "near", "0"), routed);
        await routed.WhenWaiting;
        await WaitForAsync(() => node.Keyspace.Statistics.WaitingCalls == 2);
        Assert.AreEqual("\u0000\u0002\u0000", await AskAsync(node, "yield", "\u0003\u0000"));
        await YieldAsync(node);
        Assert.IsNull((await routed.WhenEnded).Reply);
        await WaitForAsync(() => _router.Calls.Count > 0);
        await WaitForAsync(() => node.Keyspace.Statistics.WaitingCalls == 0);
        AssertIsForLead(_router.Calls.Single());
    }

    /// <summary>The others are silent, or follow a node that is connected: that one may still hand things out.</summary>
    [TestMethod]
    [DataRow("can", null)]
    [DataRow("agree", null)]
    [DataRow("yield", null)]
    [DataRow("yield", "\u0000")]
    [DataRow("yield", "\u0000\u0003\u0000")]
    public async Task Call_WhileAConnectedNodeHasNotLetGo_IsRefusedAndHasNoEffect(string question, string? answer)
    {
        _router.Owners = [1];
        await using NodeRunner node = Start();
        MemoryConnection client = node.Connect();
        await client.SendAsync("BAG.PUT k1 a v\r\n" + TakesTwo);
        foreach (string earlier in new[] { "can", "agree" }.TakeWhile(word => word != question))
        {
            await AnswerAllAsync(node, earlier, "\u0001");
        }

        await AnswerAllAsync(node, question, answer, after: TimeSpan.FromSeconds(6));
        await AnswerAllAsync(node, question, answer, after: TimeSpan.FromSeconds(6));
        string refused = $":1\r\n{Queued}-{Encoding.ASCII.GetString(RoutingErrors.HandoffTimedOut)}\r\n";
        Task<string> received = client.ReceiveAsync(refused.Length);
        await Eventually.HoldsAsync("the call times out", () =>
        {
            node.Time.Advance(TimeSpan.FromSeconds(1));
            return received.IsCompleted;
        });
        Assert.AreEqual(refused, await received);
        await client.SendAsync("BAG.COUNT k1\r\n");
        Assert.AreEqual(":1\r\n", await client.ReceiveAsync(4));
    }

    /// <summary>The others follow node 4, which is cut off from this one.</summary>
    [TestMethod]
    public async Task Call_WhileOthersFollowALeadOutOfReach_RunsOnThisSideOfTheCut()
    {
        _router.Owners = [1];
        await using NodeRunner node = Start();
        MemoryConnection client = node.Connect();
        await client.SendAsync(TakesTwo);
        await SwitchAsync(node);
        await AnswerAllAsync(node, "yield", "\u0000\u0004\u0000");
        await AnswerAllAsync(node, "yield", "\u0000\u0004\u0000", after: TimeSpan.FromSeconds(5));
        Assert.AreEqual(Queued + TookNothing, await client.ReceiveAsync((Queued + TookNothing).Length));
    }

    /// <summary>It waits here because its owner would not have it.</summary>
    [TestMethod]
    public async Task Yield_GivesBackWhatTheLeadHadRefused()
    {
        await using NodeRunner node = new(_router, allowsGlobal: true);
        await node.Connect().SendAsync("BAG.TAKE k 0\r\n");
        await WaitForAsync(() => _router.Calls.Count == 1);
        _router.Calls[0].Refuse();
        await WaitForAsync(() => node.Keyspace.Statistics.WaitingCalls == 1);
        await YieldAsync(node);
        await WaitForAsync(() => _router.Calls.Count == 2);
        AssertIsForLead(_router.Calls[1]);
    }

    /// <summary>The nodes agree between the moment in which the script is routed and that in which it begins.</summary>
    [TestMethod]
    [DataRow("USE jobs", DisplayName = "names no key")]
    [DataRow("USE jobs near", DisplayName = "names one of this node")]
    public async Task Script_ThatWasRoutedBeforeTheAgreement_UsesOtherKeysAtTheLeadOnly(string script)
    {
        _router.OwnerOf[KeyAddress.PartitionOf("near"u8)] = 1;
        await using NodeRunner node = new(_router, allowsGlobal: true);
        node.ScriptLike.Meanwhile = () => Agree(node);
        MemoryConnection client = node.Connect();
        await client.SendAsync($"BAG.PUT jobs a v\r\n{script}\r\nBAG.COUNT jobs\r\nPROBE.COUNT\r\n");
        await WaitForAsync(() => _router.Calls.Count > 0 || node.Probe.Runs > 0);
        Assert.HasCount(1, _router.Calls);
        _router.Calls[0].Answer("+THERE\r\n");
        AssertIsForLead(_router.Calls[0]);
        Assert.AreEqual(":1\r\n+THERE\r\n:1\r\n", await client.ReceiveAsync(16));
    }

    /// <summary>A sender that did not know of the global coordinator would end up running the script itself.</summary>
    [TestMethod]
    [DataRow(false, DisplayName = "found while it runs")]
    [DataRow(true, DisplayName = "known beforehand")]
    public async Task PeersScript_WithUndeclaredKeys_IsRefusedOnceAllNodesHaveSwitched(bool isKnown)
    {
        _router.OwnerOf[KeyAddress.PartitionOf("near"u8)] = 1;
        await using NodeRunner node = Start();
        await node.ConverseAsync("BAG.PUT jobs a v\r\n");
        node.ScriptLike.KnowsOfUnnamed = isKnown;
        var listener = new ExecutionListener();
        node.Executor.Start(ForOwnerOfNear("USE", "jobs", "near"), listener);
        await AnswerAllAsync(node, "can", "\u0001");
        await AnswerAllAsync(node, "agree", answer: null);
        Assert.AreEqual(0, listener.EndedOn);
        await AnswerAllAsync(node, "agree", "\u0001");
        Assert.IsNull((await listener.WhenEnded).Reply);
        Assert.AreEqual(":1\r\n", await node.ConverseAsync("BAG.COUNT jobs\r\n"));
    }

    /// <summary>Whoever is given a call back must know where to bring it, or would run it itself.</summary>
    [TestMethod]
    public async Task Claim_AsksNobodyToYield_BeforeAllKnowOfTheLead()
    {
        _router.Owners = [1];
        await using NodeRunner node = Start();
        await node.Connect().SendAsync(TakesTwo);
        await AnswerAllAsync(node, "can", "\u0001");
        await AnswerAllAsync(node, "agree", answer: null);
        await AnswerAllAsync(node, "agree", "\u0001");
        await AnswerAllAsync(node, "yield", "\u0001");
    }

    /// <summary>Its sender has yet to learn that the global coordinator has ended.</summary>
    [TestMethod]
    public async Task CallOfOneKey_AfterTheSwitchBack_IsRefused_AndDoesNotSwitchAgain()
    {
        _router.Owners = [1];
        await using NodeRunner node = Start();
        await node.Coordinators.AnswerAsync(new AdoptRequest { Generation = 2 });
        var listener = new ExecutionListener();
        node.Executor.Start(ForOwnerOfNear("BAG.LAST", "near") with { Partition = Destination.Global.Partition }, listener);
        await AnswerAllAsync(node, "agree", "\u0001");
        Assert.IsNull((await listener.WhenEnded).Reply);

        await node.Coordinators.AnswerAsync(new AdoptRequest { Generation = 1 });
        Assert.IsFalse(node.Coordinators.IsGlobal);
    }

    /// <summary>Another node tells of the agreement.</summary>
    private static void Agree(NodeRunner node)
    {
        Assert.IsTrue(node.Coordinators.AnswerAsync(new AdoptRequest { Generation = 1 }).IsCompleted);
        Assert.IsTrue(node.Coordinators.IsGlobal);
    }

    private static RoutedCommand ForOwnerOfNear(params string[] command) =>
        new(RoutedArguments.Write([.. CommandLine.ToBytes(command)])) { Partition = KeyAddress.PartitionOf("near"u8) };

    private static async Task YieldAsync(NodeRunner node)
    {
        Task<string?> yielded = AskAsync(node, "yield", "\u0002\u0000");
        await WaitForAsync(() =>
        {
            node.Time.Advance(TimeSpan.FromMilliseconds(1));
            return yielded.IsCompleted;
        });
        Assert.AreEqual("\u0001", await yielded);
    }

    private static void AssertIsForLead(FakeCall call)
    {
        Assert.AreEqual(2, call.Node);
        Assert.AreEqual(Destination.Global.Partition, call.Command.Partition);
    }

    private static async Task<string?> AskAsync(NodeRunner node, params string[] question)
    {
        var listener = new ExecutionListener();
        node.Executor.Start(
            new RoutedCommand(RoutedArguments.Write([.. question.Prepend("@lead").Append(FirstGeneration).Select(Encoding.Latin1.GetBytes)])),
            listener);
        return (await listener.WhenEnded).Reply;
    }

    private static async Task WaitForAsync(Func<bool> holds)
    {
        using var patience = new CancellationTokenSource(Eventually.Patience);
        while (!holds())
        {
            patience.Token.ThrowIfCancellationRequested();
            await Task.Yield();
        }
    }

    /// <summary>The node takes its partitions, and then meets nodes 2 and 3.</summary>
    private NodeRunner Start()
    {
        var node = new NodeRunner(_router, allowsGlobal: true);
        _router.Peers = [2, 3];
        return node;
    }

    private async Task SwitchAsync(NodeRunner node)
    {
        await AnswerAllAsync(node, "can", "\u0001");
        await AnswerAllAsync(node, "agree", "\u0001");
    }

    /// <summary>Both peers are asked something, and answer after some time; null if their answers are lost.</summary>
    private async Task AnswerAllAsync(NodeRunner node, string question, string? answer, TimeSpan after = default)
    {
        await Eventually.HoldsAsync($"both are asked: {question}", () =>
        {
            // Between two questions; all in all less than the node's patience.
            node.Time.Advance(TimeSpan.FromMilliseconds(2));
            return _router.Calls.Count == 2;
        });
        foreach (FakeCall call in _router.Calls)
        {
            Assert.Contains(question, Encoding.Latin1.GetString(call.Command.Arguments));
        }

        FakeCall[] calls = _router.TakeCalls();
        node.Time.Advance(after);
        Array.ForEach(calls, answer is null ? call => call.Lose() : call => call.Answer(answer));
    }
}
