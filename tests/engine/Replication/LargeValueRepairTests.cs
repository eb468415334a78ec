using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Repairing and changing a string that is several times larger than the memory for data.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class LargeValueRepairTests : IAsyncDisposable
{
    private const int Budget = 1024 * 1024;
    private const int Length = (6 * Budget) + 77;
    private const int Parts = (Length / Limits.ValuePartBytes) + 1;

    private static readonly string Large = new Random(1).GetString("abcdefgh", Length);
    private static readonly ushort Partition = KeyAddress.PartitionOf("k"u8);
    private static readonly byte[] AllBuckets = [.. Enumerable.Repeat(byte.MaxValue, Limits.DigestBuckets / 8)];
    private static readonly RunnerSettings Settings = new(Shards: 1, MemoryMax: Budget, SegmentBytes: 16 * Budget) { RunsInline = true };

    private readonly Sites _sites = new(3, Settings);

    private KeyspaceRunner A => _sites.A;

    private KeyspaceRunner B => _sites.B;

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [TestMethod]
    public async Task NewValue_IsNotLoadedForARedisReplica_WhichResynchronizes()
    {
        var backlog = new ReplicationBacklog(0, default, static () => (0, long.MaxValue));
        B.Keyspace.Export.TakeSnapshot(() => backlog, CancellationToken.None)!.Dispose();
        await WriteAsync(A, Large, "EXISTS k");

        await RepairAsync(B, A);

        Assert.IsNotNull(backlog.Ending);
        AssertEqual(A, B);
    }

    [TestMethod]
    [DataRow("EXISTS k")]
    [DataRow("EXPIRE k 1000")]
    [DataRow("SETRANGE k 3000000 patch")]
    [DataRow("SETBIT k 100000000 1")]
    public async Task NewValue_StaysWithinTheBudget_AndAppearsAtOnce(string change)
    {
        A.Run("SET k old");
        Sites.Pull(B, A);
        await WriteAsync(A, Large, change);
        await RepairAsync(B, A, beforeChunk: _ => Assert.AreEqual(Resp.Bulk("old"), B.Run("GET k")));
        await B.CrashAsync();
        AssertEqual(A, B);
    }

    [TestMethod]
    public async Task SameValue_ExchangesOnlyPatchesAndDeadlines()
    {
        await WriteAsync(A, Large, follower: B);
        A.Run("SETRANGE k 5000000 patch");
        A.Run("APPEND k tail");
        B.Run("SETBIT k 0 1");
        B.Run("EXPIRE k 1000");
        await UnloadAsync();
        long journaled = A.Keyspace.Copies.End + B.Keyspace.Copies.End;

        await RepairAsync(B, A);
        await RepairAsync(A, B);

        Assert.IsLessThan(2000, A.Keyspace.Copies.End + B.Keyspace.Copies.End - journaled);
        await Task.WhenAll(A.CrashAsync(), B.CrashAsync());
        AssertEqual(A, B);
        Assert.AreEqual(
            (Resp.Integer(1), Resp.Bulk("patch"), Resp.Bulk("tail"), Resp.Integer(1000)),
            (A.Run("GETBIT k 0"), B.Run("GETRANGE k 5000000 5000004"), B.Run("GETRANGE k -4 -1"), A.Run("TTL k")));
    }

    [TestMethod]
    public async Task ConcurrentValues_BothArrive_AndAFoldKeepsOne()
    {
        await WriteAsync(A, Large);
        B.Advance(5);
        await WriteAsync(B, Large.ToUpperInvariant());
        await RepairAsync(A, B);
        await RepairAsync(_sites.C, A);
        await RepairAsync(B, A);
        await UnloadAsync();
        Array.ForEach([B, _sites.C], site => Follow(site, A));

        AssertSmall(() => A.Run("SETBIT k 0 1"));
        await FollowAsync(B, A);
        await FollowAsync(_sites.C, A);
        Assert.IsGreaterThan(2L * Length, A.Store.SizeBytes);
        _sites.PullAll();
        A.Advance(10);
        A.Cluster.StableThrough = static (_, now) => now;
        A.Run("STRLEN k");
        await A.Keyspace.TickAsync();

        await UnloadAsync();
        _sites.AssertSame();
        _sites.AssertAll(Resp.Bulk(Large[1..9].ToUpperInvariant()), "GETRANGE k 1 8");
        _sites.AssertAll(Resp.Integer(1), "GETBIT k 0");
        Assert.IsLessThan(Length * 3L / 2, A.Store.SizeBytes);
    }

    [TestMethod]
    [DataRow("APPEND k tail")]
    [DataRow("SETRANGE k 3000000 patch")]
    public async Task TextOfAnotherNode_IsChangedWithoutLoadingIt(string change)
    {
        await WriteAsync(A, Large, "EXPIRE k 1000", follower: B);
        _sites.PullAll();
        await UnloadAsync();

        AssertSmall(() => B.Run(change));
        await FollowAsync(A, B);

        await Task.WhenAll(A.CrashAsync(), B.CrashAsync());
        AssertEqual(A, B);
        string expected = change[0] == 'A' ? Large + "tail" : Large[..3_000_000] + "patch" + Large[3_000_005..];
        Assert.IsTrue(Resp.Bulk(expected) == A.Run("GET k"));
        Assert.AreEqual(Resp.Integer(1000), A.Run("TTL k"));
    }

    [TestMethod]
    public async Task TextThatCameEarly_IsChangedWithoutLoadingIt()
    {
        await WriteAsync(A, Large);
        VersionVector theirs = Sites.Of(A).Partitions.AppliedIn(Partition);
        Array.ForEach([.. Read(B, A)], chunk => Sites.Of(B).Partitions.Join(Partition, chunk, theirs));
        await UnloadAsync();

        Assert.AreEqual(Resp.Integer(Length + 4), AssertSmall(() => B.Run("APPEND k tail")));
    }

    [TestMethod]
    public async Task ValueThatKeepsBeingReplaced_IsLeftToALaterRepair()
    {
        await WriteAsync(A, Large);

        // So that SETRANGE makes a long value at once, and no edit.
        A.Cluster.IsAlone = true;
        Assert.Throws<StorageException>(() =>
        {
            foreach (byte[] chunk in Read(B, A))
            {
                Assert.IsLessThan(2 * Limits.ValuePartBytes, chunk.Length);
                A.Run("SET k short");
                A.Run($"SETRANGE k {Length} end");
            }
        });

        await A.Keyspace.ReloadAsync();
        await RepairAsync(B, A);
        AssertEqual(A, B);
    }

    [TestMethod]
    [DataRow(1, false)]
    [DataRow(Parts / 2, false)]
    [DataRow(Parts / 2, true)]
    [DataRow(Parts, false)]
    [DataRow(Parts, true)]
    public async Task Crash_DuringOrAfterATransfer_LosesNoPart(int chunks, bool withinCheckpoint)
    {
        await WriteAsync(A, Large, "SETRANGE k 100 patch");
        (byte[][] sent, VersionVector theirs) = (Read(B, A).ToArray(), Sites.Of(A).Partitions.AppliedIn(Partition));
        for (int i = 0; i < sent.Length; i++)
        {
            Assert.AreEqual(ApplyOutcome.Applied, Sites.Of(B).Partitions.Join(Partition, sent[i], theirs));
            await (i % 40 == 16 ? B.Keyspace.CheckpointAsync() : Task.CompletedTask);
            await (i == chunks ? B.CrashAsync(withinCheckpoint) : Task.CompletedTask);
        }

        await B.Keyspace.CheckpointAsync();
        await B.CrashAsync(withinCheckpoint);
        AssertEqual(A, B);
        await B.Keyspace.CheckpointAsync();
        Assert.IsLessThan(Length * 11L / 10, B.Store.SizeBytes);
    }

    [TestMethod]
    public async Task AbandonedTransfer_IsDiscarded_AlsoAfterARestart()
    {
        await WriteAsync(A, Large);
        (byte[][] sent, VersionVector theirs) = (Read(B, A).ToArray(), Sites.Of(A).Partitions.AppliedIn(Partition));
        Array.ForEach(sent[..^1], chunk => Sites.Of(B).Partitions.Join(Partition, chunk, theirs));
        await B.ReopenAsync();
        Assert.IsGreaterThan(Length, B.Store.SizeBytes);
        Assert.AreEqual((Resp.Integer(0), Resp.Integer(0)), (B.Run("EXISTS k"), B.Run("DBSIZE")));

        for (int i = 0; i < 3; i++)
        {
            B.Advance(Limits.IncomingValueIdleMilliseconds);
            await B.Keyspace.TickAsync();
        }

        await B.Keyspace.CheckpointAsync();
        Assert.IsLessThan(Limits.ValuePageBytes, B.Store.SizeBytes);
        Assert.AreEqual(ApplyOutcome.OutOfPlace, Sites.Of(B).Partitions.Join(Partition, sent[^1], theirs));
    }

    [TestMethod]
    public async Task Flush_DuringATransfer_MakesItStartAgain()
    {
        await WriteAsync(A, Large);
        VersionVector theirs = Sites.Of(A).Partitions.AppliedIn(Partition);
        ApplyOutcome last = default;
        foreach ((int index, byte[] chunk) in Read(B, A).Index())
        {
            B.Run(index == 3 ? "FLUSHALL" : "DBSIZE");
            last = Sites.Of(B).Partitions.Join(Partition, chunk, theirs);
        }

        Assert.AreEqual((ApplyOutcome.OutOfPlace, Resp.Integer(0)), (last, B.Run("EXISTS k")));
        await RepairAsync(B, A);
        await B.CrashAsync();
        AssertEqual(A, B);
    }

    [TestMethod]
    [DataRow("SETRANGE k 0 patch")]
    [DataRow("APPEND k tail")]
    [DataRow("SET k short")]
    [DataRow("DEL k")]
    public async Task WriteAtTheSender_DuringATransfer_ArrivesByItsStream(string write)
    {
        await WriteAsync(A, Large);
        Follow(B, A);
        await RepairAsync(B, A, beforeChunk: index =>
        {
            if (index == Parts / 2)
            {
                A.Run(write);
                Sites.Pull(B, A);
            }
        });

        await B.CrashAsync();
        AssertEqual(A, B);
    }

    [TestMethod]
    public async Task Tombstone_BesideALargeValue_IsSentWithoutIt()
    {
        _sites.C.Run("SET k unseen");
        Sites.Pull(B, _sites.C);
        await WriteAsync(B, Large, follower: A);
        await UnloadAsync();

        IReadOnlyList<byte[]> removals = [];
        AssertSmall(() =>
        {
            using IDisposable? loaded = Sites.Of(A).Partitions.LoadRemovals([Partition]);
            removals = Sites.Of(A).Partitions.Read(Partition, new ulong[Limits.DigestBuckets]).Removals;
        });

        VersionVector theirs = Sites.Of(A).Partitions.AppliedIn(Partition);
        Array.ForEach([B, _sites.C], site => Sites.Of(site).Partitions.Join(Partition, removals.Single(), theirs));
        Assert.AreEqual((Resp.Integer(Length), Resp.Integer(0)), (B.Run("STRLEN k"), _sites.C.Run("EXISTS k")));
    }

    [TestMethod]
    public async Task DamagedChunk_IsRefusedOrHarmless()
    {
        await WriteAsync(A, Large);
        byte[][] sent = [.. Read(B, A)];
        int refused = 0;
        foreach (byte[] chunk in new[] { sent[^2], sent[^1] })
        {
            for (int at = 0; at < Math.Min(chunk.Length, 60); at++)
            {
                byte[] damaged = [.. chunk];
                damaged[at] ^= 0x81;
                try
                {
                    Sites.Of(B).Partitions.Join(Partition, damaged, new VersionVector());
                }
                catch (RecordFormatException)
                {
                    refused++;
                }
            }
        }

        Assert.IsGreaterThan(20, refused);
        await B.CrashAsync();
        Assert.AreEqual(Resp.Integer(0), B.Run("DBSIZE"));
    }

    [TestMethod]
    public void Formats_HaveGoldenBytes()
    {
        var value = new CellDot(new Origin(0x0102_0304), new Stamp(5), DotState.Live, "a"u8.ToArray());
        var cell = new Cell();
        cell.AddDot(value);
        var (part, summary) = (new RecordWriter(), new RecordWriter());
        LargeValueRecord.WritePart(part, value, from: 0);
        LargeValueRecord.WriteSummary(summary, cell, new() { [value.Dot] = 1 });

        const string Dot = "04030201" + "0500000000000000";
        Assert.AreEqual(
            "10" + Dot + "00" + "00000000" + "01000000" + "01" + new string('0', 32) + "61" + new string('0', 254), Convert.ToHexString(part.Written));
        Assert.AreEqual("20" + "01" + Dot + "01000000" + "00" + "0500000000000000" + "04030201", Convert.ToHexString(summary.Written));
    }

    private static async Task WriteAsync(KeyspaceRunner site, string value, string change = "EXISTS k", KeyspaceRunner? follower = null)
    {
        site.Connection.RunArguments("SET", "k", value);
        Assert.IsTrue(follower is null || Sites.Pull(follower, site) == ApplyOutcome.Applied);
        await site.Keyspace.ReloadAsync();
        site.Run(change);
        await site.Keyspace.ReloadAsync();
    }

    /// <summary>Begins a stream at the end of a journal, after a gap.</summary>
    private static void Follow(KeyspaceRunner to, KeyspaceRunner from)
    {
        IReplica sender = Sites.Of(from);
        Assert.IsTrue(Sites.Of(to).Streams.Begin(sender.Origin, sender.Journal.End, sender.Applied[sender.Origin], StreamFilter.None));
    }

    private static IEnumerable<byte[]> Read(KeyspaceRunner to, KeyspaceRunner from) => Sites.Of(from).Partitions
        .ReadDiffering(Partition, AllBuckets, Sites.Of(to).Partitions.ListKeys(Partition, AllBuckets), Limits.ValuePartBytes)
        .Select(static chunk => chunk.ToArray());

    /// <summary>Repairs as the protocol does, which also waits for a checkpoint when the receiver asks for that.</summary>
    private static async Task RepairAsync(KeyspaceRunner to, KeyspaceRunner from, Action<int>? beforeChunk = null)
    {
        VersionVector theirs = Sites.Of(from).Partitions.AppliedIn(Partition);
        using IEnumerator<byte[]> chunks = Read(to, from).GetEnumerator();
        for (int index = 0; AssertSmall(chunks.MoveNext); index++)
        {
            beforeChunk?.Invoke(index);
            Assert.AreEqual(ApplyOutcome.Applied, AssertSmall(() => Sites.Of(to).Partitions.Join(Partition, chunks.Current, theirs)));
            Assert.IsLessThan(2 * Budget, Math.Max(to.Keyspace.Statistics.ResidentBytes, from.Keyspace.Statistics.ResidentBytes));
            await (Sites.Of(to).AwaitsStore ? to.Keyspace.CheckpointAsync() : Task.CompletedTask);
        }

        Assert.IsTrue(Sites.Of(to).Partitions.Adopt([Partition], theirs));
    }

    /// <summary>Nothing runs on other threads, so this sees a value that is loaded only for a moment.</summary>
    private static async Task FollowAsync(KeyspaceRunner to, KeyspaceRunner from)
    {
        for (int round = 0; Sites.Pull(to, from) != ApplyOutcome.Applied; round++)
        {
            Assert.IsLessThan(1000, round);
            await to.Keyspace.CheckpointAsync();
        }
    }

    private static T AssertSmall<T>(Func<T> step)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        T result = step();
        Assert.IsLessThan(2 * Budget, GC.GetAllocatedBytesForCurrentThread() - before);
        return result;
    }

    private static void AssertSmall(Action step) => AssertSmall(() =>
    {
        step();
        return true;
    });

    private static void AssertEqual(KeyspaceRunner left, KeyspaceRunner right)
    {
        Assert.AreEqual(Sites.Of(left).Partitions.RootOf(Partition), Sites.Of(right).Partitions.RootOf(Partition));
        Assert.IsTrue(left.Run("GET k") == right.Run("GET k"));
    }

    private Task UnloadAsync() => Task.WhenAll(_sites.All.Select(static site => site.Keyspace.ReloadAsync()));
}
