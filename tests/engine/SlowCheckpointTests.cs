using Marekvs.Modules.Hashes;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Reads of a paged collection stay within the memory bound while the store is slow to commit its changes.</summary>
[TestClass]
public sealed class SlowCheckpointTests
{
    private const int Budget = 256 * 1024;
    private const int Fields = 1000;

    private static readonly string Value = new('v', 4000);

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Reads_DuringTheCommit_EvictUnchangedElements_AndKeepChangedOnes(bool commitFails)
    {
        var store = new SortedStore();
        var settings = new RunnerSettings(Shards: 1, Budget, SegmentBytes: 4 * 1024 * 1024, ResidentElementsMax: 10);
        await using var runner = new KeyspaceRunner(settings, store, new HashesModule());
        for (int i = 0; i < Fields; i++)
        {
            runner.Run($"HSET k f{i} {Value}");
        }

        await runner.Keyspace.ReloadAsync();
        runner.Run("HSET k f0 changed added new");
        runner.Run("HDEL k f1");
        store.HoldsCommits = true;
        Task checkpoint = runner.Keyspace.CheckpointAsync();
        await Eventually.HoldsAsync("the batch is taken", () => store.IsHoldingCommit);

        string[] replies = [.. Enumerable.Range(2, Fields - 2).Select(i => runner.Run($"HGET k f{i}")).Distinct()];
        (long resident, string duringCommit) = (runner.Keyspace.Data.EntryBytes, runner.Run("HMGET k f0 f1 added"));
        (store.FailsCommits, store.HoldsCommits) = (commitFails, false);
        await checkpoint.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        store.FailsCommits = false;
        await runner.Keyspace.ReloadAsync();

        Assert.AreEqual(commitFails, checkpoint.IsFaulted);
        Assert.AreEqual(Resp.Bulk(Value), Assert.ContainsSingle(replies));
        Assert.IsLessThan(2 * Budget, resident);
        Assert.AreEqual("*3\r\n$7\r\nchanged\r\n$-1\r\n$3\r\nnew\r\n", duringCommit);
        Assert.AreEqual(duringCommit, runner.Run("HMGET k f0 f1 added"));
    }
}
