using System.IO.Hashing;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A rename within a partition of a cluster, beside checkpoints and repair. The simulator's scenarios have its merge rules.</summary>
[TestClass]
public sealed class RenameRecordTests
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

    [TestMethod]
    public async Task Rename_DuringACheckpointOfThePeer_IsAskedForAgain()
    {
        await using Sites sites = Filled(2);
        sites.PullAll();
        sites.A.Run("RENAME {t}a {t}b");
        ApplyOutcome? during = null;
        ((SortedStore)sites.B.Store).AfterCommit = () => during ??= Sites.Pull(sites.B, sites.A);
        await sites.B.Keyspace.CheckpointAsync();

        Assert.AreEqual(ApplyOutcome.OutOfPlace, during);
        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.B, sites.A));
        await sites.B.CrashAsync();
        sites.AssertAll(Resp.Integer(Members), "ZCARD {t}b");
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Rename_BeforeAllMembersSupportIt_Copies()
    {
        await using Sites sites = Filled(2, Settings with { NegotiatesKinds = true });
        long before = sites.A.Keyspace.Copies.End;
        sites.A.Run("RENAME {t}a {t}b");
        sites.PullAll();

        Assert.IsGreaterThan(10 * Members, sites.A.Keyspace.Copies.End - before);
        sites.AssertAll(Resp.Integer(Members), "ZCARD {t}b");
    }

    [TestMethod]
    [DataRow("{t}a")]
    [DataRow("{u}b")]
    public async Task Rename_OntoItselfOrIntoAnotherPartition_IsRefused(string destination)
    {
        await using Sites sites = Filled(2);
        sites.PullAll();
        IReplica writer = Sites.Of(sites.A);
        long position = writer.Journal.End.Position;
        sites.A.Run("RENAME {t}a {t}b");
        var entries = new RecordWriter();
        JournalRange range = writer.Journal.Read(position, 1 << 20, PartitionSet.All, entries);
        byte[] damaged = entries.ToArray();
        System.Text.Encoding.ASCII.GetBytes(destination).CopyTo(damaged, damaged.AsSpan().IndexOf("{t}b"u8));

        Assert.ThrowsExactly<RecordFormatException>(() => Sites.Of(sites.B).Streams.Apply(writer.Origin, range, damaged));
        Assert.AreEqual(Resp.Integer(Members), sites.B.Run("ZCARD {t}a"));
    }

    [TestMethod]
    public void Formats_HaveGoldenBytes()
    {
        var origin = new Origin(0x0102_0304);
        var before = new VersionVector();
        before.Raise(origin, new Stamp(5));
        var dot = new Dot(new Stamp(6), origin);
        var (restamp, rename) = (new RecordWriter(), new RecordWriter());
        new Restamp(before, dot) { RecountFrom = [0xAA], Recounted = 7 }.Write(restamp);
        new RenameRecord(0, [], [], before, dot) { SourceDigest = 8, DestinationDigest = 9 }.WriteDelta(rename);

        const string Vector = "0100" + "04030201" + "0500000000000000";
        Assert.AreEqual(Vector + "04030201" + "0600000000000000" + "01" + "01AA" + "0700000000000000", Convert.ToHexString(restamp.Written));
        Assert.AreEqual(Vector + "0600000000000000" + "0800000000000000" + "0900000000000000", Convert.ToHexString(rename.Written));
        Assert.AreEqual(XxHash3.HashToUInt64([4, 3, 2, 1], seed: 6), Restamp.Read(restamp.Written).ProvisionalDigest);
    }

    private static Sites Filled(int count, RunnerSettings? settings = null)
    {
        var sites = new Sites(count, settings ?? Settings);
        sites.A.Run($"ZADD {{t}}a {string.Join(' ', Enumerable.Range(0, Members).Select(static i => $"{i} m{i}"))}");
        return sites;
    }
}
