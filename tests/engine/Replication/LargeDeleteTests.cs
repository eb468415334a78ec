using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A large collection goes in one step, also at a copy and where only a comparison tells of the delete.</summary>
[TestClass]
public sealed class LargeDeleteTests
{
    private const int Elements = 1000;
    private static readonly KeyName Bag = new(KeyAddress.PartitionOf("bag"u8), "bag"u8.ToArray());

    [TestMethod]
    [DataRow(false, false)]
    [DataRow(true, false)]
    [DataRow(false, true)]
    public async Task Delete_AtACopy_IsOneRecordThatStaysUntilTheOwnerHasIt(bool isPaged, bool restarts)
    {
        await using Sites sites = Filled();
        var leases = new FakeLeases(sites.B, sites.A);
        leases.Run("EXISTS bag");
        if (isPaged)
        {
            await sites.B.Keyspace.ReloadAsync();
        }

        AssertOneStep(sites.B, () => Assert.AreEqual(":1\r\n", leases.Run("DEL bag")));
        if (restarts)
        {
            await sites.B.ReopenAsync();
            leases = new FakeLeases(sites.B, sites.A, isHolding: true);
        }

        await sites.B.Keyspace.TickAsync();
        sites.A.Run("BAG.PUT bag unseen 1");
        leases.Copy(Bag);
        Assert.AreEqual("*1\r\n$6\r\nunseen\r\n", leases.Run("BAG.NAMES bag"));

        leases.Ship();
        await sites.B.Keyspace.TickAsync();
        sites.AssertAll("*1\r\n$6\r\nunseen\r\n", "BAG.NAMES bag");
        Assert.IsTrue(sites.B.Keyspace.Context.Clears.IsEmpty);
    }

    [TestMethod]
    public async Task Delete_AtTheOwner_LeavesACopyOnlyWhatTheOwnerHadNotSeen()
    {
        await using Sites sites = Filled();
        var leases = new FakeLeases(sites.B, sites.A);
        leases.Run("BAG.PUT bag unseen 1");
        sites.A.Run("DEL bag");

        AssertOneStep(sites.B, leases.Forward);

        Assert.AreEqual("*1\r\n$6\r\nunseen\r\n", leases.Run("BAG.NAMES bag"));
        await sites.B.Keyspace.TickAsync();
        Assert.IsTrue(sites.B.Keyspace.Context.Clears.IsEmpty);
    }

    [TestMethod]
    [DataRow("DEL bag", "EXISTS bag", ":0\r\n")]
    [DataRow("SET bag v", "GET bag", "$1\r\nv\r\n")]
    [DataRow("DEL bag; BAG.PUT bag n1 2", "BAG.NAMES bag", "*1\r\n$2\r\nn1\r\n")]
    public async Task Delete_ThatAComparisonTellsOf_KeepsWhatCameAfterIt(string writes, string read, string answer)
    {
        await using Sites sites = Filled();
        sites.PullAll();
        Array.ForEach(writes.Split("; "), line => sites.A.Run(line));
        var chunk = new RecordWriter();
        IPartitionStore deleter = Sites.Of(sites.A).Partitions;
        deleter.ReadChunk(Bag.Partition, Bag.Name, [], 1000, chunk);

        AssertOneStep(sites.B, () => Sites.Of(sites.B).Partitions.Join(Bag.Partition, chunk.Written, deleter.AppliedIn(Bag.Partition)));

        sites.AssertAll(answer, read);
        await sites.B.ReopenAsync();
        sites.AssertAll(answer, read);
        sites.AssertSame();
    }

    private static Sites Filled()
    {
        var sites = new Sites(2, new RunnerSettings(ResidentElementsMax: Elements / 2));
        for (int i = 0; i < Elements; i++)
        {
            sites.A.Run($"BAG.PUT bag n{i} 1");
        }

        return sites;
    }

    private static void AssertOneStep(KeyspaceRunner site, Action delete)
    {
        long before = Sites.Of(site).Copies.End;
        delete();
        Assert.IsLessThan(Elements, Sites.Of(site).Copies.End - before, "bytes in the journal");
        Assert.AreEqual(0, site.Keyspace.Data.Tombstones.Count);
    }
}
