using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Data that lives for one call takes no memory and causes no checkpoint, so a replay can meet any amount of it.</summary>
[TestClass]
public sealed class ReplayTombstoneTests
{
    private const int Calls = 12_000;

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("INCR k#;DEL k#", 1)]
    [DataRow("HINCRBY k# f 1;DEL k#", 1)]
    [DataRow("HSET k# f 1;EXPIRE k# 100;HDEL k# f", 1)]
    [DataRow("SET k# 1;DEL k#", 2)]
    [DataRow("RPUSH k 1;LPOP k", 2)]
    public async Task Replay_DropsTombstonesAsItGoes(string call, int nodes)
    {
        await using var sites = new Sites(nodes, new RunnerSettings(MemoryMax: 4 * 1024 * 1024, SegmentBytes: 16 * 1024 * 1024));
        Array.ForEach(sites.All, static site => site.Keyspace.Data.Memory.BytesMax = 1L << 30);
        for (int i = 0; i < Calls; i++)
        {
            sites.A.Connection.RunTransaction(call.Replace("#", $"{i}", StringComparison.Ordinal).Split(';').Select(static line => line.Split(' ')));
        }

        sites.A.Run("INCRBY k7 5");
        sites.PullAll();
        KeyspaceRunner node = sites.All[^1];

        await node.CrashAsync();

        Assert.IsLessThan(Calls / 2, node.Keyspace.Data.Tombstones.Count);
        Assert.IsLessThan(Calls / 2, node.Keyspace.Data.Shards.Sum(static shard => shard.Hot.Count(static entry => entry.IsDropped)));
        Assert.AreEqual((1L, "$1\r\n5\r\n"), (node.Keyspace.Data.Keys, node.Run("GET k7")));
    }
}
