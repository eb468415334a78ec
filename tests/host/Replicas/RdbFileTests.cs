using System.Diagnostics;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using static Marekvs.Host.Tests.Replicas.TestMaster;

namespace Marekvs.Host.Tests.Replicas;

/// <summary>Files of a node, loaded by a real Redis.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RdbFileTests
{
    [TestMethod]
    [DataRow("rocksdb")]
    [DataRow("litedb")]
    [DataRow("memory")]
    public async Task Save_UnderAWritingClient_IsOneMoment(string storage)
    {
        await using TestNode node = await TestNode.StartAsync(
            Families, ("MAREKVS_STORAGE", storage), ("MAREKVS_PLUGINS", PluginRoot.HostPlugins), ("MAREKVS_RDB_FILE", "dump.rdb"));
        using RedisConnection client = node.Connect();
        string[] counters = [.. Enumerable.Range(0, 50).Select(i => $"n{i}")];
        await using (node.KeepWriting(writer => writer.RunAll("EVAL \"for i = 0, 49 do redis.call('INCR', 'n' .. i) end\" 0")))
        {
            await Eventually.HoldsAsync("the writer", () => client.Run("EXISTS n0") == ":1\r\n");
            Assert.AreEqual(Ok, client.Run("SAVE"));
        }

        using RedisServer redis = Load(node.DataDirectory);
        Assert.AreEqual(":50\r\n", redis.Run("DBSIZE"));
        Assert.ContainsSingle(counters.Select(counter => redis.Run($"GET {counter}")).Distinct());
    }

    [TestMethod]
    public async Task RedisCli_SavesCollectionsOfManyPages_OrFunctionsAlone()
    {
        await using TestNode node = await TestNode.StartAsync(Families);
        using RedisConnection client = node.Connect();
        client.RunArguments("FUNCTION", "LOAD", Library);
        client.RunAll(
            "EVAL \"for i = 1, 5000 do redis.call('RPUSH', 'l', i) redis.call('ZADD', 'z', -i, i) redis.call('HSET', 'h', i, i) " +
            "redis.call('SADD', 'e', i) redis.call('XADD', 'x', '*', 'f', i) end\" 0",
            "XGROUP CREATE x g 0", "XREADGROUP GROUP g c COUNT 3000 STREAMS x >", "EXPIRE z 90000", "SET \"\" nameless", "SWAPDB 0 2", "SET k v");
        using var directory = new TemporaryDirectory();

        await FetchAsync(node, "--rdb", directory);
        using RedisServer all = Load(directory.Path);
        Assert.IsNull(FindDifference(client, all.Connection));
        Assert.AreEqual(":7\r\n", all.Run("FCALL hello 0"));

        await FetchAsync(node, "--functions-rdb", directory);
        using RedisServer functions = Load(directory.Path);
        Assert.AreEqual(":7\r\n:0\r\n", functions.Run("FCALL hello 0") + functions.Run("DBSIZE"));
        Assert.AreEqual("0", client.Info("repl_backlog_active"));
    }

    [TestMethod]
    public async Task Saves_ThatFailAndSucceed_SaySo()
    {
        await using TestNode node = await TestNode.StartAsync([.. Families, "tally"], ("MAREKVS_RDB_FILE", "saved/dump.rdb"));
        using RedisConnection client = node.Connect();
        client.RunAll("SET k v", "TALLY.ADD foreign a 1");
        Assert.StartsWith("-ERR the RDB file was not saved", client.Run("SAVE"));
        Assert.AreEqual("err", client.Info("rdb_last_bgsave_status"));

        string folder = Directory.CreateDirectory(Path.Combine(node.DataDirectory, "saved")).FullName;
        client.RunAll("BGSAVE", "SET late v", "BGSAVE SCHEDULE");
        await Eventually.HoldsAsync("both saves", () => client.Info("rdb_bgsave_in_progress") == "0");
        Assert.AreEqual(("ok", "2"), (client.Info("rdb_last_bgsave_status"), client.Info("rdb_saves")));
        using RedisServer redis = Load(folder);
        Assert.AreEqual(":2\r\n:2\r\n", redis.Run("EXISTS k late") + redis.Run("DBSIZE"));
    }

    private static RedisServer Load(string directory) => new(options: ["--dir", directory, "--sanitize-dump-payload", "yes"]);

    private static async Task FetchAsync(TestNode node, string option, TemporaryDirectory directory)
    {
        string[] arguments = ["-p", $"{node.Server.RespEndPoint!.Port}", option, directory.Combine("dump.rdb")];
        using Process cli = Process.Start(
            new ProcessStartInfo(Prerequisites.Program("redis-cli"), arguments) { RedirectStandardError = true })!;
        string said = await cli.StandardError.ReadToEndAsync().WaitAsync(Eventually.Patience);
        await cli.WaitForExitAsync();
        Assert.AreEqual(0, cli.ExitCode, said);
    }
}
