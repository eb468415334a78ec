using Marekvs.Abstractions;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Following;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Commands;

[TestClass]
public sealed class KeyNameLimitTests
{
    private const string Refusal = "-ERR a key name may have at most 65536 bytes";

    private static readonly string Longest = new('k', Limits.KeyNameBytesMax);
    private static readonly string TooLong = Longest + "k";

    [TestMethod]
    public async Task Client_CannotCreateALongerName_InAnyWay()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Do($"SET {Longest} {TooLong}", "RPUSH list 1", "SADD set a", "GEOADD geo 1 1 a");
        string[] lines =
        [
            "SET # v", "MSET a 1 # 2", "INCR #", "HSET # f v", "XADD # * f v", "XGROUP CREATE # g 0 MKSTREAM", "BITFIELD # SET u8 0 1", "RENAME list #", "COPY list #",
            "LMOVE list # LEFT LEFT", "SUNIONSTORE # set", "ZUNIONSTORE # 1 set", "SORT list STORE #", "GEORADIUS geo 1 1 1 km STORE #", "RESTORE # 0 payload",
            "EVAL \"return redis.call('SET', KEYS[1], 1)\" 1 #", "EVAL \"return redis.call('SET', ('k'):rep(70000), 1)\" 0",
        ];

        foreach (string line in lines)
        {
            Assert.StartsWith(Refusal, client.Run(line.Replace("#", TooLong, StringComparison.Ordinal)), line);
        }

        client.Do("MULTI", "SET a 1");
        Assert.StartsWith(Refusal, client.Run($"SET {TooLong} v"));
        Assert.StartsWith("-EXECABORT", client.Run("EXEC"));
        Assert.AreEqual(":4\r\n", client.Run("DBSIZE"));
    }

    [TestMethod]
    public async Task LongerNames_OfARedisMaster_AreStored_AndCanBeReadRenamedAndDeleted()
    {
        using var master = new ScriptedMaster();
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Do($"REPLICAOF {master.Address}");
        await master.SynchronizeAsync(HandMadeRdb.With($"{TooLong}1", "1"));
        await master.RunAsync($"INCR {TooLong}1", $"RPUSH {TooLong}2 a b", $"EVAL redis.call('SET',KEYS[1],3) 1 {TooLong}3");
        client.Do("REPLICAOF NO ONE");

        Assert.AreEqual("$1\r\n2\r\n", client.Run($"GET {TooLong}1"));
        Assert.StartsWith(Refusal, client.Run($"INCR {TooLong}1"));
        Assert.AreEqual("$1\r\na\r\n", client.Run($"LPOP {TooLong}2"));
        Assert.AreEqual(":2\r\n", client.Run($"DEL {TooLong}1 {TooLong}2"));
        client.Do($"RENAME {TooLong}3 short");
        Assert.AreEqual("$1\r\n3\r\n", client.Run("GET short"));
    }
}
