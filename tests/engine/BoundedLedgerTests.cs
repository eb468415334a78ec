using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Eviction with several times as many cold keys as the ledger has rows for.</summary>
[TestClass]
public sealed class BoundedLedgerTests : IAsyncDisposable
{
    private const int Keys = 4 * Limits.LedgerColdRowsMin;
    private const int Preferred = 500;

    /// <summary>What a key of <see cref="Fill"/> counts.</summary>
    private const int KeyBytes = 256;

    private static readonly string Value = new('v', 202);

    private readonly KeyspaceRunner _runner = new(
        new RunnerSettings(MemoryMax: Limits.LedgerColdRowsMin * Limits.MemoryPerLedgerColdRow), new SortedStore(),
        new StringsModule(), new HashesModule(), new KeysModule(), new FlushModule());

    private KeyspaceData Data => _runner.Keyspace.Data;

    private KeyLedger Ledger => Data.Ledger!;

    private long DataBytes => _runner.Keyspace.Statistics.DataBytes;

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("k")]
    [DataRow("{k}")]
    public async Task Sums_OfUnlistedKeys_FollowWritesAndDeletes(string prefix)
    {
        Fill(prefix, Keys);
        await _runner.ReopenAsync();
        Bound("allkeys-lru", keys: 0);
        await TrimAsync();
        Assert.AreEqual(Keys * KeyBytes, DataBytes);

        Run(1000, i => $"APPEND {prefix}{i} {new string('x', KeyBytes)}");
        Run(3000, i => $"DEL {prefix}{1000 + i}");
        await TrimAsync();
        Assert.AreEqual((Keys - 2000) * KeyBytes, DataBytes);

        _runner.Run("FLUSHALL");
        Assert.AreEqual(0, DataBytes);
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    public async Task Sums_OfUnlistedCollections_LeaveNothingBehind()
    {
        const int Hashes = 2 * Limits.LedgerColdRowsMin;
        Bound("allkeys-lru", keys: 0);
        Run(Hashes, i => $"HSET {{h}}{i} " + string.Join(' ', Enumerable.Range(0, 1 + (i % 40)).Select(field => $"field{field} {i}")));
        await TrimAsync();
        Fill("{h}s", Hashes);
        await TrimAsync();

        Run(Hashes, i => $"DEL {{h}}{i}");

        Assert.AreEqual(Hashes * KeyBytes, DataBytes);
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task Sums_OfCollectionsLoadedWithoutTheirElements_LeaveNothingBehind()
    {
        Bound("allkeys-lru", keys: 0);
        Run(20 * 400, i => $"HSET {{h}}{i % 20} field{i} {new string('x', 1 + (i % 70))}");
        await TrimAsync();
        Fill("{h}s", Keys);
        await TrimAsync();

        _runner.Connection.ReadsDirectly = true;
        Run(20, i => $"DEL {{h}}{i}");

        Assert.AreEqual(Keys * KeyBytes, DataBytes);
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("allkeys-lru", "EX 1000")]
    [DataRow("allkeys-lfu", "EX 1000")]
    [DataRow("volatile-lru", "EX 1000")]
    [DataRow("volatile-ttl", "EX 3000")]
    [DataRow("volatile-random", "")]
    public async Task Policy_SparesTheKeysItPrefers(string policy, string options)
    {
        Bound(policy, keys: 0);
        Fill("p", Preferred, options);
        Fill("k", Keys, "EX 2000");
        Run(Preferred, static i => $"GET p{i}");
        await TrimAsync();

        await EvictAsync(policy, Keys * 3 / 4);

        Assert.AreEqual(Preferred, Count("p", Preferred));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("allkeys-lru")]
    [DataRow("allkeys-lfu")]
    public async Task Eviction_OfUnlistedKeys_ReadsFewRowsAndLooksEachUpOnce(string policy)
    {
        Bound(policy, keys: 0);
        Fill("{k}", Keys);
        await TrimAsync();
        var store = (SortedStore)_runner.Store;
        (long rows, long lookups) = (store.RowsRead, store.Lookups);

        await EvictAsync(policy, Keys * 3 / 4);

        long evicted = Keys - _runner.Keyspace.KeyCount;
        Assert.IsLessThan(5 * evicted, store.RowsRead - rows);
        Assert.IsLessThan(1.2 * evicted, store.Lookups - lookups);
    }

    [TestMethod]
    public async Task Eviction_OfListedKeysOnDisk_ReadsEachOnce()
    {
        const int Listed = Limits.LedgerColdRowsMin / 2;
        Bound("allkeys-lru", keys: 0);
        Fill("k", Listed);
        await TrimAsync();
        var store = (SortedStore)_runner.Store;
        long rows = store.RowsRead;

        await EvictAsync("allkeys-lru", Listed / 2);

        Assert.IsLessThan(1.2 * (Listed - _runner.Keyspace.KeyCount), store.RowsRead - rows);
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task UseOnAPeer_SparesAnUnlistedKey()
    {
        Bound("allkeys-lru", keys: 0);
        Fill("p", Preferred);
        Fill("k", Keys);
        await TrimAsync();
        byte[][] names = [.. Enumerable.Range(0, Preferred).Select(i => System.Text.Encoding.ASCII.GetBytes($"p{i}"))];

        ((IReplica)_runner.Keyspace).Usage!.AddUses([.. names.Select(name => new UsedKey(new KeyName(KeyspaceData.PartitionOf(name), name), 1))]);
        await EvictAsync("allkeys-lru", Keys * 3 / 4);

        Assert.AreEqual(Preferred, Count("p", Preferred));
    }

    [TestMethod]
    public async Task Sums_ThatCountAbsentKeys_AreRecounted()
    {
        Bound("volatile-lru", keys: 0);
        Fill("k", 100);
        await TrimAsync();
        Ledger[7].TableOf(0).Unlisted = new UnlistedKeys(Count: 1000, VolatileCount: 1000, Bytes: 1000 * KeyBytes);

        Bound("volatile-lru", keys: 200);

        await Eventually.HoldsAsync("the recount", () => DataBytes == 100 * KeyBytes);
    }

    private void Bound(string policy, int keys) =>
        _runner.Keyspace.Eviction = new EvictionOptions { Policy = EvictionPolicy.Named(policy), BytesMax = keys * KeyBytes };

    private void Fill(string prefix, int count, string options = "")
    {
        Run(count, i => $"SET {prefix}{i} {Value} {options}");
        _runner.Advance(1000);
    }

    private void Run(int count, Func<int, string> command)
    {
        for (int i = 0; i < count; i++)
        {
            Assert.DoesNotStartWith("-", _runner.Run(command(i)));
        }
    }

    private int Count(string prefix, int count) => Enumerable.Range(0, count).Count(i => _runner.Run($"EXISTS {prefix}{i}") == ":1\r\n");

    private async Task TrimAsync()
    {
        await _runner.Keyspace.CheckpointAsync();
        Data.Memory.DropClean();
        await Eventually.HoldsAsync("the ledger is within its bound", () =>
        {
            Data.Allowance.Ask();
            return Ledger.IsComplete && Ledger.CountRows() <= Limits.LedgerColdRowsMin;
        });
    }

    private async Task EvictAsync(string policy, int keys)
    {
        Bound(policy, keys);
        await Eventually.HoldsAsync("the bound", () => _runner.Keyspace.KeyCount <= keys);
        Assert.IsGreaterThan(keys * 0.95, _runner.Keyspace.KeyCount);
    }
}
