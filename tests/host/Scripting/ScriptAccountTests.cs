using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Scripting;

/// <summary>What the node tells of the commands that scripts run, and whom it lets run them.</summary>
[TestClass]
public sealed class ScriptAccountTests
{
    [TestMethod]
    public async Task Monitor_ScriptAndCommands_AreShownInOrder()
    {
        await using TestNode node = await ScriptNode.StartAsync();
        using RedisConnection monitor = node.Connect();
        using RedisConnection client = node.Connect();
        monitor.Run("MONITOR");
        client.Run("EVAL \"redis.call('set', KEYS[1], ARGV[1]) return redis.call('get', KEYS[1])\" 1 k v");

        Assert.Contains("\"EVAL\"", monitor.ReadReply());
        Assert.EndsWith(" [0 lua] \"set\" \"k\" \"v\"\r\n", monitor.ReadReply());
        Assert.EndsWith(" [0 lua] \"get\" \"k\"\r\n", monitor.ReadReply());
    }

    [TestMethod]
    public async Task Figures_OfCommandsInScripts_AreThoseOfCommands()
    {
        await using TestNode node = await ScriptNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Run("CONFIG RESETSTAT");
        client.Run("EVAL \"for i = 1, 3 do redis.call('incr', 'n') end redis.pcall('nosuch') redis.pcall('get')\" 0");
        client.Run("EVAL \"redis.call('set', 'text', 'x') return redis.call('incr', 'text')\" 0");

        string figures = client.Run("INFO commandstats");
        Assert.Contains("cmdstat_incr:calls=4,", figures);
        Assert.Contains("cmdstat_get:calls=0,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0", figures);
        Assert.MatchesRegex("cmdstat_eval:calls=2,.*,rejected_calls=0,failed_calls=1", figures);
        Assert.Contains("errorstat_ERR:count=3", client.Run("INFO errorstats"));
        Assert.Contains("number_of_cached_scripts:2", client.Run("INFO memory"));
    }

    [TestMethod]
    public async Task SlowLogAndKeys_OfAScript_AreTold()
    {
        await using TestNode node = await ScriptNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Run("CONFIG SET slowlog-log-slower-than 0");
        client.Run("EVAL \"return redis.call('incr', KEYS[1])\" 1 n");

        Assert.MatchesRegex("(?s)\r\nEVAL\r\n.*\r\nincr\r\n", client.Run("SLOWLOG GET 2"));
        Assert.AreEqual("*2\r\n$1\r\na\r\n$1\r\nb\r\n", client.Run("COMMAND GETKEYS EVAL text 2 a b c"));
        Assert.AreEqual("*1\r\n$1\r\na\r\n", client.Run("COMMAND GETKEYS FCALL name 1 a b"));
    }

    [TestMethod]
    public async Task Rules_OfTheClient_HoldInScripts()
    {
        await using TestNode node = await ScriptNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Run("ACL SETUSER bob on >x +@scripting +set ~mine:*");
        client.Run("AUTH bob x");

        Assert.AreEqual("+OK\r\n", client.Run("EVAL \"return redis.call('set', 'mine:a', 1)\" 0"));
        Assert.StartsWith(
            "-ERR ACL failure in script: No permissions to access a key script: ",
            client.Run("EVAL \"return redis.call('set', 'yours', 1)\" 0"));
        Assert.StartsWith(
            "-ERR ACL failure in script: User bob has no permissions to run the 'get' command script: ",
            client.Run("EVAL \"return redis.call('get', 'mine:a')\" 0"));
        Assert.AreEqual(
            "*3\r\n:1\r\n$-1\r\n$-1\r\n",
            client.Run("EVAL \"return {redis.acl_check_cmd('set', 'mine:b', 1), redis.acl_check_cmd('set', 'b', 1), " +
                "redis.acl_check_cmd('get', 'mine:b')}\" 0"));
        client.Run("AUTH default x");
        Assert.Contains("$3\r\nlua\r\n", client.Run("ACL LOG"));
    }

    [TestMethod]
    public async Task Scripts_InTransactions_AreOneStepWithTheRest()
    {
        await using TestNode node = await ScriptNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Run("MULTI");
        client.Run("SET k 1");
        client.Run("EVAL \"return redis.call('incrby', 'k', ARGV[1])\" 0 5");
        client.Run("EVALSHA 0000000000000000000000000000000000000000 0");
        Assert.AreEqual(
            "*3\r\n+OK\r\n:6\r\n-NOSCRIPT No matching script. Please use EVAL.\r\n", client.Run("EXEC"));
    }

    [TestMethod]
    public async Task Published_ByAScript_ArrivesOnce()
    {
        await using TestNode node = await ScriptNode.StartAsync(("MAREKVS_SHARDS", "8"));
        using RedisConnection listener = node.Connect();
        using RedisConnection client = node.Connect();
        listener.Run("SUBSCRIBE c");
        string script = "EVAL \"redis.call('publish', 'c', ARGV[1]) " +
            "for i = 1, 20 do redis.call('incr', 'n' .. i) end return 1\" 0 ";
        client.Run(script + "one");
        client.Run(script + "two");
        Assert.EndsWith("$3\r\none\r\n", listener.ReadReply());
        Assert.EndsWith("$3\r\ntwo\r\n", listener.ReadReply());
    }
}
