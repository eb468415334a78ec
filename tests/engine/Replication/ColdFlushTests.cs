using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Storage;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Flushes of data that is on disk: it may be far larger than memory.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ColdFlushTests
{
    private const int Keys = 500;

    [TestMethod]
    [DataRow("SET k# v")]
    [DataRow("SET k# v EX 1000")]
    [DataRow("INCRBY k# 7")]
    [DataRow("BAG.PUT k# x 1", "EXPIRE k# 1000")]
    public async Task Flush_OfAPeer_BringsNoKeyIn(params string[] lines)
    {
        await using Sites sites = await FilledAsync(lines);
        sites.A.Run("FLUSHALL");
        long before = StoreOf(sites.B).Lookups;
        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.B, sites.A));
        Assert.AreEqual(0, StoreOf(sites.B).Lookups - before);
        Assert.AreEqual(0, sites.B.Keyspace.Statistics.ResidentKeys);
        sites.AssertAll(":0\r\n", "DBSIZE");
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Flush_ThatIsReplayed_BringsNoKeyIn()
    {
        await using Sites sites = await FilledAsync("SET k# v");
        StoreOf(sites.B).FailsCommits = true;
        sites.B.Run("FLUSHALL");
        await sites.B.CrashAsync();
        Assert.IsLessThan(10, StoreOf(sites.B).Lookups);
        Assert.AreEqual(":0\r\n", sites.B.Run("DBSIZE"));
    }

    [TestMethod]
    [DataRow(0)]
    [DataRow(3)]
    public async Task Flush_OfTheOnlyDatabaseHere_BringsNoKeyIn_AndLeavesOthersElsewhere(int database)
    {
        await using var sites = new Sites(2);
        sites.A.Connection.Database = sites.B.Connection.Database = 5;
        sites.A.Run("SET once 1");
        sites.A.Run("DEL once");
        sites.A.Connection.Database = database;
        Fill(sites.A, "SET k# v");
        sites.PullAll();
        sites.B.Run("SET other 1");
        await sites.A.Keyspace.ReloadAsync();

        long before = StoreOf(sites.A).Lookups;
        Assert.AreEqual(Resp.Ok, sites.A.Run("FLUSHDB"));
        Assert.AreEqual(0, StoreOf(sites.A).Lookups - before);
        sites.PullAll();
        sites.A.Connection.Database = 5;
        sites.AssertAll("$1\r\n1\r\n", "GET other");
        Assert.AreEqual(1, sites.B.Keyspace.Statistics.Keys);
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public async Task Flush_OfAPeer_SparesWhatItHadNotSeen(bool isOnDisk)
    {
        await using Sites sites = await FilledAsync("SET k# v", "BAG.PUT large n# v", "BAG.PUT small# x 1");
        string[] unseen = ["SET k1 new", "SET other 1 EX 1000", "INCRBY count 3", "BAG.PUT large new 1", "BAG.PUT small1 y 1"];
        Array.ForEach(unseen, line => sites.B.Run(line));
        await (isOnDisk ? sites.B.Keyspace.ReloadAsync() : Task.CompletedTask);
        sites.A.Run("FLUSHALL");
        sites.PullAll();
        await sites.B.Keyspace.TickAsync();

        sites.AssertSame();
        await sites.B.ReopenAsync();
        sites.AssertAll(":5\r\n", "DBSIZE");
        sites.AssertAll("*3\r\n$3\r\nnew\r\n$1\r\n1\r\n$1\r\n3\r\n", "MGET k1 other count");
        sites.AssertAll(":1000\r\n", "TTL other");
        sites.AssertAll("*1\r\n$3\r\nnew\r\n", "BAG.NAMES large");
        sites.AssertAll("*1\r\n$1\r\ny\r\n", "BAG.NAMES small1");
    }

    [TestMethod]
    public async Task Flush_OfAPeer_KeepsWhatItsTransactionWritesAfterIt()
    {
        await using Sites sites = await FilledAsync("SET k# v");
        sites.A.Connection.RunTransaction([["SET", "before", "1"], ["FLUSHALL"], ["SET", "k1", "after"]]);
        sites.PullAll();
        sites.AssertAll("*3\r\n$-1\r\n$5\r\nafter\r\n$-1\r\n", "MGET before k1 k2");
        sites.AssertSame();
    }

    /// <summary>No journal has it any more, and peers would take it for deleted.</summary>
    [TestMethod]
    public async Task Crash_AfterTheFirstBatchOfThePurge_LosesNothingThatWasSpared()
    {
        const int Spared = 20;
        await using Sites sites = await FilledAsync("SET k# v");
        for (int i = 0; i < Spared; i++)
        {
            sites.B.Run($"SET spared{i} {new string('v', Limits.BatchBytes / 2)}");
        }

        await sites.B.Keyspace.ReloadAsync();
        SortedStore store = StoreOf(sites.B);
        store.AfterCommit = () => store.FailsCommits = true;
        sites.A.Run("FLUSHALL");
        Sites.Pull(sites.B, sites.A);
        for (int i = 0; i < Spared; i++)
        {
            sites.B.Run($"SET later{i} {new string('v', Limits.BatchBytes / 2)}");
        }

        await Assert.ThrowsAsync<StorageException>(() => sites.B.Keyspace.CheckpointAsync());
        await sites.B.CrashAsync();
        Assert.AreEqual($":{2 * Spared}\r\n", sites.B.Run("DBSIZE"));
    }

    [TestMethod]
    public async Task Flush_OfAPeer_IsToldToThoseWhoKeepCopies()
    {
        await using Sites sites = await FilledAsync("SET k# v");
        var flushes = new Flushes();
        sites.B.Keyspace.Observer = flushes;
        sites.A.Run("FLUSHALL");
        Sites.Pull(sites.B, sites.A);
        Assert.AreEqual(1, flushes.Count);
    }

    private static SortedStore StoreOf(KeyspaceRunner site) => (SortedStore)site.Store;

    /// <summary>Both nodes have the keys, the second only on disk.</summary>
    private static async Task<Sites> FilledAsync(params string[] lines)
    {
        var sites = new Sites(2, new RunnerSettings(ResidentElementsMax: 64));
        Fill(sites.A, lines);
        sites.PullAll();
        await sites.B.Keyspace.ReloadAsync();
        return sites;
    }

    private static void Fill(KeyspaceRunner site, params string[] lines)
    {
        for (int i = 0; i < Keys; i++)
        {
            Array.ForEach(lines, line => Assert.DoesNotStartWith("-", site.Run(line.Replace("#", $"{i}", StringComparison.Ordinal))));
        }
    }

    private sealed class Flushes : KeyspaceObserver
    {
        public Flushes() => IsWatching = true;

        public int Count { get; private set; }

        public override void Changed(ISession? by, IReadOnlyList<byte[]> names)
        {
        }

        public override void Flushed(ISession? by) => Count++;
    }
}
