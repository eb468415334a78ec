using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A peer's entries that are applied shard by shard. No repair hides what goes wrong.</summary>
[TestClass]
public sealed class ParallelRunTests
{
    private const int Keys = 8;

    [TestMethod]
    [DataRow(500, false)]
    [DataRow(4000, true)]
    public async Task Stream_UsesRuns_OnlyWhileItIsFarBehind(int writes, bool usesRuns)
    {
        await using Sites sites = Begin(new RunnerSettings(Shards: 4), isEager: false);
        for (int i = 0; i < writes; i++)
        {
            sites.A.Run($"SET key{i} {i:D100}");
        }

        sites.PullAll();

        Assert.AreEqual(usesRuns, RunsOf(sites.B).AppliedEntries > 0);
        Assert.IsLessThan(writes, RunsOf(sites.B).AppliedEntries);
        sites.AssertSame();
    }

    [TestMethod]
    [DataRow("MSET a 1 b 1 c 1 d 1 e 1 f 1")]
    [DataRow("FLUSHALL")]
    public async Task EntryOfSeveralShards_SeparatesTwoRuns(string barrier)
    {
        await using Sites sites = Begin(new RunnerSettings(Shards: 4));
        SetAll(sites.A, 1);
        sites.A.Run(barrier);
        SetAll(sites.A, 2);

        Apply(sites.B, sites.A);

        Assert.AreEqual(2 * Keys, RunsOf(sites.B).AppliedEntries);
        sites.AssertSame();
    }

    [TestMethod]
    public async Task RemovalOfAWriteOfTheSameRun_LeavesNoTombstone()
    {
        await using Sites sites = Begin(new RunnerSettings(Shards: 4));
        for (int i = 0; i < Keys; i++)
        {
            sites.A.Run($"HSET hash{i} kept 1 removed 1");
            sites.A.Run($"HDEL hash{i} removed");
        }

        Apply(sites.B, sites.A);

        Assert.AreEqual(2 * Keys, RunsOf(sites.B).AppliedEntries);
        Assert.AreEqual(0, sites.B.Keyspace.Data.Tombstones.Weight);
        sites.AssertSame();
    }

    [TestMethod]
    public async Task ColdKey_EndsTheRun_AndNothingBehindItIsVisibleOrCovered()
    {
        await using Sites sites = Begin(new RunnerSettings(Shards: 4));
        sites.A.Run("INCR cold");
        sites.PullAll();
        await sites.B.Keyspace.ReloadAsync();
        SetAll(sites.A, 1);
        Stamp before = sites.A.Keyspace.Clock.Last;
        sites.A.Run("INCR cold");
        SetAll(sites.A, 2);

        using (IPendingBatch batch = Sites.NextBatch(sites.B, sites.A))
        {
            Assert.IsFalse(batch.ApplySome());
        }

        Assert.AreEqual(Keys, RunsOf(sites.B).AppliedEntries);
        await sites.B.CrashAsync();
        Assert.AreEqual(before, sites.B.Keyspace.Applied[sites.A.Keyspace.Origin]);
        Assert.IsTrue(ReadAll(sites.B).All(static value => value == 1));
        sites.PullAll();
        sites.AssertAll("$1\r\n2\r\n", "GET cold");
        sites.AssertSame();
    }

    [TestMethod]
    public async Task LockedShard_EndsTheRun_WithoutKeepingTheOthersLocked()
    {
        await using Sites sites = Begin(new RunnerSettings(Shards: 4));
        SetAll(sites.A, 1);
        Shard[] shards = [.. Enumerable.Range(0, Keys).Select(key => sites.B.Keyspace.Data.ShardOf(Encoding.ASCII.GetBytes($"key{key}")))];
        int first = Array.FindIndex(shards, shard => shard != shards[0]);
        using IPendingBatch batch = Sites.NextBatch(sites.B, sites.A);

        lock (shards[first].Lock)
        {
            var applier = new Thread(() => batch.ApplySome());
            applier.Start();
            Assert.IsTrue(applier.Join(Eventually.Patience));
        }

        CollectionAssert.AreEqual(Enumerable.Range(0, Keys).Select(key => key < first ? 1 : 0).ToArray(), ReadAll(sites.B));
    }

    [TestMethod]
    public async Task NotificationsOfRemoteWrites_KeepTheEntriesInOrder()
    {
        await using Sites sites = Begin(new RunnerSettings(Shards: 4));
        (sites.B.Keyspace.NotifiesRemote, sites.B.Keyspace.EnabledEvents) = (true, KeyspaceEvents.Keyevent | KeyspaceEvents.String);
        SetAll(sites.A, 1);

        Apply(sites.B, sites.A);

        Assert.AreEqual(0, RunsOf(sites.B).AppliedEntries);
        sites.AssertSame();
    }

    [TestMethod]
    public async Task RunsOfTwoPeers_BesideCheckpointsAndReads_AppearInOrder_AndSurviveACrash()
    {
        int rounds = TestSize.Of(600, whenLong: 20_000);
        await using var sites = new Sites(3, new RunnerSettings(Shards: 4));
        sites.PullAll();
        RunsOf(sites.C).IsEager = true;
        var random = new Random(1);
        var written = new Stamp[rounds];
        for (int i = 1; i <= rounds; i++)
        {
            SetAll(sites.A, i);
            written[i - 1] = sites.A.Keyspace.Clock.Last;
            sites.A.Run($"INCR counter{random.Next(Keys)}");
            sites.B.Run($"INCR counter{random.Next(Keys)}");
            sites.B.Run($"RPUSH list{random.Next(Keys)} {i}");
            sites.B.Run(random.Next(20) == 0 ? $"DEL list{random.Next(Keys)}" : $"LPOP list{random.Next(Keys)}");
        }

        // The crash below rewinds a finished checkpoint, which therefore must not truncate the journal.
        sites.C.Keyspace.Journal.Retain(0);
        Task applying = Task.WhenAll(sites.All[..2].Select(writer => Task.Factory.StartNew(
            () => Apply(sites.C, writer), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        try
        {
            for (int i = 0; !applying.IsCompleted; i++)
            {
                Stamp covered = sites.C.Keyspace.Applied[sites.A.Keyspace.Origin];
                int[] values = ReadAll(sites.C);
                Assert.IsTrue(values.SequenceEqual(values.OrderDescending()) && values[0] - values[^1] <= 1, "entries appear in order");
                Assert.IsTrue(values[^1] == rounds || written[values[^1]] > covered, "the vector covers only what is visible");
                await (i % 50 == 49 ? sites.C.Keyspace.CheckpointAsync() : Task.CompletedTask);
            }
        }
        finally
        {
            await applying;
        }

        Assert.IsGreaterThan(0, RunsOf(sites.C).AppliedEntries);
        await sites.C.CrashAsync(withinCheckpoint: true);
        Assert.IsTrue(ReadAll(sites.C).All(value => value == rounds));
        sites.PullAll();
        sites.AssertSame();
    }

    private static Sites Begin(RunnerSettings settings, bool isEager = true)
    {
        var sites = new Sites(2, settings);
        sites.PullAll();
        RunsOf(sites.B).IsEager = isEager;
        return sites;
    }

    private static ParallelRuns RunsOf(KeyspaceRunner site) => ((StreamTarget)site.Keyspace.Streams).Runs;

    private static void SetAll(KeyspaceRunner writer, int value)
    {
        for (int key = 0; key < Keys; key++)
        {
            writer.Run($"SET key{key} {value}");
        }
    }

    /// <returns>The keys of <see cref="SetAll"/> at one moment; 0 for a missing one.</returns>
    private static int[] ReadAll(KeyspaceRunner site) =>
    [
        .. site.Run($"MGET {string.Join(' ', Enumerable.Range(0, Keys).Select(static key => $"key{key}"))}").Split('$').Skip(1)
            .Select(static bulk => int.Parse("0" + bulk.Split("\r\n")[1], CultureInfo.InvariantCulture)),
    ];

    private static void Apply(KeyspaceRunner target, KeyspaceRunner writer)
    {
        while (target.Keyspace.Streams.CursorOf(writer.Keyspace.Origin.Node).Position < writer.Keyspace.Journal.OwnEnd)
        {
            using IPendingBatch batch = Sites.NextBatch(target, writer);
            for (bool isDone = false; !isDone;)
            {
                isDone = batch.ApplySome();
            }

            Assert.AreEqual(ApplyOutcome.Applied, batch.Complete());
        }
    }
}
