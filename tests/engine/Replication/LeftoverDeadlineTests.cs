namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>An EXPIRE survives a concurrent delete, for the sake of concurrent writes. It must not apply to a key that is created later.</summary>
[TestClass]
public sealed class LeftoverDeadlineTests
{
    [TestMethod]
    [DataRow("RPUSH k old", "RPUSH k a b", "LLEN k", ":2\r\n")]
    [DataRow("HSET k old v", "HINCRBY k n 2", "HLEN k", ":1\r\n")]
    [DataRow("HSET k old v", "RENAME other k", "LLEN k", ":3\r\n")]
    [DataRow("HSET k old v", "INCRBY k 2", "STRLEN k", ":1\r\n")]
    [DataRow("SET k 5", "INCRBY k 2", "STRLEN k", ":1\r\n")]
    [DataRow("SET k old", "APPEND k new", "STRLEN k", ":3\r\n")]
    [DataRow("SET k old", "SET k new KEEPTTL", "STRLEN k", ":3\r\n")]
    [DataRow("SET k old", "RPUSH k a b", "LLEN k", ":2\r\n")]
    public async Task NewKey_AfterAConcurrentExpireAndDelete_HasNoTtl(string old, string create, string read, string expected)
    {
        foreach (int elapsed in (int[])[10, 2000])
        {
            await using var sites = new Sites(2);
            sites.A.Run(old);
            sites.A.Run("RPUSH other x y z");
            sites.PullAll();
            sites.A.Run("DEL k");
            sites.B.Run("PEXPIRE k 1000");
            sites.PullAll();
            Array.ForEach(sites.All, site => site.Advance(elapsed));
            sites.AssertAll(":0\r\n", "EXISTS k");

            sites.A.Run(create);
            sites.PullAll();

            sites.AssertAll(":-1\r\n", "TTL k");
            sites.AssertAll(expected, read);
            sites.AssertSame();
        }
    }

    [TestMethod]
    [DataRow("HSETEX h KEEPTTL FIELDS 1 f v")]
    [DataRow("HINCRBY h f 1")]
    [DataRow("HSET h f v")]
    public async Task NewField_AfterAConcurrentExpireAndDelete_HasNoTtl(string create)
    {
        await using var sites = new Sites(2);
        sites.A.Run("HSET h f old other v");
        sites.PullAll();
        sites.A.Run("HDEL h f");
        sites.B.Run("HEXPIRE h 100 FIELDS 1 f");
        sites.PullAll();

        sites.A.Run(create);
        sites.PullAll();

        sites.AssertAll("*1\r\n:-1\r\n", "HTTL h FIELDS 1 f");
    }

    [TestMethod]
    [DataRow("RPUSH k old", "RPUSH k a b")]
    [DataRow("SET k 5", "INCR k")]
    public async Task NewKey_AfterAConcurrentExpireAndDelete_HasNoTtlOnANodeThatLacksTheExpire(string old, string create)
    {
        await using var sites = new Sites(3);
        sites.A.Run(old);
        sites.PullAll();
        sites.A.Run("DEL k");
        sites.B.Run("PEXPIRE k 1000");
        Sites.Pull(sites.A, sites.B);
        sites.A.Run(create);

        Sites.Pull(sites.C, sites.A);
        sites.PullAll();

        sites.AssertAll(":-1\r\n", "TTL k");
        sites.AssertSame();
    }
}
