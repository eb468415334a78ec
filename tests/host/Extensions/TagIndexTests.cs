using Marekvs.Abstractions.Cluster;
using Marekvs.Host.Tests.Cluster;
using Marekvs.Host.Tests.Following;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Extensions;

/// <summary>The example index of the manual, loaded as a plugin.</summary>
[TestClass]
public sealed class TagIndexTests
{
    private static readonly string[] Modules = ["keys", "hashes", "scripting", "tags"];

    [TestMethod]
    public async Task Query_FindsTheConnectionsWrites_InItsDatabase()
    {
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        client.Do("HSET a tag red", "HSET b tag red", "HSET c tag reddish", "HSET d other red");
        Assert.AreEqual("a b", Find(client, "red"));
        client.Do("HSET a tag blue", "RENAME b e");
        Assert.AreEqual(("e", "a"), (Find(client, "red"), Find(client, "blue")));

        client.Do("SWAPDB 0 1", "HSET f tag red");
        Assert.AreEqual("f", Find(client, "red"));
        client.Do("FLUSHDB");
        Assert.AreEqual("", Find(client, "red"));
        client.Do("SELECT 1");
        Assert.AreEqual("e", Find(client, "red"));
    }

    [TestMethod]
    public async Task Query_InATransactionOrScript_OrWithoutAccessToAllKeys_IsRefused()
    {
        const string Refusal = "ERR 'tag.find' cannot run in a transaction or a script";
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        client.Do("MULTI", "TAG.FIND red");
        Assert.AreEqual($"*1\r\n-{Refusal}\r\n", client.Run("EXEC"));
        Assert.Contains(Refusal, client.Run("EVAL \"return redis.call('TAG.FIND', 'red')\" 0"));
        client.Do("ACL SETUSER guest on nopass ~a* +@all", "AUTH guest any");
        Assert.StartsWith("-NOPERM", client.Run("TAG.FIND red"));
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("rocksdb")]
    [DataRow("litedb")]
    public async Task Index_IsBuiltForExistingKeys_AndKeptInTheStore(string storage)
    {
        using var data = new TemporaryDirectory();
        (string[] Modules, string Write, string? Found)[] starts =
        [
            (Modules[..^1], "HSET a tag red", null), (Modules, "HSET b tag red", "a b"), (Modules, "DEL a", "b"),
            (Modules[..^1], "RENAME b c", null), (Modules, "FLUSHALL", ""), (Modules, "HSET d tag red", "d"),
        ];
        foreach ((string[] modules, string write, string? found) in starts)
        {
            await using TestNode node = await TestNode.StartAsync(
                modules, ("MAREKVS_DATA_DIR", data.Path), ("MAREKVS_STORAGE", storage), ("MAREKVS_MORE_PLUGINS", PluginRoot.HostPlugins));
            using RedisConnection client = node.Connect();
            client.Do(write);
            Assert.AreEqual(found, found is null ? null : Find(client, "red"));
        }
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task ShardedCluster_AnswersForAllKeys_OnEveryNode()
    {
        (string, string)[] sharded = [("MAREKVS_PARTIAL", "true"), ("MAREKVS_REPLICAS", "1"), ("MAREKVS_DROP_SECONDS", "1"), ("MAREKVS_MODULES", "strings,keys,hashes,tags")];
        string[] keys = [.. Enumerable.Range(10, 30).Select(i => $"k{i}")];
        await using TestNode first = await GossipNode.ServeAsync(1, sharded);
        using RedisConnection one = first.Connect();
        one.Do([.. keys.Select(key => $"HSET {key} tag red")]);

        await using TestNode second = await GossipNode.ServeAsync(2, [.. sharded, GossipNode.SeedOf(first)]);
        await Eventually.HoldsAsync("the partitions are divided", () => !first.Server.Keyspace.Holdings.Held.IsAll && first.Server.Cluster is ICommandRouter router &&
            PartitionSet.All.Members.All(partition => first.Server.Keyspace.Holdings.IsHeld(partition) == (router.SoftOwnerOf(partition) == 1)));
        using RedisConnection other = second.Connect();
        Assert.AreEqual((string.Join(' ', keys), string.Join(' ', keys)), (Find(one, "red"), Find(other, "red")));
        other.Do([.. keys.Select(key => $"HSET {key} tag blue")]);
        Assert.AreEqual((string.Join(' ', keys), ""), (Find(other, "blue"), Find(other, "red")));
    }

    private static string Find(RedisConnection client, string tag)
    {
        string reply = client.Run($"TAG.FIND {tag}");
        Assert.StartsWith("*", reply);
        return string.Join(' ', reply.Split("\r\n").Where(line => line is [not ('*' or '$'), ..]).Order(StringComparer.Ordinal));
    }
}
