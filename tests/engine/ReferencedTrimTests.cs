using Marekvs.Abstractions.Cluster;
using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Trims of a stream that have to respect many pending entries.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ReferencedTrimTests
{
    private const int Entries = 24_000;

    [TestMethod]
    [DataRow("XTRIM k MAXLEN 0 ACKED", 20_000, 20_000)]
    [DataRow("XTRIM k MAXLEN 0 DELREF", 0, 0)]
    [DataRow("XADD k MAXLEN 23000 ACKED * f v", 23_000, 20_000)]
    [DataRow("XADD k MAXLEN 23000 ACKED 30000 f v", 23_000, 20_000)]
    [DataRow("XGROUP DELCONSUMER k g c", Entries, 0)]
    public async Task Command_OverManyPendingEntries_IsOneEntry(string command, int length, int pending)
    {
        await using Sites sites = Fill(pending: 20_000);
        long before = sites.A.Keyspace.Statistics.JournalEntries;

        sites.A.Run(command);

        Assert.AreEqual(before + 1, sites.A.Keyspace.Statistics.JournalEntries);
        Assert.AreEqual(Resp.Integer(length), sites.A.Run("XLEN k"));
        Assert.StartsWith($"*4\r\n:{pending}\r\n", sites.A.Run("XPENDING k g"));
    }

    [TestMethod]
    [DataRow("XTRIM k MAXLEN 0 ACKED")]
    [DataRow("XADD k MAXLEN 0 ACKED * f v")]
    public async Task PendingEntriesOnDisk_AreNotLookedUpOneByOne(string command)
    {
        await using Sites sites = Fill(pending: Entries);
        await sites.A.Keyspace.ReloadAsync();
        var store = (SortedStore)sites.A.Store;
        long before = store.Lookups;

        Assert.DoesNotStartWith("-", sites.A.Run(command));

        Assert.IsLessThan(100, store.Lookups - before);
    }

    [TestMethod]
    public async Task Entries_BetweenPendingOnes_GoAsRanges()
    {
        await using Sites sites = Fill(pending: 1);
        sites.A.Run("XCLAIM k g c 0 12000 FORCE");
        long journaled = ((IReplica)sites.A.Keyspace).Journal.OwnEnd;

        Assert.AreEqual(Resp.Integer(Entries - 3), sites.A.Run("XTRIM k MAXLEN 3 ACKED"));

        Assert.IsLessThan(1000, ((IReplica)sites.A.Keyspace).Journal.OwnEnd - journaled);
        await sites.A.CrashAsync();
        Assert.AreEqual(Resp.Integer(3), sites.A.Run($"XDEL k 1 12000 {Entries}"));
        Assert.AreEqual(Resp.Integer(0), sites.A.Run("XLEN k"));
    }

    [TestMethod]
    public async Task Runs_OfSeveralOrigins_EndAtPendingAndUnreadEntries()
    {
        await using var sites = new Sites(3);
        Array.ForEach(sites.All, static site => Sites.Of(site).Journal.Retain(0));
        sites.C.Run("XADD k 5000-1 late v");
        for (int id = 1; id <= Entries; id++)
        {
            sites.All[id % 2].Run($"XADD k {id} f v");
        }

        Sites.Pull(sites.A, sites.B);
        sites.A.Run("XGROUP CREATE k g 0");
        sites.A.Run("XREADGROUP GROUP g c NOACK STREAMS k >");
        sites.A.Run("XCLAIM k g c 0 1 9000 9100 15001 FORCE");
        sites.PullAll();

        Assert.AreEqual(Resp.Integer(Entries - 5), sites.A.Run($"XTRIM k MINID {Entries} ACKED"));

        sites.PullAll();
        sites.AssertAll(Resp.Integer(6), "XLEN k");
        sites.AssertAll(Resp.Integer(6), $"XDEL k 1 5000-1 9000 9100 15001 {Entries}");
    }

    /// <summary>The group has read all entries, and the first are pending.</summary>
    private static Sites Fill(int pending)
    {
        var sites = new Sites(1);
        for (int id = 1; id <= Entries; id++)
        {
            sites.A.Run($"XADD k {id} f v");
        }

        sites.A.Run("XGROUP CREATE k g 0");
        sites.A.Run($"XREADGROUP GROUP g c COUNT {pending} STREAMS k >");
        sites.A.Run("XGROUP SETID k g $");
        return sites;
    }
}
