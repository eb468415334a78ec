using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Checkpoints that are asked for while one is under way.</summary>
[TestClass]
public sealed class CheckpointRequestTests
{
    private const int Turns = 1000;

    [TestMethod]
    public async Task Request_WhileOneIsUnderWay_WaitsAtRest()
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(store, new BagModule());
        runner.Run("BAG.PUT b n v");
        store.HoldsCommits = true;
        runner.Keyspace.Data.Checkpoints.Ask();
        Task slow = runner.Keyspace.Data.Jobs.Checkpoints.RunAsync();
        Assert.IsTrue(SpinWait.SpinUntil(() => store.IsHoldingCommit, TimeSpan.FromSeconds(30)));

        runner.Keyspace.Data.Checkpoints.AskNow();
        long before = ThreadPool.CompletedWorkItemCount;
        for (int i = 0; i < Turns; i++)
        {
            await Task.Yield();
        }

        long others = ThreadPool.CompletedWorkItemCount - before - Turns;
        store.HoldsCommits = false;
        await slow;
        Assert.IsLessThan(Turns / 2, others, "nobody asks again and again whether it has ended");
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Suggestion_DuringACheckpoint_IsDroppedUnlikeARequest(bool isRequest)
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(store, new BagModule());
        CheckpointRequests requests = runner.Keyspace.Data.Checkpoints;
        long before = requests.Completed;
        store.AfterCommit = isRequest ? requests.Ask : requests.Suggest;
        requests.Suggest();

        await runner.Keyspace.Data.Jobs.Checkpoints.RunAsync(isOneRound: true);

        Assert.AreEqual((before + 1, isRequest), (requests.Completed, requests.IsPending));
        store.AfterCommit = null;
    }
}
