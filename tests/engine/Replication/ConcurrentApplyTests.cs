using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Batches that are applied in steps, and on several threads. No repair hides what goes wrong.</summary>
[TestClass]
public sealed class ConcurrentApplyTests
{
    [TestMethod]
    public async Task Batch_StopsInlineAtTheFirstColdKey_AndSurvivesACheckpointAndACrashThere()
    {
        await using var sites = new Sites(2);
        sites.A.Run("INCR cold");
        sites.PullAll();
        await sites.B.Keyspace.ReloadAsync();
        sites.B.Run("EXISTS hot");
        sites.A.Run("INCR hot");
        sites.A.Run("INCR cold");
        sites.A.Run("INCR hot");

        JournalCursor before = sites.B.Keyspace.Streams.CursorOf(1);
        using (IPendingBatch batch = Sites.NextBatch(sites.B, sites.A))
        {
            long reads = ((SortedStore)sites.B.Store).RowsRead;
            Assert.IsFalse(batch.TryApplyInline());
            Assert.AreEqual(reads, ((SortedStore)sites.B.Store).RowsRead);
            Assert.AreEqual("$1\r\n1\r\n", sites.B.Run("GET hot"));
            Assert.AreEqual(before, sites.B.Keyspace.Streams.CursorOf(1));
            await sites.B.Keyspace.CheckpointAsync();
        }

        await sites.B.CrashAsync();
        sites.PullAll();
        sites.AssertAll("*2\r\n$1\r\n2\r\n$1\r\n2\r\n", "MGET hot cold");
    }

    [TestMethod]
    public async Task PlainWrites_ToSmallKeys_AllocateNothingEach()
    {
        const int Writes = 2000;
        await using var sites = new Sites(2);
        sites.PullAll();
        long allocated = 0;
        for (int round = 0; round < 2; round++)
        {
            for (int i = 0; i < Writes; i++)
            {
                sites.A.Run($"SET key{i} {round}");
            }

            using IPendingBatch batch = Sites.NextBatch(sites.B, sites.A, bytesMax: 200 * 1024);
            allocated = -GC.GetAllocatedBytesForCurrentThread();
            while (!batch.ApplySome())
            {
            }

            allocated += GC.GetAllocatedBytesForCurrentThread();
            Assert.AreEqual(ApplyOutcome.Applied, batch.Complete());
        }

        Assert.IsLessThan(Writes, allocated);
        sites.AssertSame();
    }

    [TestMethod]
    public async Task StalledJournal_BlocksNothingThatTheProtocolThreadCalls()
    {
        await using var sites = new Sites(2);
        sites.PullAll();
        sites.B.Run("INCR n");
        sites.A.Run("INCR n");
        IReplica replica = sites.B.Keyspace;
        using IPendingBatch batch = Sites.NextBatch(sites.B, sites.A);
        using (new JournalStall(sites.B.Keyspace))
        {
            await Task.Run(() =>
            {
                Assert.IsFalse(batch.TryApplyInline());
                Assert.IsFalse(replica.TryPauseApplies());
                Assert.IsTrue(replica.Journal.TellGrowth(replica.Journal.End.Position, static () => { }));
                JournalRange own = replica.Journal.Read(replica.Journal.Resume(default), 1024, PartitionSet.All, new RecordWriter());
                Assert.AreEqual(replica.Journal.End.Position, own.To);
            }).WaitAsync(Eventually.Patience);
        }

        Assert.IsTrue(batch.ApplySome());
        Assert.AreEqual(ApplyOutcome.Applied, batch.Complete());
        Assert.AreEqual("$1\r\n2\r\n", sites.B.Run("GET n"));
    }

    [TestMethod]
    public async Task Batch_OfAStreamThatWasForgottenMeanwhile_ChangesNothing()
    {
        await using var sites = new Sites(2);
        sites.PullAll();
        sites.A.Run("SET a 1");
        using IPendingBatch batch = Sites.NextBatch(sites.B, sites.A);
        sites.B.Keyspace.Streams.Forget(1);

        Assert.IsTrue(batch.ApplySome());
        Assert.AreEqual(ApplyOutcome.OutOfPlace, batch.Complete());
        Assert.AreEqual(default, sites.B.Keyspace.Streams.CursorOf(1));
        Assert.AreEqual(":0\r\n", sites.B.Run("EXISTS a"));
    }

    [TestMethod]
    public async Task DeleteOfAPagedList_ReadsWithoutLocks_AndSparesWhatIsWrittenBeforeAndMeanwhile()
    {
        await using var sites = new Sites(2, new RunnerSettings(ResidentElementsMax: 4));
        sites.A.Run($"RPUSH list {string.Join(' ', Enumerable.Range(0, 3000))}");
        sites.PullAll();
        sites.B.Run("RPUSH list before");
        await sites.B.Keyspace.ReloadAsync();
        sites.B.Run("EXISTS list");
        sites.A.Run("DEL list");
        ((SortedStore)sites.B.Store).AfterScanOpened = () =>
            Assert.IsFalse(sites.B.Keyspace.Data.Shards.Any(shard => shard.Lock.IsHeldByCurrentThread), "a scan under a lock");

        using (IPendingBatch batch = Sites.NextBatch(sites.B, sites.A))
        {
            Assert.IsFalse(batch.TryApplyInline());
            Assert.IsFalse(batch.ApplySome());
            sites.B.Run("RPUSH list meanwhile");
            await sites.B.Keyspace.CheckpointAsync();
            Assert.IsTrue(batch.ApplySome());
            Assert.AreEqual(ApplyOutcome.Applied, batch.Complete());
        }

        ((SortedStore)sites.B.Store).AfterScanOpened = null;
        sites.PullAll();
        sites.AssertAll("*2\r\n$6\r\nbefore\r\n$9\r\nmeanwhile\r\n", "LRANGE list 0 -1");
        sites.AssertSame();
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task ThreeStreamsAtOnce_BesideCheckpointsAndUnloading_AreAtomicOrderedAndCoverOnlyWhatIsVisible()
    {
        int rounds = TestSize.Of(2000, whenLong: 40_000);
        await using var sites = new Sites(4, new RunnerSettings(Shards: 4, ResidentElementsMax: 4));
        sites.PullAll();
        KeyspaceRunner target = sites.A;
        KeyspaceRunner[] writers = sites.All[1..];
        Stamp[][] written = Array.ConvertAll(writers, writer => Write(writer, rounds));

        // The crash below rewinds a finished checkpoint, which therefore must not truncate the journal.
        target.Keyspace.Journal.Retain(0);
        Task applying = Task.WhenAll(writers.Select(writer => OnThread(() => ApplyAll(target, writer))));
        Task unloading = OnThread(() =>
        {
            while (!applying.IsCompleted)
            {
                target.Keyspace.ReloadAsync().GetAwaiter().GetResult();
            }
        });
        try
        {
            for (int i = 0; i < writers.Length || !applying.IsCompleted; i++)
            {
                AssertPrefix(target, writers[i % writers.Length].Keyspace.Origin, written[i % writers.Length]);
            }
        }
        finally
        {
            await Task.WhenAll(applying, unloading);
        }

        await target.CrashAsync(withinCheckpoint: true);
        sites.PullAll();
        sites.AssertSame();
        sites.AssertAll($":{rounds * writers.Length}\r\n", "INCRBY total 0");
    }

    private static Task OnThread(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <returns>The writer's clock after each round.</returns>
    private static Stamp[] Write(KeyspaceRunner writer, int rounds)
    {
        ushort node = writer.Keyspace.Origin.Node;
        var random = new Random(node);
        var written = new Stamp[rounds];
        for (int i = 1; i <= rounds; i++)
        {
            writer.Run("INCR total");
            writer.Run(random.Next(30) == 0 ? $"DEL list{random.Next(4)}" : $"RPUSH list{random.Next(4)} {i}");
            writer.Run($"MSET a{node} {i} b{node} {i} c{node} {i} shared{random.Next(100)} {i}");
            writer.Run($"SET last{node} {i}");
            written[i - 1] = writer.Keyspace.Clock.Last;
        }

        return written;
    }

    private static void AssertPrefix(KeyspaceRunner target, Origin origin, Stamp[] written)
    {
        Stamp covered = target.Keyspace.Applied[origin];
        int[] values =
        [
            .. target.Run($"MGET a{origin.Node} b{origin.Node} c{origin.Node} last{origin.Node}").Split('$').Skip(1)
                .Select(bulk => int.Parse("0" + bulk.Split("\r\n")[1], CultureInfo.InvariantCulture)),
        ];
        Assert.AreEqual((values[0], values[0]), (values[1], values[2]), "an entry is atomic");
        Assert.IsTrue(values[0] - values[3] is 0 or 1, "entries appear in order");
        Assert.IsTrue(values[3] == written.Length || written[values[3]] > covered, "the vector covers only what is visible");
    }

    private static void ApplyAll(KeyspaceRunner target, KeyspaceRunner writer)
    {
        while (target.Keyspace.Streams.CursorOf(writer.Keyspace.Origin.Node).Position < writer.Keyspace.Journal.OwnEnd)
        {
            using IPendingBatch batch = Sites.NextBatch(target, writer);
            for (bool isDone = batch.TryApplyInline(); !isDone;)
            {
                isDone = batch.ApplySome();
            }

            Assert.AreEqual(ApplyOutcome.Applied, batch.Complete());
        }
    }
}
