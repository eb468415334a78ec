using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Streams;
using Marekvs.Modules.Zsets;
using Marekvs.Storage.Engine.Tests.Replication;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Damage to a compact collection that the store has not noticed affects only that key, and the key can be deleted.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class DamagedBundleTests
{
    private const string Hash = "HSET k f# value#x";

    /// <summary>Most damage gives other valid elements, which commands must cope with too.</summary>
    [TestMethod]
    [DataRow(Hash, "HGETALL k; HSET k f3 new added v; HDEL k f4; HINCRBY k n 1; HEXPIRE k 100 FIELDS 1 f5")]
    [DataRow("HINCRBY k #f #", "HGETALL k; HINCRBY k 3f 1; HDEL k 4f; HSET k a b")]
    [DataRow("ZADD k #.5 m#", "ZRANGE k 0 -1 WITHSCORES; ZADD k 7 m3 8 added; ZPOPMIN k; ZREM k m9; ZINCRBY k 1 m8; ZREMRANGEBYRANK k 1 3")]
    [DataRow("RPUSH k item#x", "LRANGE k 0 -1; RPUSH k a; LPOP k; LSET k 3 b; LINSERT k BEFORE b c; LTRIM k 1 -2")]
    [DataRow("XADD k #-1 f v#", "XRANGE k - +; XADD k * f v; XDEL k 3-1; XTRIM k MAXLEN 5")]
    public async Task RandomDamage_FailsCommandsCleanly_AndNeverACheckpoint(string add, string commands)
    {
        await using KeyspaceRunner runner = OpenStandalone();
        (var random, int refused) = (new Random(1), 0);
        for (int round = 0; round < TestSize.Of(150, whenLong: 5000); round++)
        {
            await FillAsync(runner, add, count: random.Next(4) == 0 ? 8 : 40);
            Damage(runner, bundle => bundle[random.Next(Math.Min(bundle.Length, 16 << random.Next(1, 8)))] ^= (byte)(1 << random.Next(8)));
            foreach (string command in commands.Split("; "))
            {
                refused += Succeeds(() => runner.Run(command)) ? 0 : 1;
                await (random.Next(3) == 0 ? runner.Keyspace.ReloadAsync() : Task.CompletedTask);
            }

            await runner.Keyspace.CheckpointAsync();
            runner.Run("DEL k");
            Assert.AreEqual(":0\r\n", runner.Run("DBSIZE"), $"round {round}");
            runner.Run("FLUSHALL");
        }

        Assert.IsGreaterThan(0, refused);
    }

    [TestMethod]
    [DataRow("HGETALL k")]
    [DataRow("HSET k new v")]
    [DataRow("EXPIRE k 100")]
    [DataRow("RENAME k other")]
    [DataRow("DUMP k")]
    public async Task Command_GetsAnError_ThatNamesTheKey(string command)
    {
        await using Sites sites = await OpenDamagedAsync();

        Assert.Contains("\"k\" is damaged", Assert.ThrowsExactly<StorageException>(() => sites.A.Run(command)).Message);

        Assert.AreEqual((":1\r\n", "+hash\r\n"), (sites.A.Run("EXISTS k"), sites.A.Run("TYPE k")));
    }

    [TestMethod]
    [DataRow("DEL k", "none", false)]
    [DataRow("DEL k", "none", true)]
    [DataRow("SET k v", "string", false)]
    [DataRow("SET k v", "string", true)]
    [DataRow("FLUSHALL", "none", false)]
    [DataRow("FLUSHALL", "none", true)]
    public async Task Delete_RemovesIt_AlsoInAReplay(string delete, string type, bool isOfPeer)
    {
        await using Sites sites = await OpenDamagedAsync();

        (isOfPeer ? sites.B : sites.A).Run(delete);
        sites.PullAll();
        sites.AssertAll($"+{type}\r\n", "TYPE k");

        await sites.A.CrashAsync();
        sites.AssertAll($"+{type}\r\n", "TYPE k");
        await sites.A.ReopenAsync();
        sites.AssertAll($"+{type}\r\n", "TYPE k");
    }

    [TestMethod]
    public async Task Scrub_AfterTheDelete_CorrectsTheDigest()
    {
        await using Sites sites = await OpenDamagedAsync(new RunnerSettings(ScrubRecordsPerSecond: 10_000));
        sites.A.Run("DEL k");
        sites.PullAll();

        for (int i = 0; i < 100 && sites.A.Keyspace.Statistics.ScrubRounds == 0; i++)
        {
            sites.A.Advance(100);
            await sites.A.Keyspace.TickAsync();
        }

        Assert.AreEqual(1, sites.A.Keyspace.Statistics.DigestMismatches);
        sites.AssertSame();
    }

    [TestMethod]
    public async Task Expiry_RemovesIt()
    {
        await using KeyspaceRunner runner = OpenStandalone();
        await FillAsync(runner, $"{Hash}; PEXPIRE k 100");
        Damage(runner, Garble);

        runner.Advance(5000);
        await runner.Keyspace.TickAsync();

        Assert.AreEqual(":0\r\n", runner.Run("DBSIZE"));
    }

    [TestMethod]
    public async Task PeersDeadline_IsStored_WithTheDamagedBytes()
    {
        await using Sites sites = await OpenDamagedAsync();
        sites.B.Run("EXPIRE k 100");
        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.A, sites.B));

        await sites.A.ReopenAsync();

        Assert.AreEqual(":100\r\n", sites.A.Run("TTL k"));
        Assert.ThrowsExactly<StorageException>(() => sites.A.Run("HGETALL k"));
    }

    [TestMethod]
    [DataRow(0, "EXISTS k")]
    [DataRow(5000, "EXISTS k")]
    [DataRow(0, "HSET k new v")]
    [DataRow(5000, "HSET k new v")]
    [DataRow(0, "SET k v")]
    public async Task PeersDeadline_ThatPasses_StopsNeitherCheckpointsNorAStart(int delay, string then)
    {
        await using Sites sites = await OpenDamagedAsync();
        sites.B.Run("PEXPIRE k 100");
        sites.A.Advance(delay);
        Succeeds(() => Sites.Pull(sites.A, sites.B));
        Array.ForEach(sites.All, static site => site.Advance(5000));
        sites.B.Run(then);
        Succeeds(() => Sites.Pull(sites.A, sites.B));

        await sites.A.CrashAsync();
        await sites.A.Keyspace.CheckpointAsync();

        sites.A.Run("DEL k");
        Assert.AreEqual(ApplyOutcome.Applied, Sites.Pull(sites.A, sites.B));
        await sites.A.ReopenAsync();
    }

    [TestMethod]
    public async Task JournaledWrite_ToAKeyThatIsDamagedLater_DoesNotStopTheStart()
    {
        await using KeyspaceRunner runner = OpenStandalone();
        await FillAsync(runner, Hash);
        runner.Run("HSET k new v");
        Damage(runner, Garble);

        await runner.CrashAsync();

        Assert.AreEqual(":1\r\n", runner.Run("DEL k"));
    }

    [TestMethod]
    public async Task Repair_DoesNotTakeItsElementsForDeleted()
    {
        await using Sites sites = await OpenDamagedAsync();
        sites.B.Run("HSET k new v");

        Succeeds(() => Sites.Pull(sites.A, sites.B));
        Succeeds(() => Sites.Exchange(sites.A, sites.B));
        Succeeds(() => Sites.Exchange(sites.B, sites.A));

        Assert.AreEqual(":41\r\n", sites.B.Run("HLEN k"));
        await sites.A.CrashAsync();
    }

    private static KeyspaceRunner OpenStandalone() =>
        new(new SortedStore(), new KeysModule(), new FlushModule(), new HashesModule(), new ListsModule(), new StreamsModule(), new ZsetsModule());

    private static async Task<Sites> OpenDamagedAsync(RunnerSettings? settings = null)
    {
        var sites = new Sites(2, settings);
        await FillAsync(sites.A, Hash);
        sites.PullAll();
        Damage(sites.A, Garble);
        return sites;
    }

    private static async Task FillAsync(KeyspaceRunner runner, string add, int count = 40)
    {
        foreach (string command in Enumerable.Range(1, count).SelectMany(number => add.Replace("#", $"{number}", StringComparison.Ordinal).Split("; ")))
        {
            runner.Run(command);
        }

        await runner.Keyspace.ReloadAsync();
    }

    /// <summary>Makes a value in the middle end before it begins. The headers stay intact.</summary>
    private static void Garble(Span<byte> bundle) => bundle.Slice(bundle.IndexOf("value"u8) + 20, 2).Clear();

    private static void Damage(KeyspaceRunner runner, Action<Span<byte>> change)
    {
        byte[] key = StorageKeys.Head(space: 0, runner.Keyspace.Data.HashOf("k"u8), "k"u8);
        byte[] row = [.. runner.Store.Get(key)!];
        Assert.IsFalse(HeadRow.Read(row).Bundle.IsEmpty);
        change(row.AsSpan(^HeadRow.Read(row).Bundle.Length));
        var batch = new WriteBatch();
        batch.Put(key, row);
        runner.Store.Commit(batch);
    }

    private static bool Succeeds(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (StorageException)
        {
            return false;
        }
    }
}
