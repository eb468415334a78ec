using Marekvs.Abstractions.Cluster;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Node B removes strings that node A wrote. Node C lacks those writes, and has as many tombstones for them as it may hold.</summary>
[TestClass]
public sealed class EarlyRemovalTests
{
    private const int Keys = 10_000;

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("DEL last", false)]
    [DataRow("DEL last", true)]
    [DataRow("SET last 2", false)]
    [DataRow("EXPIRE last 100", false)]
    [DataRow("EXPIRE hash 100", false)]
    public async Task Stream_WaitsForTheMissingWrites(string write, bool byRepair)
    {
        await using Sites sites = await OpenAsync();
        sites.B.Run(write);

        Assert.AreEqual(ApplyOutcome.NoRoom, Sites.Pull(sites.C, sites.B));
        if (byRepair)
        {
            Sites.Exchange(sites.C, sites.A);
        }
        else
        {
            Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.C, sites.A));
        }

        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.C, sites.B));
        sites.PullAll();
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Writes_ThatLeaveNoTombstone_Pass()
    {
        await using Sites sites = await OpenAsync();
        sites.B.Run("MSET a 1 b 2");
        sites.B.Run("DEL a");
        sites.B.Run("EXPIRE b 100");
        sites.B.Connection.RunTransaction([["HSET", "h", "f", "1"], ["SET", "c", "1"], ["EXPIRE", "h", "100"]]);

        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.C, sites.B));

        Assert.AreEqual(3, sites.C.Keyspace.Data.Keys);
    }

    [TestMethod]
    public async Task Stream_ContinuesIfNothingArrivesForAMinute()
    {
        await using Sites sites = await OpenAsync();
        sites.B.Run("DEL last");

        sites.C.Advance(61_000);
        await sites.C.Keyspace.TickAsync();

        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.C, sites.B));
    }

    private static async Task<Sites> OpenAsync()
    {
        var sites = new Sites(3, new RunnerSettings(MemoryMax: 16 * 1024 * 1024));
        Array.ForEach(sites.All, static site => Sites.Of(site).Journal.Retain(0));
        string[] keys = [.. Enumerable.Range(0, Keys).Select(static key => $"k{key}")];
        sites.A.Connection.RunArguments(["MSET", "last", "1", .. keys.SelectMany(static key => (string[])[key, "1"])]);
        sites.A.Run("HSET hash f 1");
        Sites.Pull(sites.B, sites.A);
        sites.B.Connection.RunArguments(["DEL", .. keys]);
        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.C, sites.B));
        await sites.C.Keyspace.TickAsync();
        return sites;
    }
}
