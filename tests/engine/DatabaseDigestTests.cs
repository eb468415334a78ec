using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The digests of many databases stay right, and are freed with their keys.</summary>
[TestClass]
public sealed class DatabaseDigestTests : IAsyncDisposable
{
    private const int Databases = 6;
    private const int Keys = 200;

    /// <summary>The keys fall into about 140 buckets, and a digest grows by 32 at a time.</summary>
    private const int DigestBytes = 160 * sizeof(ulong);

    private static readonly ushort Partition = KeyspaceData.PartitionOf("p"u8);

    private readonly Sites _sites = new(2, new RunnerSettings(Shards: 1));

    private KeyspaceRunner Node => _sites.A;

    private int DigestMemory => Node.Keyspace.Data.Partitions.SlicesOf(Partition).Sum(static one => one.Slice.Digest.Bytes);

    [TestInitialize]
    public Task FillAsync()
    {
        Enumerable.Range(0, Databases).ToList().ForEach(Fill);
        return Node.Keyspace.CheckpointAsync();
    }

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [TestMethod]
    [DataRow("FLUSHDB")]
    [DataRow("DEL")]
    public async Task EmptiedDatabases_ReturnTheMemoryOfTheirDigests(string command)
    {
        Assert.AreEqual(Databases * DigestBytes, DigestMemory);
        foreach (int database in Enumerable.Range(0, Databases - 1))
        {
            Node.Connection.Database = database;
            foreach (int[] keys in Enumerable.Range(0, Keys).Chunk(10))
            {
                Node.Run(command == "DEL" ? "DEL " + string.Join(' ', keys.Select(static i => $"{{p}}{i}")) : command);
                await Node.Keyspace.CheckpointAsync();
            }
        }

        Assert.AreEqual(DigestBytes, DigestMemory);
        _sites.PullAll();
        await Node.ReopenAsync();
        AssertSameDigest();
    }

    [TestMethod]
    public async Task Digest_MatchesAPeer_ThroughFlushesFailuresAndRestarts()
    {
        var random = new Random(1);
        for (int step = 1; step <= 200; step++)
        {
            Node.Connection.Database = random.Next(Databases);
            for (int left = random.Next(20); left > 0; left--)
            {
                Node.Run($"{(random.Next(2) == 0 ? "DEL" : "SET")} {{p}}{random.Next(Keys)} v");
            }

            if (step % 15 == 0)
            {
                Node.Run(step == 90 ? "FLUSHALL" : "FLUSHDB");
                Fill(random.Next(Databases));
                Fill(random.Next(Databases));
            }

            _sites.PullAll();
            AssertSameDigest();
            var store = (SortedStore)Node.Store;
            if (store.FailsCommits = random.Next(4) == 0)
            {
                await Assert.ThrowsExactlyAsync<StorageException>(() => Node.Keyspace.CheckpointAsync());
                store.FailsCommits = false;
            }

            await (step % 40 == 0 ? Node.ReopenAsync() : Node.Keyspace.CheckpointAsync());
            Node.Cluster.IsAlone = false;
            AssertSameDigest();
            Assert.AreEqual(_sites.B.Keyspace.Data.Keys, Node.Keyspace.Data.Keys);
        }
    }

    private void Fill(int database)
    {
        Node.Connection.Database = database;
        Node.Run("MSET " + string.Join(' ', Enumerable.Range(0, Keys).Select(static i => $"{{p}}{i} v")));
    }

    private void AssertSameDigest() => CollectionAssert.AreEqual(DigestOf(_sites.B), DigestOf(Node));

    private static ulong[] DigestOf(KeyspaceRunner node)
    {
        ulong[] buckets = new ulong[Limits.DigestBuckets];
        node.Keyspace.ReadDigest(Partition, buckets);
        return buckets;
    }
}
