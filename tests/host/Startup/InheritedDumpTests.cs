using Marekvs.Abstractions.Services;
using Marekvs.Host.Startup;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Startup;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class InheritedDumpTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public InheritedDumpTests()
    {
        using var redis = new RedisServer();
        Array.ForEach(["SET count 1", "SELECT 2", "RPUSH list a b", "SAVE"], line => redis.Run(line));
        File.Copy(Path.Combine(redis.Run("CONFIG GET dir").Split("\r\n")[4], "dump.rdb"), Dump);
    }

    private string Dump => _directory.Combine("saved.rdb");

    public void Dispose() => _directory.Dispose();

    [TestMethod]
    public async Task Dump_IsLoadedOnce_OrAgainWhereThatBrokeOff()
    {
        await AssertCountsAsync(to: 2);
        await AssertCountsAsync(to: 3);

        File.WriteAllBytes(_directory.Combine(DataLayout.Inheriting), []);
        await AssertCountsAsync(to: 2);
    }

    [TestMethod]
    public async Task WhatCannotBeTakenOver_StopsTheStart_UntilItIsMended()
    {
        Directory.CreateDirectory(_directory.Combine("appendonlydir"));
        await AssertRefusedAsync("SHUTDOWN SAVE", "--appendonly", "yes");
        await AssertRefusedAsync("needs 3 databases", "--databases", "2");
        await AssertRefusedAsync("marekvs import", "--cluster.provider", "gossip");
        byte[] whole = File.ReadAllBytes(Dump);
        File.WriteAllBytes(Dump, whole[..^12]);
        await AssertRefusedAsync("saved.rdb cannot be loaded");

        File.WriteAllBytes(Dump, whole);
        await AssertCountsAsync(to: 2);
    }

    private TestNode Draw(params string[] args) =>
        TestNode.DrawAsRedis(file: null, ["--dir", _directory.Path, "--dbfilename", "saved.rdb", .. args]);

    private async Task AssertRefusedAsync(string reason, params string[] args)
    {
        await using TestNode node = Draw(args);
        Assert.Contains(reason, (await Assert.ThrowsExactlyAsync<StartException>(node.StartAsync)).Message);
    }

    private async Task AssertCountsAsync(int to)
    {
        await using TestNode node = Draw();
        await node.StartAsync();
        using RedisConnection client = node.Connect();
        Assert.AreEqual(Replies.Integer(to), client.Run("INCR count"));
        client.Run("SELECT 2");
        Assert.AreEqual(Replies.Bulks("a", "b"), client.Run("LRANGE list 0 -1"));
    }
}
