using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Following;

/// <summary>Filters and sketches in Redis's replication protocol. No Redis with these types is packaged, so a second node is the replica.</summary>
[TestClass]
public sealed class SketchExchangeTests
{
    private static readonly string[] Modules = [.. AclNode.Modules, "probabilistic"];

    [TestMethod]
    public async Task Replica_GetsTheSnapshot_ThenWholeValuesOrChunks()
    {
        await using TestNode first = await TestNode.StartAsync(Modules);
        await using TestNode second = await TestNode.StartAsync(Modules);
        using RedisConnection master = first.Connect();
        using RedisConnection replica = second.Connect();
        master.Do(
            "BF.INSERT large CAPACITY 100000 ITEMS a", "BF.ADD small a", "CF.INSERT wide CAPACITY 100000 ITEMS a gone", "CMS.INITBYDIM counts 100 3",
            "TOPK.RESERVE top 2", "TDIGEST.CREATE digest", "EXPIRE large 1000", "EXPIRE small 1000");
        replica.Do($"REPLICAOF 127.0.0.1 {first.Server.RespEndPoint!.Port}");
        await replica.CatchUpAsync(master);

        string items = string.Join(' ', Enumerable.Range(0, 150));
        master.Do($"BF.MADD large {items}", $"BF.MADD small {items}", $"CF.INSERT wide ITEMS {items}", "CF.DEL wide gone", "CF.ADD new a");
        master.Do("CMS.INCRBY counts a 3", "TOPK.ADD top a b a", "TDIGEST.ADD digest 1 2 3");
        await replica.CatchUpAsync(master);
        foreach (string read in (string[])[$"BF.MEXISTS large a b {items}", $"CF.MEXISTS wide a gone {items}", "DUMP small", "DUMP new", "DUMP counts", "DUMP top", "DUMP digest", "PEXPIRETIME large", "PEXPIRETIME small"])
        {
            Assert.AreEqual(master.Run(read), replica.Run(read), read);
        }

        // Chunks do not carry the count, which is sent again after a sixteenth of the capacity.
        Assert.AreEqual(":1\r\n", replica.Run("BF.CARD large"));
        master.Do($"BF.MADD large {string.Join(' ', Enumerable.Range(1000, 6300))}");
        await replica.CatchUpAsync(master);
        Assert.AreEqual(master.Run("DUMP large"), replica.Run("DUMP large"));
        Assert.AreEqual(("0", "1"), (replica.Info("master_left_out"), master.Info("sync_full")));
    }

    [TestMethod]
    public async Task Module_IsListedAsInRedis_WithItsAclCategories()
    {
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        Assert.Contains("bf\r\n$3\r\nver\r\n:81000\r\n", client.Run("MODULE LIST"));
        foreach ((string category, string command) in new[] { ("bloom", "bf.add"), ("cuckoo", "cf.add"), ("cms", "cms.merge"), ("topk", "topk.list"), ("tdigest", "tdigest.cdf") })
        {
            Assert.Contains($"\n{command}\r", client.Run($"ACL CAT {category}"));
        }
    }
}
