using static Marekvs.Simulation.Tests.Budgets.BudgetCluster;

namespace Marekvs.Simulation.Tests.Budgets;

[TestClass]
public sealed class BudgetScenarioTests : IDisposable
{
    private readonly BudgetCluster _budgets = new(new SimulationOptions { HasChaos = false, ClockSpread = 0 }, new Random(1));

    private SimulatedCluster Cluster => _budgets.Cluster;

    private SimulatedNode A => Cluster.Nodes[0];

    private SimulatedNode B => Cluster.Nodes[1];

    private SimulatedNode C => Cluster.Nodes[2];

    [TestInitialize]
    public void Create() => Expect("OK", A, "BG.CREATE k 90 TTL 600000");

    public void Dispose() => _budgets.Dispose();

    [TestMethod]
    public void Partition_EachSideGrantsItsShares_AndAsksNobodyForItsOwn()
    {
        Isolate(C);
        int requests = _budgets[C].Requests;
        string token = Reserve(C, 30);
        Assert.AreEqual(requests, _budgets[C].Requests);
        Expect("-TRYAGAIN node 1", C, "BG.RESERVE k 60");
        Expect("-BUDGETEXHAUSTED 0 available; another 60", C, "BG.RESERVE k 61");
        Reserve(A, 60);
        Expect("-TRYAGAIN node 3", B, "BG.RESERVE k 1");
        Expect("-TRYAGAIN node 3", B, $"BG.RELEASE k {token}");
        Expect("-TRYAGAIN node 3", B, "BG.CREATE other 5");
        _budgets.Heal();
        Expect(":30", B, $"BG.RELEASE k {token}");
        Reserve(A, 30);
    }

    [TestMethod]
    [DataRow(true, "-BUDGETEXHAUSTED 0 available")]
    [DataRow(false, "-TRYAGAIN node 3")]
    public void AbsentNode_IsNeeded_UnlessItsShareIsSpent(bool commits, string refusal)
    {
        string token = Reserve(C, 90);
        if (commits)
        {
            Expect(":0", C, $"BG.COMMIT k {token}");
        }

        _budgets.Run(100);
        Isolate(C);
        Expect(refusal, A, "BG.RESERVE k 1");
    }

    [TestMethod]
    public void Reserve_WhenAllOtherNodesHaveLeft_AsksToTryAgain()
    {
        (SimulatedNode second, SimulatedNode third) = (B, C);
        Cluster.Leave(third);
        Cluster.Leave(second);
        _budgets.Run(1500);
        Expect("-TRYAGAIN node", A, "BG.RESERVE k 90");
        Expect("-BUDGETEXHAUSTED 30 available; another 60", A, "BG.RESERVE k 91");
    }

    [TestMethod]
    public void Shares_MoveInTheBackground_ToTheDemand()
    {
        Reserve(A, 28);
        _budgets.Run(300);
        Assert.AreEqual(16, Field(AccountIn(_budgets.Call(A, "BG.INFO k"), A.Number)!, "free"));
    }

    [TestMethod]
    public void Create_OnAllNodesAtOnce_SucceedsOnce()
    {
        List<Task<ReplyText>> replies = Cluster.Nodes.ConvertAll(node => _budgets[node].Send("BG.CREATE new 10"));
        Assert.ContainsSingle(replies.ConvertAll(_budgets.Await).Where(static reply => !reply.IsError));
        Assert.IsFalse(_budgets.Call(B, "BG.RESERVE new 10").IsError);
        Expect("-BUDGETEXHAUSTED", C, "BG.RESERVE new 1");
    }

    [TestMethod]
    public void Token_SettledOnTwoNodesAtOnce_CountsOnce_AndRequestIdsHoldOnAll()
    {
        string token = _budgets.Call(A, "BG.RESERVE k 10 REQID r").Texts[0];
        _budgets.Run(50);
        Assert.AreEqual(token, _budgets.Call(C, "BG.RESERVE k 10 REQID r").Texts[0]);
        List<Task<ReplyText>> replies = [_budgets[B].Send($"BG.COMMIT k {token} 4"), _budgets[C].Send($"BG.COMMIT k {token} 4")];
        CollectionAssert.AreEquivalent(new[] { ":6", "-TOKENUSED" }, replies.ConvertAll(reply => _budgets.Await(reply).Text!.Split(' ')[0]));
        Reserve(C, 86);
    }

    [TestMethod]
    public void Delete_WinsOverConcurrentUse_AndTheNextBudgetWaitsForIt()
    {
        Isolate(C);
        A.Run("DEL", "k");
        string token = Reserve(C, 10);
        Expect("-TRYAGAIN", A, "BG.CREATE k 9");
        _budgets.Heal();
        Expect("-NOBUDGET", C, "BG.RESERVE k 1");
        Expect("OK", A, "BG.CREATE k 9");
        Expect("-TOKENEXPIRED", C, $"BG.RELEASE k {token}");
        Reserve(C, 9);
        Expect("-BUDGETEXHAUSTED", B, "BG.RESERVE k 1");
    }

    [TestMethod]
    public void Rename_AgainstConcurrentUse_LeavesTheSharesInDoubt()
    {
        Isolate(C);
        A.Run("RENAME", "k", "new");
        Reserve(C, 30);
        _budgets.Heal();
        Cluster.Nodes.ForEach(node => Expect("-BUDGETEXHAUSTED", node, "BG.RESERVE new 1"));
        Expect(":30", A, "BG.RECLAIM new 2 FORCE");
        Assert.IsFalse(_budgets.Call(C, "BG.RESERVE new 30").IsError);
    }

    [TestMethod]
    public void PowerLoss_KeepsGrantsAndTokens_AndTheShareReturnsOnceAllAnswer()
    {
        Isolate(C);
        string token = Reserve(C, 20);
        C.Crash(losesTail: true);
        Cluster.Start(C);
        Expect("-TRYAGAIN", C, "BG.RESERVE k 1");
        _budgets.Heal();
        Expect("-BUDGETEXHAUSTED 70 available", A, "BG.RESERVE k 71");
        Expect(":15", B, $"BG.COMMIT k {token} 5");
        Reserve(A, 85);
    }

    [TestMethod]
    [DataRow("wiped")]
    [DataRow("backup")]
    [DataRow("snapshot of the stopped node")]
    [DataRow("snapshot of the running node")]
    public void LostDisk_WithUnreplicatedGrants_LeavesItsShareInDoubt_UntilForced(string disk)
    {
        if (disk.Contains("stopped", StringComparison.Ordinal))
        {
            C.Stop();
        }

        C.BackUp(isSnapshot: disk != "backup");
        _budgets.Heal();
        Expect(":0", C, $"BG.COMMIT k {Reserve(C, 5)}");
        _budgets.Run(100);
        Isolate(C);
        Expect(":0", C, $"BG.COMMIT k {Reserve(C, 20)}");
        C.Stop();
        if (disk == "wiped")
        {
            C.Wipe();
        }
        else
        {
            Assert.IsTrue(C.Restore());
        }

        _budgets.Heal();
        Reserve(C, 60);
        Cluster.Nodes.ForEach(node => Expect("-BUDGETEXHAUSTED 0 available; another 25", node, "BG.RESERVE k 1"));
        Expect("-ERR the share of node 3 is in doubt", A, "BG.RECLAIM k 3");
        Expect("-ERR only 25", A, "BG.RECLAIM k 3 FORCE 26");
        Expect(":5", A, "BG.RECLAIM k 3 FORCE 20");
        Reserve(B, 5);
        Expect("-BUDGETEXHAUSTED", C, "BG.RESERVE k 1");
    }

    [TestMethod]
    public void Reclaim_OfALiveNode_TakesWhatItGives_OrRefuses()
    {
        Reserve(C, 10);
        Expect(":0", A, "BG.RECLAIM k 3 FORCE");
        Expect(":20", A, "BG.RECLAIM k 3");
        Isolate(B);
        Expect("-ERR node 2 is unreachable", A, "BG.RECLAIM k 2");
        Expect("-ERR node 2 is still a member", A, "BG.RECLAIM k 2 FORCE");
        Reserve(B, 30);
    }

    [TestMethod]
    public void Reclaim_OfARemovedNode_OnTwoNodesAtOnce_CountsOnce()
    {
        string token = Reserve(C, 10);
        _budgets.Run(100);
        Cluster.Leave(C);
        List<Task<ReplyText>> replies = Cluster.Nodes.ConvertAll(node => _budgets[node].Send("BG.RECLAIM k 3 FORCE"));
        Assert.AreEqual(20, replies.ConvertAll(_budgets.Await).Sum(static reply => reply.IsError ? 0 : reply.Number));
        Expect("-TOKENUSED", A, $"BG.RELEASE k {token}");
        Reserve(B, 80);
        Expect("-BUDGETEXHAUSTED 0 available", A, "BG.RESERVE k 1");
    }

    [TestMethod]
    public void NewNode_OpensAnAccount_AndTopUpsAddUp()
    {
        Isolate(C);
        Expect(":95", A, "BG.TOPUP k 5");
        Expect(":97", C, "BG.TOPUP k 7");
        Cluster.Join();
        _budgets.Heal();
        Reserve(Cluster.Nodes[3], 102);
        Assert.AreEqual(102, Field(AccountIn(_budgets.Call(Cluster.Nodes[3], "BG.INFO k"), 4)!, "reserved"));
    }

    [TestMethod]
    public void Window_OfAFasterClock_IsNotUsedTwiceByASlowerNode()
    {
        Expect("OK", A, "BG.CREATE rate 30 MODE WINDOW 60000");
        Cluster.Nodes.ForEach(node => node.Time.Jump(TimeSpan.FromMilliseconds(55_000 - (Cluster.Now % 60_000))));
        Assert.IsFalse(_budgets.Call(A, "BG.RESERVE rate 30").IsError);
        A.Time.Jump(TimeSpan.FromSeconds(6));
        Assert.IsFalse(_budgets.Call(B, "BG.RESERVE rate 30").IsError);
        _budgets.Run(7000);
        Cluster.Nodes.ForEach(node => Expect("-BUDGETEXHAUSTED", node, "BG.RESERVE rate 1"));
    }

    [TestMethod]
    public void HungPeer_DelaysARefusalOnlyBriefly_AndItsShareIsNotLost()
    {
        string token = Reserve(C, 1);
        C.IsHung = true;
        long began = Cluster.Now;
        Task<ReplyText> commit = _budgets[B].Send($"BG.COMMIT k {token}");
        Expect("-TRYAGAIN node 3", A, "BG.RESERVE k 89");
        Assert.IsLessThan(began + 5000, Cluster.Now);
        Assert.StartsWith("-INDOUBT", _budgets.Await(commit).Text);
        C.IsHung = false;
        _budgets.Heal();
        Reserve(B, 89);
    }

    private void Isolate(SimulatedNode node)
    {
        _budgets.Isolate(node);
        _budgets.Run(1500);
    }

    private string Reserve(SimulatedNode node, long amount)
    {
        ReplyText reply = _budgets.Call(node, $"BG.RESERVE k {amount}");
        Assert.IsNull(reply.Text, $"{node} reserves {amount}");
        return reply.Texts[0];
    }

    private void Expect(string start, SimulatedNode node, string line) => Assert.StartsWith(start, _budgets.Call(node, line).Text ?? "a token", $"{node} {line}");
}
