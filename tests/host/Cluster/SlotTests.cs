using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Cluster;

/// <summary>Commands about whole slots. The tag a lies in slot 15495, and b in 3300.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SlotTests
{
    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Slots_InSeveralDatabases_AreCountedAndFlushed(bool isOnDisk)
    {
        await using TestNode node = await GossipNode.ServeAsync(1);
        using RedisConnection client = node.Connect();
        foreach (int database in new[] { 0, 5, 3 })
        {
            client.Run($"SELECT {database}");
            client.RunArguments(["MSET", "b", "1", "c", "1", .. Enumerable.Range(0, 2400).Select(i => $"{{a}}{i}")]);
        }

        if (isOnDisk)
        {
            await node.Server.Keyspace.ReloadAsync();
        }

        Assert.AreEqual(
            Replies.Array(Keys(15495, 3600), Keys(3300, 3)), client.Run("CLUSTER SLOT-STATS ORDERBY key-count LIMIT 2"));
        Assert.AreEqual(Replies.Ok, client.Run("CLUSTER FLUSHSLOT 15495 ASYNC"));
        Assert.AreEqual(6, node.Server.Keyspace.KeyCount);
        Assert.AreEqual("*2\r\n*2\r\n:1\r\n:1\r\n*2\r\n:3000\r\n:4000\r\n", client.Run("SFLUSH 3500 4000 1 1 3000 3499 SYNC"));
        Assert.AreEqual(Replies.Bulks("c"), client.Run("KEYS *"));
        Assert.AreEqual(Replies.Array(Keys(3299, 0), Keys(3300, 2)), client.Run("CLUSTER SLOT-STATS SLOTSRANGE 3299 3300"));
    }

    [TestMethod]
    public async Task Traffic_IsCountedOnceSwitchedOn_UntilItIsReset()
    {
        await using TestNode node = await GossipNode.ServeAsync(1);
        using RedisConnection client = node.Connect();
        client.Run("SET a 1");
        client.Run("CONFIG SET cluster-slot-stats-enabled yes");
        client.Run("GET a");

        string most = client.Run("CLUSTER SLOT-STATS ORDERBY network-bytes-in DESC LIMIT 1");

        Assert.StartsWith("*1\r\n*2\r\n:15495\r\n*8\r\n", most);
        Assert.EndsWith("network-bytes-in\r\n:20\r\n$17\r\nnetwork-bytes-out\r\n:7\r\n", most);
        client.Run("CONFIG RESETSTAT");
        Assert.EndsWith(":0\r\n", client.Run("CLUSTER SLOT-STATS SLOTSRANGE 15495 15495"));
        client.Run("CONFIG SET cluster-slot-stats-enabled no");
        Assert.AreEqual(Replies.Array(Keys(15495, 1)), client.Run("CLUSTER SLOT-STATS SLOTSRANGE 15495 15495"));
    }

    [TestMethod]
    public async Task Zone_IsToldToClients()
    {
        await using TestNode node = await GossipNode.ServeAsync(
            1, ("MAREKVS_ZONE", "east"), ("MAREKVS_LONG_REPLIES", "true"));
        using RedisConnection client = node.Connect();
        foreach (string command in new[] { "HELLO", "CLUSTER SLOTS", "CLUSTER SHARDS", "CONFIG GET availability-zone" })
        {
            Assert.Contains("zone\r\n$4\r\neast\r\n", client.Run(command));
            Assert.AreEqual("+PONG\r\n", client.Run("PING"), "the reply had as many elements as it said");
        }
    }

    [TestMethod]
    public async Task WhatIsWrongOrRefused_SaysWhy_AndChangesNothing()
    {
        await using TestNode node = await GossipNode.ServeAsync(1);
        using RedisConnection client = node.Connect();
        (string Command, string Answer)[] talk =
        [
            ("SET b 1", Replies.Ok),
            ("SFLUSH 0 4000 5", "-ERR wrong number of arguments for 'sflush'"),
            ("SFLUSH 0 4000 9 8", "-ERR start slot number 9 is greater than end slot number 8"),
            ("SFLUSH 0 4000 7 8", "-ERR Slot 7 specified multiple times"),
            ("SFLUSH 0 16384", "-ERR Invalid or out of range slot"),
            ("CLUSTER FLUSHSLOT 3300 SOON", Replies.SyntaxError),
            ("CLUSTER SLOT-STATS SLOTSRANGE 9 3", "-ERR Start slot number 9 is greater than end slot number 3"),
            ("CLUSTER SLOT-STATS ORDERBY cpu-usec", "-ERR Unrecognized sort metric for ORDERBY."),
            ("CLUSTER SLOT-STATS ORDERBY key-count LIMIT 0", "-ERR Limit has to lie in between 1 and 16384"),
            ("CLUSTER SLOT-STATS ORDERBY key-count ASC DESC", "-ERR Multiple filters of the same type"),
            ("CLUSTERSCAN 5", "-ERR Invalid cursor"),
            ("CLUSTERSCAN 0-{}-0", "-ERR Invalid cursor"),
            ("CLUSTERSCAN 0-{a}-0 SLOT 1", "-ERR Cursor slot mismatch with SLOT argument"),
            ("CLUSTERSCAN 0 SLOT 1 SLOT 1", "-ERR SLOT option can only be specified once"),
            ("CLUSTERSCAN 0 TYPE x", "-ERR unknown type name 'x'"),
            ("CLUSTER MIGRATION STATUS ALL", "*0"),
            ("CLUSTER MIGRATION CANCEL ID x", ":0"),
            ("CLUSTER MIGRATION STATUS x", "-ERR unknown argument"),
            ("CLUSTER MIGRATION IMPORT 0 1", "-ERR nodes find each other"),
            ("CLUSTER MIGRATESLOTS SLOTSRANGE 0 1 NODE x", "-ERR nodes find each other"),
            ("CLUSTER GETSLOTMIGRATIONS", "*0"),
            ("CLUSTER CANCELSLOTMIGRATIONS", "-ERR No migrations ongoing"),
            ("BGSAVE CANCEL", "-ERR Background saving is currently not in progress or scheduled"),
            ("SHUTDOWN SAFE", "-ERR Errors trying to SHUTDOWN."),
            ("ACL SETUSER default db=0", Replies.Ok),
            ("CLUSTER FLUSHSLOT 3300", "-NOPERM"),
            ("GET b", Replies.Bulk("1")),
        ];
        foreach ((string command, string answer) in talk)
        {
            Assert.StartsWith(answer, client.Run(command), command);
        }
    }

    private static string Keys(int slot, int count) =>
        Replies.Array(Replies.Integer(slot), Replies.Array(Replies.Bulk("key-count"), Replies.Integer(count)));
}
