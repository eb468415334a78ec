using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>In a cluster, a node trims its own counters with a range tombstone. Member i has the score 1000 + i, of which i is incremented.</summary>
[TestClass]
public sealed class CounterTrimTests
{
    private const int Members = 100;
    private const string Trim = "ZREMRANGEBYSCORE k 1001 1098";
    private const string List = "ZRANGE k 0 -1 WITHSCORES";
    private static readonly RunnerSettings Settings = new(ResidentElementsMax: 32) { RangeTombstoneElements = 8, RunsInline = true };

    [TestMethod]
    [DataRow("TYPE k")]
    [DataRow("EXPIRE k 9000")]
    public async Task Trim_IsOneRecord_AndClientsDoNotWaitForTheSweep(string before)
    {
        await using Sites sites = Filled(2);
        sites.A.Run(before);
        sites.PullAll();
        await sites.B.Keyspace.ReloadAsync();
        long journaled = sites.B.Keyspace.Copies.End;

        Assert.AreEqual(Resp.Integer(98), sites.A.Run(Trim));
        sites.A.Run("ZINCRBY k 1 m99");
        sites.PullAll();

        sites.AssertAll(Resp.Bulks("m100", "1100", "m99", "1100"), List);
        Assert.IsFalse(Array.Exists(sites.All, static site => SweepsOf(site).IsEmpty), "a call has waited for the sweep");
        Assert.IsLessThan(600, sites.B.Keyspace.Copies.End - journaled);
        FinishSweeps(sites);
        sites.AssertAll(Resp.Bulks("m100", "1100", "m99", "1100"), List);
        sites.AssertSame();
    }

    [TestMethod]
    [DataRow("ZINCRBY k 5 m90", "m90 5 m99 1099 m100 1100")]
    [DataRow("ZINCRBY k -50 m99", "m99 1049 m100 1100")]
    [DataRow("ZADD k 1050 m90", "m90 1050 m99 1099 m100 1100")]
    [DataRow("DEL k", "")]
    public async Task LaterWrite_AtAReplicaThatIsStillSweeping_FindsTheTrimDone(string later, string left)
    {
        await using Sites sites = Filled(2);
        sites.A.Run(Trim);
        sites.PullAll();
        SweepsOf(sites.A).FinishAll();

        sites.A.Run(later);
        await PullWhileSweepingAsync(sites.B, sites.A);

        sites.AssertAll(Resp.Bulks(left.Split(' ', StringSplitOptions.RemoveEmptyEntries)), List);
        FinishSweeps(sites);
        sites.AssertSame();
    }

    [TestMethod]
    [DataRow("ZINCRBY k 5 m90", "m90 5 m99 1099 m100 1100")]
    [DataRow("ZINCRBY k -50 m99", "m99 1049 m100 1100")]
    [DataRow("ZADD k 7 m90", "m90 7 m99 1099 m100 1100")]
    [DataRow("ZREM k m90 m99", "m100 1100")]
    public async Task ConcurrentWrite_MergesAsWithRemovalsByName_AndItsNodeIsRepaired(string concurrent, string left)
    {
        await using Sites sites = Filled(3);
        sites.A.Run(Trim);
        sites.B.Run(concurrent);

        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.C, sites.A));
        Assert.AreEqual(ApplyOutcome.OutOfPlace, Sites.Pull(sites.B, sites.A));
        await PullWhileSweepingAsync(sites.A, sites.B);
        await PullWhileSweepingAsync(sites.C, sites.B);
        Assert.IsFalse(SweepsOf(sites.C).IsEmpty, "the stream has waited for the whole sweep");
        Assert.IsFalse(Sites.Of(sites.A).Partitions.IsComparable(KeyAddress.PartitionOf("k"u8)));
        SweepsOf(sites.A).FinishAll();
        Sites.Exchange(sites.B, sites.A);

        sites.AssertAll(Resp.Bulks(left.Split(' ')), List);
        FinishSweeps(sites);
        sites.AssertSame();
    }

    /// <summary>By its base value alone, the member that the replica has not seen incremented would lie in the range.</summary>
    [TestMethod]
    public async Task Repair_DoesNotBringTheTombstone()
    {
        await using Sites sites = Filled(2);
        sites.A.Run("ZINCRBY k 1000 m5");
        sites.A.Run(Trim);
        SweepsOf(sites.A).FinishAll();

        Sites.Exchange(sites.B, sites.A);

        Assert.IsTrue(SweepsOf(sites.B).IsEmpty);
        sites.AssertAll(Resp.Bulks("m99", "1099", "m100", "1100", "m5", "2005"), List);
    }

    [TestMethod]
    public async Task CachedCopy_OfAnUnsweptKey_IsTrimmed()
    {
        await using Sites sites = Filled(2, isReplicated: false);
        var leases = new FakeLeases(sites.B, sites.A);
        Assert.AreEqual(Resp.Integer(Members), leases.Run("ZCARD k"));

        sites.A.Run(Trim);
        leases.Forward();

        Assert.AreEqual(Resp.Bulks("m99", "1099", "m100", "1100"), leases.Run(List));
    }

    [TestMethod]
    [DataRow("ZINCRBY k 1 m100", 3000, false)]
    [DataRow("ZADD k 1 new", 0, false)]
    [DataRow("ZADD k 1 new", 3000, true)]
    public async Task Trim_AfterAPeersIncrementOrRecentWrite_RemovesEachElement(string write, int milliseconds, bool hasTombstone)
    {
        await using Sites sites = Filled(2);
        sites.B.Run(write);
        sites.PullAll();
        sites.A.Advance(milliseconds);

        Assert.AreEqual(Resp.Integer(98), sites.A.Run(Trim));

        Assert.AreEqual(hasTombstone, !SweepsOf(sites.A).IsEmpty);
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1)]
    [DataRow(2)]
    [DataRow(3)]
    public async Task RandomCommands_ReachALaggingReplicaThatCrashes_WithoutRepair(int seed)
    {
        string[] commands =
        [
            "ZADD k @", "ZADD k @", "ZADD k # #", "ZINCRBY k # #", "ZINCRBY k -# #", "ZINCRBY k #.5 #", "ZINCRBY k # #", "ZREMRANGEBYSCORE k # #",
            "ZREMRANGEBYRANK k # -#", "ZREMRANGEBYRANK k 0 #", "ZREM k #", "ZPOPMIN k", "ZRANK k #", "EXPIRE k 900", seed == 1 ? "DEL k" : "ZCARD k",
        ];
        await using var sites = new Sites(2, Settings with { ResidentElementsMax = 16 * seed, RangeTombstoneElements = 3 });
        await using var plain = new Sites(1);
        var random = new Random(seed);
        int counterSweeps = 0;
        for (int step = 0; step < TestSize.Of(1000, whenLong: 10_000); step++)
        {
            Array.ForEach(sites.All, static site => Sites.Of(site).Journal.Retain(0));
            string line = string.Concat(commands[random.Next(commands.Length)]
                .Replace("@", string.Join(' ', Enumerable.Repeat('#', 30)), StringComparison.Ordinal)
                .Select(letter => letter == '#' ? $"{random.Next(1, 30)}" : $"{letter}"));
            Assert.AreEqual(plain.A.Run(line), sites.A.Run(line), $"step {step}: {line}");
            if (random.Next(3) == 0)
            {
                await PullWhileSweepingAsync(sites.B, sites.A);
                counterSweeps += SweepsOf(sites.B).All.Count(static sweep => sweep.Tombstone.WithCounters);
            }

            await (random.Next(100) switch
            {
                < 3 => sites.B.CrashAsync(withinCheckpoint: random.Next(2) == 0),
                < 8 => sites.All[random.Next(2)].Keyspace.ReloadAsync(),
                < 30 => sites.All[random.Next(2)].Keyspace.TickAsync(),
                _ => Task.CompletedTask,
            });
            if (step % 20 == 0)
            {
                await PullWhileSweepingAsync(sites.B, sites.A);
                sites.AssertAll(plain.A.Run(List), List);
            }
        }

        Assert.IsGreaterThan(20, counterSweeps);
    }

    private static RangeSweeps SweepsOf(KeyspaceRunner site) => site.Keyspace.Data.RangeSweeps;

    private static void FinishSweeps(Sites sites) => Array.ForEach(sites.All, static site => SweepsOf(site).FinishAll());

    /// <summary>Each tick sweeps one slice.</summary>
    private static async Task PullWhileSweepingAsync(KeyspaceRunner to, KeyspaceRunner from)
    {
        while (Sites.Pull(to, from) is not ApplyOutcome.Applied and var outcome)
        {
            Assert.AreEqual((ApplyOutcome.NoRoom, false), (outcome, SweepsOf(to).IsEmpty));
            await to.Keyspace.TickAsync();
        }
    }

    private static Sites Filled(int nodes, RunnerSettings? settings = null, bool isReplicated = true)
    {
        var sites = new Sites(nodes, settings ?? Settings);
        Sites.Of(sites.A).Journal.Retain(0);
        for (int i = 1; i <= Members; i++)
        {
            sites.A.Run($"ZADD k 1000 m{i}");
            sites.A.Run($"ZINCRBY k {i} m{i}");
        }

        if (isReplicated)
        {
            sites.PullAll();
        }

        return sites;
    }
}
