using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A deadline that comes when it has passed, to a key that was written before and after it.</summary>
[TestClass]
public sealed class LateDeadlineTests
{
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Deadline_AnotherNodeCancelledIt_TakesNothingAlong(bool restarts)
    {
        await using Sites sites = await HearLateAsync(restarts);
        Sites.Pull(sites.A, sites.C);
        Expect(sites.A, "after", "before");
        sites.PullAll();
        sites.ExchangeAll();
        sites.AssertAll(":2\r\n", "BAG.COUNT bag");
        sites.AssertSame();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Deadline_NobodyCanHaveCancelledIt_TakesWhatIsOlder(bool restarts)
    {
        await using Sites sites = await HearLateAsync(restarts);
        await sites.A.Keyspace.TickAsync();
        Expect(sites.A, "after");
        Assert.AreEqual(":-1\r\n", sites.A.Run("PTTL bag"));

        sites.A.Cluster.StableThrough = static (_, now) => now;
        await sites.A.Keyspace.TickAsync();
        Expect(sites.A, "after");
        Assert.AreEqual(":-1\r\n", sites.A.Run("PTTL bag"));
    }

    /// <summary>The store has what is hidden, and does not count its key. A count that is too small hides other keys of the
    /// store as well.</summary>
    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public async Task Value_HiddenWhole_IsCountedOnce_AfterARestartToo(int values)
    {
        await using var sites = new Sites(3);
        foreach (KeyspaceRunner site in sites.All[^(values + 1)..])
        {
            site.Run("SET s v PX 100");
        }

        Array.ForEach(sites.All, site => site.Advance(200));
        Sites.Pull(sites.A, sites.C);
        sites.B.Run("DEL s");
        Sites.Pull(sites.A, sites.B);
        Assert.AreEqual("$-1\r\n", sites.A.Run("GET s"));
        Assert.AreEqual(0, KeysOf(sites.A));

        await RestartAsync(sites.A);
        Assert.AreEqual("$-1\r\n", sites.A.Run("GET s"));
        sites.A.Cluster.StableThrough = static (_, now) => now;
        await sites.A.Keyspace.TickAsync();
        Assert.AreEqual(0, KeysOf(sites.A));
    }

    /// <summary>B gives a bag a deadline and C, which knows, deletes the bag in time. A has heard of neither, and then of
    /// the deadline alone.</summary>
    private static async Task<Sites> HearLateAsync(bool restarts)
    {
        var sites = new Sites(3);
        sites.A.Run("BAG.PUT bag old v");
        sites.PullAll();
        sites.B.Run("PEXPIRE bag 100");
        Sites.Pull(sites.C, sites.B);
        sites.C.Run("DEL bag");
        sites.A.Run("BAG.PUT bag before v");
        Array.ForEach(sites.All, site => site.Advance(200));
        sites.A.Run("BAG.PUT bag after v");
        Sites.Pull(sites.A, sites.B);
        if (restarts)
        {
            await RestartAsync(sites.A);
        }

        return sites;
    }

    private static async Task RestartAsync(KeyspaceRunner site)
    {
        await site.Keyspace.CheckpointAsync();
        await site.CrashAsync();
        site.Cluster.StableThrough = static (_, _) => Abstractions.Crdt.Stamp.Zero;
    }

    private static long KeysOf(KeyspaceRunner site) => site.Keyspace.Data.Shards.Sum(shard => shard.Keys);

    private static void Expect(KeyspaceRunner site, params string[] names) =>
        Assert.AreEqual(Resp.Bulks(names), site.Run("BAG.NAMES bag"));
}
