using Marekvs.Abstractions.Cluster;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Node C gets more deletes of node B than fit in memory, before the writes of node A that they delete.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class EarlyDeleteTests
{
    private const int Keys = 2000;

    private static readonly RunnerSettings Settings = new(MemoryMax: 1024 * 1024);
    private static readonly ushort Partition = KeyspaceData.PartitionOf("{t}"u8);

    [TestMethod]
    [DataRow(false, false)]
    [DataRow(false, true)]
    [DataRow(true, false)]
    [DataRow(true, true)]
    public async Task Deletes_MovedToDisk_StillApply_AndGoWhenTheWritesHaveArrived(bool crashes, bool byRepair)
    {
        await using Sites sites = await OpenAsync();
        await (crashes ? sites.C.CrashAsync() : Task.CompletedTask);
        Assert.IsEmpty(sites.C.Keyspace.Context.Clears.In(Partition));
        sites.A.Run("HSET {t}7 later 1");

        if (byRepair)
        {
            Sites.Exchange(sites.C, sites.A);
        }
        else
        {
            Sites.Pull(sites.C, sites.A);
        }

        Assert.AreEqual(1, sites.C.Keyspace.Data.Keys);
        Assert.AreEqual("*1\r\n$5\r\nlater\r\n", sites.C.Run("HKEYS {t}7"));
        await SaveAsync(sites.C);
        await sites.C.ReopenAsync();
        Assert.IsTrue(sites.C.Keyspace.Context.Clears.IsEmpty);
    }

    [TestMethod]
    public async Task SecondDelete_OfAKey_KeepsTheFirst()
    {
        await using Sites sites = await OpenAsync(nodes: 5);
        (KeyspaceRunner writer, KeyspaceRunner deleter) = (sites.All[3], sites.All[4]);
        await DeleteEarlyAsync(writer, deleter, sites.C);

        Sites.Pull(sites.C, sites.A);
        Sites.Pull(sites.C, writer);

        Assert.AreEqual(0, sites.C.Keyspace.Data.Keys);
    }

    [TestMethod]
    public async Task Repair_PassesThemOn()
    {
        await using Sites sites = await OpenAsync();
        IPartitionStore source = Sites.Of(sites.C).Partitions;

        foreach (ReadOnlyMemory<byte> chunk in source.ReadStoredRemovals(Partition))
        {
            Sites.Of(sites.A).Partitions.Join(Partition, chunk.Span, source.AppliedIn(Partition));
        }

        Assert.IsFalse(source.IsTidy(Partition));
        Assert.AreEqual(0, sites.A.Keyspace.Data.Keys);
    }

    [TestMethod]
    public async Task Repair_LearnsIfTheyWentBeforeItReadThem()
    {
        await using Sites sites = await OpenAsync();
        long generation = Sites.Of(sites.C).Partitions.RemovalsGenerationOf(Partition);

        Sites.Pull(sites.C, sites.A);
        await SaveAsync(sites.C);

        Assert.AreNotEqual(0, generation);
        Assert.AreEqual(0, Sites.Of(sites.C).Partitions.RemovalsGenerationOf(Partition));
    }

    [TestMethod]
    [DataRow(int.MaxValue, 2 * Keys)]
    [DataRow(50, 51)]
    public async Task Replay_ForgetsDeletesAsItGoes_AndKeepsOnePerKey(int keys, int limit)
    {
        await using var sites = new Sites(1, Settings with { MemoryMax = 1L << 30 });
        for (int i = 0; i < 10 * Keys; i++)
        {
            sites.A.Connection.RunTransaction([["HSET", $"{{t}}{i % keys}", "f", "1"], ["DEL", $"{{t}}{i % keys}"]]);
        }

        await sites.A.CrashAsync();

        Assert.IsLessThan(limit, sites.A.Keyspace.Context.Clears.In(Partition).Count);
    }

    private static async Task<Sites> OpenAsync(int nodes = 3)
    {
        var sites = new Sites(nodes, Settings);
        Array.ForEach(sites.All, static site => Sites.Of(site).Journal.Retain(0));
        await DeleteEarlyAsync(sites.A, sites.B, sites.C);
        return sites;
    }

    private static async Task DeleteEarlyAsync(KeyspaceRunner writer, KeyspaceRunner deleter, KeyspaceRunner replica)
    {
        string[] keys = [.. Enumerable.Range(0, Keys).Select(static key => $"{{t}}{key}")];
        writer.Connection.RunTransaction(keys.Select(static key => (string[])["HSET", key, "f", "1"]));
        Sites.Pull(deleter, writer);
        Assert.AreEqual($":{Keys}\r\n", deleter.Connection.RunArguments(["DEL", .. keys]));
        Sites.Pull(replica, deleter);
        await SaveAsync(replica);
    }

    private static async Task SaveAsync(KeyspaceRunner site)
    {
        await site.Keyspace.TickAsync();
        await site.Keyspace.CheckpointAsync();
    }
}
