using Marekvs.Abstractions.Cluster;
using Marekvs.Modules.Strings;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Whoever stops a node waits for a while only.</summary>
[TestClass]
public sealed class CloseTests
{
    private const int Keys = 20;

    [TestMethod]
    [DataRow(0, ReplicaStart.Clean)]
    [DataRow(60, ReplicaStart.Unclean)]
    public async Task Close_WhileTheDiskIsSlow_LeavesTheRestToTheJournal(int seconds, ReplicaStart next)
    {
        var store = new SortedStore();
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 1), store, new StringsModule());
        string value = new('x', 300_000);
        for (int i = 0; i < Keys; i++)
        {
            runner.Run($"SET k{i} {value}");
        }

        store.HoldsCommits = true;
        Task reopened = Task.Run(runner.ReopenAsync);
        await Eventually.HoldsAsync("the last checkpoint writes", () => store.IsHoldingCommit);
        runner.Advance(seconds * 1000);
        store.HoldsCommits = false;
        await reopened;

        Assert.AreEqual(next, runner.Keyspace.Start);
        for (int i = 0; i < Keys; i++)
        {
            Assert.AreEqual($":{value.Length}\r\n", runner.Run($"STRLEN k{i}"));
        }
    }

    /// <summary>Background work continues on the thread that has read for it, and so does a shutdown that awaits that work.</summary>
    [TestMethod]
    public async Task ColdReader_ClosedOnItsOwnThread_FinishesItsRequestsAndEnds()
    {
        await using var runner = new KeyspaceRunner(new StringsModule());
        var reader = new ColdReader(runner.Keyspace.Data, runner.Store, new CallCounts(), threads: 1, isInline: false, NullLogger.Instance);
        var closing = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        bool isNextRead = false;
        reader.Ask(read: static () => { }, done: () => closing.SetResult(reader.DisposeAsync().AsTask()));
        reader.Ask(read: () => isNextRead = true, done: static () => { });

        reader.Begin();

        await closing.Task.Unwrap().WaitAsync(Eventually.Patience);
        Assert.IsTrue(isNextRead);
    }
}
