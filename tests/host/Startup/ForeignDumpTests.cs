using Marekvs.Host.Startup;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Cluster;
using Marekvs.Host.Tests.Following;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Startup;

/// <summary>An RDB file that the node did not write is loaded or reported, and never overwritten.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ForeignDumpTests : IDisposable
{
    private static readonly byte[] First = HandMadeRdb.With("k", "1");
    private static readonly byte[] Second = HandMadeRdb.With("k", "2");

    private readonly TemporaryDirectory _directory = new();

    private string Dump => _directory.Combine("dump.rdb");

    public void Dispose() => _directory.Dispose();

    [TestMethod]
    [DataRow("")]
    [DataRow("dump.rdb")]
    public async Task FirstStart_ConfiguredByVariablesOnly_LoadsTheDump(string rdbFile)
    {
        File.WriteAllBytes(Dump, First);
        await using TestNode node = await StartAsync(rdbFile);
        using RedisConnection client = node.Connect();
        Assert.AreEqual(":2\r\n", client.Run("INCR k"));
    }

    [TestMethod]
    public async Task Save_KeepsEveryForeignFile_AndReplacesItsOwn()
    {
        File.WriteAllBytes(Dump, First);
        await using (TestNode node = await StartAsync("dump.rdb"))
        {
            using RedisConnection client = node.Connect();
            client.Do("SAVE", "SET k 5", "SAVE");
            File.WriteAllBytes(Dump, Second);
            client.Do("SAVE");
        }

        await using TestNode restarted = await StartAsync("dump.rdb");
        using RedisConnection again = restarted.Connect();
        again.Do("SAVE");
        Assert.HasCount(3, Directory.GetFiles(_directory.Path, "dump.rdb*"));
        CollectionAssert.AreEqual(First, File.ReadAllBytes($"{Dump}.original"));
        CollectionAssert.AreEqual(Second, File.ReadAllBytes($"{Dump}.original.2"));
    }

    [TestMethod]
    public async Task FilesThatAreNotLoaded_AreReported()
    {
        using var redis = new TemporaryDirectory();
        File.WriteAllBytes(Dump, First);
        File.WriteAllText(redis.Combine("redis.conf"), $"dir \"{redis.Path}\"\ndbfilename dump.rdb");
        await using TestNode node = TestNode.DrawAsRedis(redis.Combine("redis.conf"), [], ("MAREKVS_DATA_DIR", _directory.Path));
        await node.StartAsync();
        using RedisConnection client = node.Connect();
        var files = new RedisDataFiles(node.Server.Settings);
        Assert.AreEqual("MAREKVS_DATA_DIR", Assert.ContainsSingle(node.Server.Settings.OverriddenDirectives).Variable);
        Assert.IsEmpty(files.FindUnloaded());
        client.Do("SAVE");
        Assert.IsEmpty(files.FindUnloaded());

        string[] foreign =
            [Dump, _directory.Combine("other.rdb"), _directory.Combine("appendonly.aof"), redis.Combine("dump.rdb"), redis.Combine("appendonlydir")];
        Array.ForEach(foreign, path => File.WriteAllBytes(path, Second));
        CollectionAssert.AreEquivalent(foreign, files.FindUnloaded().ToArray());
    }

    [TestMethod]
    public async Task ClusterMember_WithANewDisk_StartsAndReportsADumpOnAnotherVolume()
    {
        File.WriteAllBytes(Dump, First);
        await using TestNode node = await GossipNode.ServeAsync(1, ("MAREKVS_RDB_FILE", Dump));
        Assert.Contains(Dump, new RedisDataFiles(node.Server.Settings).FindUnloaded());
    }

    private Task<TestNode> StartAsync(string rdbFile) => AclNode.StartAsync(("MAREKVS_DATA_DIR", _directory.Path), ("MAREKVS_RDB_FILE", rdbFile));
}
