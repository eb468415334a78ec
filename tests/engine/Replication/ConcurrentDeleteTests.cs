using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Deleting a collection of several times the budget takes bounded memory, also beside concurrent or reordered writes.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ConcurrentDeleteTests : IAsyncDisposable
{
    private const int Budget = 1024 * 1024;
    private const int Members = 8000;
    private const int Added = 1500;

    private static readonly ushort Partition = KeyAddress.PartitionOf("z"u8);

    private readonly Sites _sites = new(2, new RunnerSettings(Shards: 1, MemoryMax: Budget, ResidentElementsMax: 1024));

    public ConcurrentDeleteTests()
    {
        // So that no checkpoint truncates its journal.
        A.Keyspace.MemoryMax = 1L << 30;
        Add(A, "old", Members);
    }

    private KeyspaceRunner A => _sites.A;

    private KeyspaceRunner B => _sites.B;

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [TestMethod]
    [DataRow("DEL z", true)]
    [DataRow("ZUNIONSTORE z 1 none", false)]
    public async Task Delete_OfElementsThatCameEarly_IsOneRecord(string command, bool crashes)
    {
        Join(B, A, new VersionVector());
        await B.Keyspace.ReloadAsync();
        Sites.Pull(A, B);
        A.Run("ZADD z 1 later");
        long before = Sites.Of(B).Copies.End;

        Assert.DoesNotStartWith("-", B.Run(command));

        Assert.IsLessThan(Members, Sites.Of(B).Copies.End - before, "bytes in the journal");
        Assert.AreEqual(0, B.Keyspace.Data.Tombstones.Count);
        await (crashes ? CrashAsync(B) : B.Keyspace.TickAsync());
        _sites.PullAll();
        _sites.AssertAll("*1\r\n" + Resp.Bulk("later"), "ZRANGE z 0 -1");
        _sites.AssertSame();
        await B.Keyspace.TickAsync();
        Assert.IsTrue(B.Keyspace.Context.Clears.IsEmpty);
    }

    [TestMethod]
    [DataRow("ZCARD z", "ZCARD z", 0)]
    [DataRow("ZREMRANGEBYRANK z 0 -2", "ZCARD z", 0)]
    [DataRow("ZCARD z", "ZADD z 1 concurrent", 1)]
    public async Task Delete_OnAPeer_ReadsTheRows_OnlyIfOneMaySurvive(string atWriter, string atPeer, int survivors)
    {
        Sites.Of(B).Journal.Retain(0);
        A.Run(atWriter);
        Sites.Pull(B, A);
        B.Run(atPeer);
        await B.Keyspace.TickAsync();
        await B.Keyspace.ReloadAsync();
        A.Run("DEL z");
        long rows = ((SortedStore)B.Store).RowsRead;

        ApplyStream(B, A);

        Assert.AreEqual(survivors > 0, ((SortedStore)B.Store).RowsRead - rows > Members / 2);
        Assert.AreEqual(Resp.Integer(survivors), B.Run("ZCARD z"));
        _sites.PullAll();
        _sites.AssertSame();
    }

    [TestMethod]
    [DataRow("stream", true)]
    [DataRow("repair", false)]
    public async Task Delete_OnAPeerWithManyConcurrentElements_StaysWithinTheBudget(string way, bool crashes)
    {
        Sites.Pull(B, A);
        Add(B, "new", Added);
        await B.Keyspace.ReloadAsync();
        A.Run("DEL z");
        long peak = 0;
        ((SortedStore)B.Store).AfterCommit = () => peak = Math.Max(peak, B.Keyspace.Data.Shards[0].ResidentBytes);

        if (way == "stream")
        {
            ApplyStream(B, A);
        }
        else
        {
            Join(B, A, Sites.Of(A).Partitions.AppliedIn(Partition));
        }

        ((SortedStore)B.Store).AfterCommit = null;
        await (crashes ? CrashAsync(B) : Task.CompletedTask);
        Assert.IsLessThan(3 * Budget, Math.Max(peak, B.Keyspace.Data.Shards[0].ResidentBytes));
        Assert.AreEqual(Resp.Integer(Added), B.Run("ZCARD z"));
        Join(A, B, Sites.Of(B).Partitions.AppliedIn(Partition));
        _sites.AssertAll(Resp.Integer(Added), "ZCOUNT z -inf +inf");
        _sites.AssertSame();
    }

    /// <summary>Members that repair has brought ahead of the vector have no tombstone until the delete is joined.</summary>
    [TestMethod]
    [DataRow(true, false, true)]
    [DataRow(true, true, false)]
    [DataRow(false, true, true)]
    public async Task Delete_InAMovingPartition_OrOfMembersThatCameEarly_StaysWithinTheBudget(bool isMoving, bool cameEarly, bool crashes)
    {
        Sites.Pull(B, A);
        Add(A, "early", cameEarly ? Members : 0);
        Join(B, A, new VersionVector());
        Add(B, "new", Added);
        await B.Keyspace.ReloadAsync();
        if (isMoving)
        {
            _ = new FakeLeases(copier: B, owner: A, isHolding: true);
            Assert.IsTrue(Sites.Of(B).Holdings.Detach([Partition]));
            Assert.IsTrue(B.Keyspace.Context.Presence.IsWhole(Partition));
        }

        A.Run("DEL z");
        VersionVector deleted = Sites.Of(A).Partitions.AppliedIn(Partition);
        long peak = 0;
        ((SortedStore)B.Store).AfterCommit = () => peak = Math.Max(peak, B.Keyspace.Data.Shards[0].ResidentBytes);

        Assert.AreEqual(ApplyOutcome.Applied, Sites.Of(B).Partitions.Join(
            Partition, RemovalChunks.Write(new PendingClear(Partition, [.. "z"u8], new ClearVector(deleted), deleted.Newest)), new VersionVector()));

        ((SortedStore)B.Store).AfterCommit = null;
        Assert.IsLessThan(3 * Budget, Math.Max(peak, B.Keyspace.Data.Shards[0].ResidentBytes));
        await (crashes ? CrashAsync(B) : Task.CompletedTask);
        Assert.IsTrue(Sites.Of(B).Holdings.Hold([Partition]));
        Sites.Pull(B, A);
        Assert.AreEqual(Resp.Integer(Added), B.Run("ZCARD z"));
    }

    /// <summary>One change would hold an undo step per element. Each step of a sweep raises the key's version.</summary>
    [TestMethod]
    public void Delete_OfAResidentKeyWithManyConcurrentElements_GoesInSteps()
    {
        B.Keyspace.MemoryMax = 32 * Budget;
        Sites.Pull(B, A);
        Add(B, "new", Added);
        A.Run("DEL z");
        KeyEntry key = B.Keyspace.Data.Shards[0].Find(B.Keyspace.Data.HashOf("z"u8), "z"u8)!;
        Assert.IsFalse(key.Elements!.IsPaged);
        long version = key.Version;

        ApplyStream(B, A);

        Assert.IsGreaterThan(version + 10, key.Version);
        Assert.AreEqual(Resp.Integer(Added), B.Run("ZCARD z"));
    }

    [TestMethod]
    public async Task BlindDelete_OfCountersUnderALongKeyName_StaysWithinTheBudget()
    {
        string key = new('x', 40_000);
        Sites.Pull(B, A);
        B.Connection.RunTransaction(Enumerable.Range(0, 400).Select(member => (string[])["ZINCRBY", key, "1", $"{member}"]));
        BlindWriter.Run(A, owner: B, $"DEL {key}");
        long peak = 0;
        ((SortedStore)B.Store).AfterCommit = () => peak = Math.Max(peak, B.Keyspace.Data.Shards[0].ResidentBytes);

        ApplyStream(B, A);

        await B.Keyspace.CheckpointAsync();
        Assert.AreEqual(":0\r\n", B.Run($"EXISTS {key}"));
        Assert.IsLessThan(3 * Budget, peak);
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("DEL", 1, "", true)]
    [DataRow("DEL", 80, "", false)]
    [DataRow("SET", 1, " v", false)]
    public async Task BlindWrite_OverManyCounters_StaysWithinTheBudget(string command, int keys, string value, bool crashes)
    {
        Sites.Pull(B, A);
        for (int member = 0; member < Members; member++)
        {
            B.Run($"ZINCRBY c{member % keys} 1 {member:D400}");
        }

        string names = string.Join(' ', Enumerable.Range(0, keys).Select(static key => $"c{key}"));
        BlindWriter.Run(A, owner: B, $"{command} {names}{value}");
        long peak = 0;
        ((SortedStore)B.Store).AfterCommit = () => peak = Math.Max(peak, B.Keyspace.Data.Shards[0].ResidentBytes);
        ApplyStream(B, A);
        ((SortedStore)B.Store).AfterCommit = null;

        Assert.IsLessThan(3 * Budget, Math.Max(peak, B.Keyspace.Data.Shards[0].ResidentBytes));
        await (crashes ? CrashAsync(B) : Task.CompletedTask);
        Assert.AreEqual(value.Length == 0 ? "*0\r\n" : Resp.Bulk("v"), B.Run(value.Length == 0 ? $"ZUNION {keys} {names}" : "GET c0"));
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("state")]
    [DataRow("state other")]
    [DataRow("other delete state")]
    public async Task Delete_InACachedKeyWithManySurvivors_StaysWithinTheBudget(string pushed)
    {
        var leases = new FakeLeases(copier: B, owner: A);
        VersionVector deleted = Sites.Of(A).Partitions.AppliedIn(Partition);
        A.Run($"ZADD z {string.Join(' ', Enumerable.Range(0, Added).Select(member => $"-1 {member}"))}");
        Assert.AreEqual(Resp.Integer(1), leases.Run("EXISTS z {z}other"));
        await B.Keyspace.ReloadAsync();
        A.Run($"ZPOPMAX z {Members}");
        A.Run("SET {z}other v");
        ReadOnlyMemory<byte>[] chunks = [.. pushed.Split(' ').Select(part => part == "delete"
            ? RemovalChunks.Write(new PendingClear(Partition, [.. "z"u8], new ClearVector(deleted), deleted.Newest))
            : ReadWhole(A, part == "state" ? "z"u8 : "{z}other"u8))];
        long peak = 0;
        ((SortedStore)B.Store).AfterCommit = () => peak = Math.Max(peak, B.Keyspace.Data.Shards[0].ResidentBytes);

        Assert.AreEqual(
            ApplyOutcome.Applied,
            Sites.Of(B).Partitions.JoinTogether(Partition, chunks, Sites.Of(A).Partitions.AppliedIn(Partition), static () => true, mayWait: true));

        Assert.IsLessThan(3 * Budget, Math.Max(peak, B.Keyspace.Data.Shards[0].ResidentBytes));
        Assert.AreEqual(0, B.Keyspace.Data.Tombstones.Count);
        Assert.AreEqual(A.Run("ZRANGE z 0 -1"), B.Run("ZRANGE z 0 -1"));
        Assert.AreEqual(Resp.Integer(chunks.Length > 1 ? 1 : 0), B.Run("EXISTS {z}other"));
    }

    private static byte[] ReadWhole(KeyspaceRunner site, ReadOnlySpan<byte> name)
    {
        var chunk = new RecordWriter();
        Assert.IsNull(Sites.Of(site).Partitions.ReadChunk(Partition, name, [], Budget, chunk));
        return chunk.ToArray();
    }

    private static void Add(KeyspaceRunner site, string prefix, int count)
    {
        foreach (int[] some in Enumerable.Range(0, count).Chunk(20))
        {
            site.Run($"ZADD z {string.Join(' ', some.Select(member => $"{member} {prefix}{member:D400}"))}");
        }
    }

    private static async Task CrashAsync(KeyspaceRunner site)
    {
        await site.CrashAsync();
        (site.Cluster.IsAlone, site.Cluster.StableThrough) = (false, static (_, _) => Stamp.Zero);
    }

    /// <summary>Joins the key as repair does, but adopts no vector.</summary>
    private static void Join(KeyspaceRunner to, KeyspaceRunner from, VersionVector theirs)
    {
        var chunk = new RecordWriter();
        for (byte[]? next = []; next is not null; chunk.Clear())
        {
            next = Sites.Of(from).Partitions.ReadChunk(Partition, "z"u8, next, Limits.ValuePartBytes, chunk);
            Assert.AreEqual(ApplyOutcome.Applied, Sites.Of(to).Partitions.Join(Partition, chunk.Written, theirs));
        }
    }

    /// <summary>Applies the rest of a journal as an apply thread does.</summary>
    private static void ApplyStream(KeyspaceRunner to, KeyspaceRunner from)
    {
        (IReplica target, IReplica source) = (Sites.Of(to), Sites.Of(from));
        var entries = new RecordWriter();
        JournalRange range = source.Journal.Read(source.Journal.Resume(target.Streams.CursorOf(source.Origin.Node)), Budget, PartitionSet.All, entries);
        using IPendingBatch batch = target.Streams.Receive(source.Origin, range, entries.WrittenMemory);
        for (bool isDone = false; !isDone;)
        {
            isDone = batch.ApplySome();
        }

        Assert.AreEqual(ApplyOutcome.Applied, batch.Complete());
    }
}
