using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Keys;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class EvictionTests : CommandTests
{
    private const string OutOfMemory = "-OOM command not allowed when used memory > 'maxmemory'.";

    /// <summary>What a key of <see cref="Fill"/> counts.</summary>
    private const int KeyBytes = 256;

    private static readonly string Value = new('v', 200);

    private KeyspaceStatistics Figures => Keyspace.Keyspace.Statistics;

    /// <summary>Of two groups the older one is read and the newer one expires later; then both leave memory.</summary>
    [TestMethod]
    [DataRow("allkeys-lru", "old")]
    [DataRow("allkeys-lfu", "old")]
    [DataRow("allkeys-lrm", "new")]
    [DataRow("volatile-lru", "old")]
    [DataRow("volatile-lfu", "old")]
    [DataRow("volatile-lrm", "new")]
    [DataRow("volatile-ttl", "new")]
    public async Task Policy_KeysOnDisk_SparesThoseItPrefers(string policy, string spared)
    {
        Bound(policy, keys: 0);
        Fill("old", 300, "EX 1000");
        Fill("new", 300, "EX 2000");
        Given([.. Enumerable.Range(0, 300).Select(i => $"GET old{i}")]);
        await Keyspace.Keyspace.ReloadAsync();

        Bound(policy, keys: 500);

        await WithinAsync(keys: 500);
        Assert.AreEqual(300, Count(spared, 300));
        Assert.IsGreaterThan(480, Figures.Keys);
    }

    [TestMethod]
    [DataRow("k")]
    [DataRow("{k}")]
    public async Task Writes_BeyondTheBound_EvictAndTellOfEachKey(string prefix)
    {
        Bound("allkeys-random", keys: 200);
        Keyspace.Connection.Database = 3;
        for (int i = 0; i < 1000; i++)
        {
            Expect("+OK\r\n", $"SET {prefix}{i} {Value}");
            Assert.IsLessThan(210, Keyspace.Keyspace.KeyCount);
        }

        Keyspace closed = Keyspace.Keyspace;
        await Keyspace.ReopenAsync();
        Keyspace.Connection.Database = 3;
        string[] gone = [.. Enumerable.Range(0, 1000).Select(i => prefix + i).Where(key => Run($"EXISTS {key}") == ":0\r\n")];
        CollectionAssert.AreEquivalent(
            gone.Select(key => $"e evicted @3:{key}").ToArray(), Keyspace.TakeEvents().Where(e => e[0] != '$').ToArray());
        Assert.AreEqual(gone.Length, closed.Statistics.EvictedKeys);
        Assert.IsGreaterThan(180, Figures.Keys);
    }

    [TestMethod]
    [DataRow("volatile-random", 0)]
    [DataRow("noeviction", 50)]
    public async Task Writes_WhenNothingMayGo_AreRefusedUntilSomethingIsDeleted(string policy, int volatileLeft)
    {
        Fill("lasting", 100);
        Fill("volatile", 50, "EX 1000");

        Bound(policy, keys: 99);

        await Eventually.HoldsAsync("the refusal", () => Run($"APPEND lasting0 \"\"").StartsWith(OutOfMemory, StringComparison.Ordinal));
        Assert.StartsWith(OutOfMemory, Keyspace.Connection.RunTransaction([["DEL", "lasting0"], ["SET", "k", "v"]]));
        Assert.StartsWith(OutOfMemory, Run("EVAL \"return redis.call('SET', 'k', 'v')\" 0"));
        Expect(":200\r\n", "EVAL \"return redis.call('STRLEN', 'lasting0')\" 0");
        Assert.AreEqual((100, volatileLeft), (Count("lasting", 100), Count("volatile", 50)));
        Given([.. Enumerable.Range(0, 60).Select(i => $"DEL lasting{i}")]);
        Expect("+OK\r\n", "SET k v");
    }

    [TestMethod]
    public async Task Ledger_MadeLate_CountsKeysWhereverTheyAreAndUntilTheyGo()
    {
        Fill("cold", 100);
        await Keyspace.ReopenAsync();
        Fill("resting", 100, "EX 100");
        await Keyspace.Keyspace.CheckpointAsync();
        Fill("awake", 100);
        Given("DEL cold0");
        Assert.AreEqual(0, Figures.DataBytes);

        Bound("allkeys-lru", keys: 0);

        await Eventually.HoldsAsync("the census", () => Figures.DataBytes == 299 * KeyBytes);
        Keyspace.Advance(100_000);
        await Keyspace.Keyspace.TickAsync();
        Assert.AreEqual(199 * KeyBytes, Figures.DataBytes);
        Given("FLUSHALL");
        Assert.AreEqual(0, Figures.DataBytes);
    }

    [TestMethod]
    public async Task Collection_ThatIsNotInMemory_CountsWithItsElementsAndGoesWhole()
    {
        const int Fields = 5000;
        Given([.. Enumerable.Range(0, Fields).Select(i => $"HSET h f{i} {Value}")]);
        await Keyspace.ReopenAsync();

        Bound("allkeys-lru", keys: 0);
        await Eventually.HoldsAsync("its size", () => Figures.DataBytes > Fields * Value.Length);
        Given($"HSET h outlier {new string('x', 50_000)}");
        Assert.IsLessThan(2 * Fields * Value.Length, Figures.DataBytes);

        Bound("allkeys-lru", keys: 100);
        await WithinAsync(keys: 0);
        Expect(":0\r\n", "HLEN h");
    }

    [TestMethod]
    public void Frequency_RisesWithUseAndFallsWithTime()
    {
        Keyspace.Keyspace.Eviction = new EvictionOptions { Policy = EvictionPolicy.Named("allkeys-lfu"), LogFactor = 0 };
        Given("SET k v", "GET k", "GET k", "SET k w", "TTL k");
        Expect(":8\r\n", "OBJECT FREQ k");
        Keyspace.Advance(180_000);
        Expect(":5\r\n", "OBJECT FREQ k");
        Assert.StartsWith("-ERR An LFU maxmemory policy is selected", Run("OBJECT IDLETIME k"));

        Keyspace.Connection.RunArguments("RESTORE", "r", "0", Run("DUMP k").Split("\r\n", 2)[1][..^2], "FREQ", "100");
        Expect(":100\r\n", "OBJECT FREQ r");
    }

    private void Bound(string policy, int keys) => Keyspace.Keyspace.Eviction =
        new EvictionOptions { Policy = EvictionPolicy.Named(policy), BytesMax = keys * KeyBytes };

    private void Fill(string prefix, int count, string options = "")
    {
        Given([.. Enumerable.Range(0, count).Select(i => $"SET {prefix}{i} {Value} {options}")]);
        Keyspace.Advance(1000);
    }

    private int Count(string prefix, int count) => Enumerable.Range(0, count).Count(i => Run($"EXISTS {prefix}{i}") == ":1\r\n");

    private Task WithinAsync(int keys) => Eventually.HoldsAsync("the bound", () => Figures.Keys <= keys);
}
