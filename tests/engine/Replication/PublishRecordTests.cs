using System.IO.Hashing;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>The publication of a large result in a cluster, beside checkpoints and repair. The simulator's scenarios have its merge rules.</summary>
[TestClass]
public sealed class PublishRecordTests
{
    private const int Members = 100;
    private static readonly ushort Partition = KeyAddress.PartitionOf("t"u8);
    private static readonly RunnerSettings Settings = new(ResidentElementsMax: 32) { LargeKeyRecords = 8, RunsInline = true };

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    [DataRow(3)]
    public async Task Recount_BesideWritesRollbacksAndRestarts_GivesTheExactDigest(int seed)
    {
        await using Sites sites = Filled(2);
        sites.A.Run("RENAME {t}a {t}b");
        sites.A.Run("EXPIRE {t}b 1000");
        var random = new Random(seed);
        for (byte[]? from = []; from is not null;)
        {
            from = Sites.Of(sites.A).Partitions.ReadChunk(Partition, "{t}b"u8.ToArray(), from, 500, new RecordWriter());
            sites.A.Run($"ZADD {{t}}b 7 m{random.Next(2 * Members)}");

            // The second member is on disk, so the call is rolled back and runs again.
            sites.A.Run($"ZREM {{t}}b m{random.Next(Members)} m{random.Next(Members)}");
            await (random.Next(2) == 0 ? sites.A.Keyspace.ReloadAsync() : sites.A.ReopenAsync());
        }

        ulong recounted = Sites.Of(sites.A).Partitions.RootOf(Partition);
        Sites.Exchange(sites.B, sites.A);
        Assert.AreEqual(recounted, Sites.Of(sites.B).Partitions.RootOf(Partition));
        sites.AssertAll(sites.A.Run("ZRANGE {t}b 0 -1 WITHSCORES"), "ZRANGE {t}b 0 -1 WITHSCORES");
    }

    /// <summary>C has B's removal before its element. The renaming node has neither.</summary>
    [TestMethod]
    [DataRow("{t}a")]
    [DataRow("{t}b")]
    public async Task EarlyRemoval_AtAPeer_OutlivesTheRename(string key)
    {
        await using Sites sites = Filled(4);
        KeyspaceRunner late = sites.All[3];
        sites.PullAll();
        late.Run($"ZADD {key} 1 late");
        Sites.Pull(sites.B, late);
        sites.B.Run($"ZREM {key} late");
        Sites.Pull(sites.C, sites.B);
        await sites.C.Keyspace.ReloadAsync();
        sites.A.Run("RENAME {t}a {t}b");

        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.C, sites.A));
        await PacedReplication.CrashAsync(sites.C);
        Sites.Pull(sites.C, late);

        Assert.AreEqual("$-1\r\n", sites.C.Run($"ZSCORE {key} late"));
        Assert.AreEqual(Resp.Integer(0) + Resp.Integer(Members), sites.C.Run("EXISTS {t}a") + sites.C.Run("ZCARD {t}b"));
    }

    [TestMethod]
    public async Task Rename_DuringACheckpointOfThePeer_SurvivesItsCrash()
    {
        await using Sites sites = Filled(2);
        sites.PullAll();
        sites.A.Run("RENAME {t}a {t}b");
        ApplyOutcome? during = null;
        ((SortedStore)sites.B.Store).AfterCommit = () => during ??= Sites.Pull(sites.B, sites.A);
        await sites.B.Keyspace.CheckpointAsync();

        Assert.IsNotNull(during);
        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.B, sites.A));
        await sites.B.CrashAsync();
        sites.AssertAll(Resp.Integer(Members), "ZCARD {t}b");
        sites.AssertSame();
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1)]
    [DataRow(2)]
    [DataRow(3)]
    public async Task RandomCommands_WithRollbacksAndCrashes_MatchCopying(int seed)
    {
        string[] commands =
        [
            "RENAME K K", "RENAME K K", "RENAME K K", "RENAMENX K K", "ZADD K 5 m#", "ZADD K 7 new#", "ZREM K m#", "ZSCORE K m#", "ZRANGE K 40 42",
            "ZREMRANGEBYRANK K 0 2", "EXPIRE K 1000", "PERSIST K", "DEL K", "ZUNIONSTORE K 1 {t}base", "COPY {t}base K",
        ];
        await using Sites sites = Filled(2, Settings with { RangeTombstoneElements = 2 });
        await using Sites model = Filled(1, new RunnerSettings());
        Array.ForEach([sites.A, model.A], static site => site.Run("COPY {t}a {t}base"));
        sites.PullAll();
        var random = new Random(seed);
        string expand(string word) => word == "K" ? $"{{t}}{"abc"[random.Next(3)]}" : word.Replace("#", $"{random.Next(Members)}", StringComparison.Ordinal);
        string shown = "";
        for (int round = 0; round < 60; round++)
        {
            // A site keeps its incarnation after a crash, so its timestamps have to move on.
            Array.ForEach([.. sites.All, model.A], static site => site.Advance(1000));
            Array.ForEach(sites.All, static site => Sites.Of(site).Journal.Retain(0));
            KeyspaceRunner writer = sites.All[random.Next(2)];
            string[][] lines = [.. random.GetItems(commands, random.Next(1, 5)).Select(line => line.Split(' ').Select(expand).ToArray())];
            shown += $"\n{writer.Keyspace.Origin}: " + string.Join("; ", lines.Select(static line => string.Join(' ', line)));
            Array.ForEach(lines, line => Assert.AreEqual(model.A.Connection.RunArguments(line), writer.Connection.RunArguments(line), shown));
            sites.PullAll();

            KeyspaceRunner disturbed = sites.All[random.Next(2)];
            bool crashes = random.Next(4) == 0;
            shown += $" | {disturbed.Keyspace.Origin} {(crashes ? "crashes" : "unloads")}";
            await (crashes ? disturbed.CrashAsync() : disturbed.Keyspace.ReloadAsync());
            (disturbed.Cluster.IsAlone, disturbed.Cluster.StableThrough) = (false, static (_, _) => Stamp.Zero);
            foreach (string check in "abc".SelectMany(static key => new[] { $"ZRANGE {{t}}{key} 0 -1 WITHSCORES", $"TTL {{t}}{key}" }))
            {
                Assert.IsTrue(Array.TrueForAll(sites.All, site => site.Run(check) == model.A.Run(check)), $"{check} after {shown}");
            }

            Array.ForEach(sites.All, static site => site.Keyspace.Data.RangeSweeps.FinishAll());
            await Task.WhenAll(sites.All.Select(static site => site.Keyspace.TickAsync()));
            Assert.AreEqual(Sites.Of(sites.A).Partitions.RootOf(Partition), Sites.Of(sites.B).Partitions.RootOf(Partition), shown);
        }
    }

    [TestMethod]
    public async Task Publication_OfAnotherKeysResult_IsRefused()
    {
        await using Sites sites = Filled(2);
        sites.PullAll();
        IReplica writer = Sites.Of(sites.A);
        long position = writer.Journal.End.Position;
        sites.A.Run("RENAME {t}a {t}b");
        var entries = new RecordWriter();
        JournalRange range = writer.Journal.Read(position, 1 << 20, PartitionSet.All, entries);
        byte[] damaged = entries.ToArray();
        "{t}c"u8.CopyTo(damaged.AsSpan(damaged.AsSpan().LastIndexOf("{t}b"u8)));

        Assert.ThrowsExactly<RecordFormatException>(() => Sites.Of(sites.B).Streams.Apply(writer.Origin, range, damaged));
        Assert.AreEqual(Resp.Integer(Members) + Resp.Integer(1), sites.B.Run("ZCARD {t}a") + sites.B.Run("DBSIZE"));
    }

    [TestMethod]
    public void Formats_HaveGoldenBytes()
    {
        var origin = new Origin(0x0102_0304);
        var before = new VersionVector();
        before.Raise(origin, new Stamp(5));
        var dot = new Dot(new Stamp(6), origin);
        var (restamp, publish) = (new RecordWriter(), new RecordWriter());
        new Restamp(before, dot) { RecountFrom = [0xAA], Recounted = 7 }.Write(restamp);
        new PublishRecord(0, [], [], before, dot, Digest: 8, Deadline: 9).WriteDelta(publish);

        const string Vector = "0100" + "04030201" + "0500000000000000";
        Assert.AreEqual(Vector + "04030201" + "0600000000000000" + "01" + "01AA" + "0700000000000000", Convert.ToHexString(restamp.Written));
        Assert.AreEqual(Vector + "0600000000000000" + "0800000000000000" + "0900000000000000", Convert.ToHexString(publish.Written));
        Assert.AreEqual(XxHash3.HashToUInt64([4, 3, 2, 1], seed: 6), Restamp.Read(restamp.Written).ProvisionalDigest);
    }

    private static Sites Filled(int count, RunnerSettings? settings = null)
    {
        var sites = new Sites(count, settings ?? Settings);
        sites.A.Run($"ZADD {{t}}a {string.Join(' ', Enumerable.Range(0, Members).Select(static i => $"{i} m{i}"))}");
        return sites;
    }
}
