using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Strings;
using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A crash within a checkpoint leaves a store that already lacks an expired key, and a journal with that key's last writes.</summary>
[TestClass]
public sealed class ReplayAfterExpiryTests : IAsyncDisposable
{
    private readonly KeyspaceRunner _runner = new(new KeysModule(), new StringsModule(), new HashesModule(), new ListsModule(), new FlushModule());

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow("RPUSH k a", "PEXPIRE k 100", "RPUSH k b")]
    [DataRow("HSET k f v", "PEXPIRE k 100", "HINCRBY k n 1")]
    [DataRow("HINCRBY k n 1", "HPEXPIRE k 100 FIELDS 1 n", "HINCRBY k n 1")]
    [DataRow("INCR k", "PEXPIRE k 100", "INCR k")]
    public async Task LastWrite_OfAnExpiredKey_DoesNotRecreateIt(string create, string expire, string write)
    {
        await CheckpointAsync(create, expire);
        _runner.Run(write);
        await ExpireAsync();

        await CrashWithinCheckpointAsync();

        Assert.AreEqual(":0\r\n", _runner.Run("EXISTS k"));
    }

    [TestMethod]
    public async Task LastWrite_OfAnExpiredKey_DoesNotChangeItsSuccessor()
    {
        await CheckpointAsync("HSET k f v", "HPEXPIRE k 100 FIELDS 1 f");
        _runner.Run("EXPIRE k 1000");
        await ExpireAsync();
        _runner.Run("HSET k new v");

        await CrashWithinCheckpointAsync();

        Assert.AreEqual(":-1\r\n", _runner.Run("TTL k"));
    }

    [TestMethod]
    public async Task StoredWrites_AfterAReplayedFlush_AreReplayed()
    {
        await CheckpointAsync("SET k old");
        _runner.Run("FLUSHALL");
        _runner.Run("RPUSH k new");

        await CrashWithinCheckpointAsync();

        Assert.AreEqual(":1\r\n", _runner.Run("LLEN k"));
    }

    /// <summary>Expiry has raised the stored timestamp of the key's slice above all that the journal has.</summary>
    [TestMethod]
    public async Task Write_AfterARestartWithTheClockSetBack_IsReplayed()
    {
        await CheckpointAsync("SET k old PX 100");
        await ExpireAsync();
        _runner.Time.Jump(TimeSpan.FromSeconds(-1));
        await CrashWithinCheckpointAsync();
        _runner.Run("SET k new");

        await _runner.CrashAsync();

        Assert.AreEqual(Resp.Bulk("new"), _runner.Run("GET k"));
    }

    [TestMethod]
    [DataRow("RPUSH k v", 0)]
    [DataRow("INCR k", 0)]
    [DataRow("INCR k", 1)]
    public async Task LastWrite_OfAnExpiredKeyInACluster_IsUndoneByRepair(string write, int crashed)
    {
        await using var sites = new Sites(2);
        sites.A.Run(write);
        sites.A.Run("PEXPIRE k 100");
        sites.PullAll();
        await sites.All[crashed].Keyspace.CheckpointAsync();
        sites.A.Run(write);
        sites.PullAll();
        foreach (KeyspaceRunner site in sites.All)
        {
            site.Cluster.StableThrough = static (_, now) => now;
            site.Advance(200);
            await site.Keyspace.TickAsync();
            await site.Keyspace.CheckpointAsync();
        }

        await sites.All[crashed].CrashAsync(withinCheckpoint: true);
        sites.ExchangeAll();

        sites.AssertAll(":0\r\n", "EXISTS k");
    }

    private Task CheckpointAsync(params string[] writes)
    {
        Array.ForEach(writes, write => _runner.Run(write));
        return _runner.Keyspace.CheckpointAsync();
    }

    private async Task ExpireAsync()
    {
        _runner.Advance(200);
        await _runner.Keyspace.TickAsync();
        Assert.AreEqual(0, _runner.Keyspace.KeyCount);
    }

    private async Task CrashWithinCheckpointAsync()
    {
        await _runner.Keyspace.CheckpointAsync();
        await _runner.CrashAsync(withinCheckpoint: true);
    }
}
