using System.Text;
using Marekvs.Abstractions.Rdb;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>One node tells a Redis of all that any node writes, in whichever way and order that arrives.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class RedisReplicaTests
{
    private const int Rounds = 5;

    [TestMethod]
    [DataRow(Delivery.Stream, 8)]
    [DataRow(Delivery.Stream, 3, 1)]
    [DataRow(Delivery.Exchange, 1)]
    [DataRow(Delivery.Unreliable, 2)]
    public async Task SnapshotAndBacklog_OfOneNode_MakeARedisHoldWhatThatNodeShows(
        Delivery delivery, int seed, int rangeTombstoneElements = int.MaxValue)
    {
        using var cluster = new ScenarioCluster(delivery, options => options with { RangeTombstoneElements = rangeTombstoneElements }, seed);
        var random = new Random(seed);
        var writes = new RandomWrites(random);
        foreach (SimulatedNode node in cluster.Nodes)
        {
            // The Redis is told as a client tells it, so that refusals show. By its own clock nothing may expire.
            node.Time.Advance(TimeSpan.FromDays(100 * 365));
        }

        Write(cluster, writes, random);
        var backlog = new ReplicationBacklog(0, "placeholder"u8.ToArray(), static () => (0, long.MaxValue));
        using ReplicationBacklog.Cursor cursor = backlog.Open(from: null)!;
        using var directory = new TemporaryDirectory();
        Save(cluster.A, backlog, directory.Combine("dump.rdb"));
        using var redis = new RedisServer(options: ["--dir", directory.Path, "--enable-debug-command", "yes"]);
        for (int round = 0; round < Rounds; round++)
        {
            Write(cluster, writes, random);
            cluster.A.Keyspace.Data.RangeSweeps.FinishAll();
            Assert.IsNull(backlog.Ending, backlog.Ending);
            byte[] commands = new byte[backlog.Offset - cursor.Offset];
            await cursor.ReadAsync(commands, CancellationToken.None);
            string? fault = Apply(commands, redis) ?? FindDifference(cluster.A, redis) ?? FindOtherOrder(cluster.A, redis);
            Assert.IsNull(fault, $"round {round}: {fault}");
        }

        Assert.AreEqual("+OK\r\n", redis.Run("DEBUG RELOAD"), "what the commands have built is sound");
    }

    [TestMethod]
    public void Snapshot_OfWhatOnlyConcurrentWritesLeave_IsLoaded()
    {
        using var cluster = new ScenarioCluster(Delivery.Stream);
        cluster.Run(cluster.A, "ARINSERT a x y", "EXPIRE a 900", "XGROUP CREATE s g 0 MKSTREAM");
        cluster.Agree();
        cluster.Part();
        cluster.Run(cluster.A, "ARDEL a 0", "XADD s 1-1 f a", "XREADGROUP GROUP g one STREAMS s >");
        cluster.Run(cluster.B, "ARDEL a 1", "XADD s 1-1 f b", "XREADGROUP GROUP g other STREAMS s >");
        cluster.Meet();
        cluster.Agree();
        using var directory = new TemporaryDirectory();

        Save(cluster.A, new ReplicationBacklog(0, default, static () => default), directory.Combine("dump.rdb"));

        using var redis = new RedisServer(options: ["--dir", directory.Path, "--sanitize-dump-payload", "yes"]);
        Assert.AreEqual(":1\r\n:1\r\n", redis.Run("DBSIZE") + redis.Run("XACK s g 1-1"));
    }

    /// <summary>Clients write everywhere; a link or a node is cut for the first half.</summary>
    private static void Write(ScenarioCluster cluster, RandomWrites writes, Random random)
    {
        cluster.Cut(cluster.A, cluster.B);
        cluster.Cut(cluster.Nodes[random.Next(2)], cluster.Nodes[random.Next(1, 3)]);
        for (int step = 0; step < 400; step++)
        {
            writes.Run(cluster.Nodes[random.Next(3)].Run);
            cluster.Wait(random.Next(2) * 10);
            if (step == 150)
            {
                cluster.Meet();
            }
        }
    }

    private static void Save(SimulatedNode node, ReplicationBacklog backlog, string path)
    {
        using KeyspaceSnapshot snapshot = node.Keyspace.Export.TakeSnapshot(() => backlog, CancellationToken.None)!;
        using FileStream target = File.Create(path);
        var file = new RdbFileWriter(target, isForValkey: false);
        snapshot.WriteTo(file, () => File.Create(path + ".scratch"), CancellationToken.None);
        file.End();
    }

    /// <returns>What the Redis has refused, or null.</returns>
    private static string? Apply(byte[] commands, RedisServer redis)
    {
        const string End = "$3\r\nend\r\n";
        redis.Connection.SendEncoded([.. commands, .. Encoding.ASCII.GetBytes("*2\r\n$4\r\nECHO\r\n" + End)]);
        for (string reply; (reply = redis.Connection.ReadReply()) != End;)
        {
            if (reply[0] == '-' || reply.Contains("\n-", StringComparison.Ordinal))
            {
                return reply;
            }
        }

        return null;
    }

    private static string? FindOtherOrder(SimulatedNode node, RedisServer redis) => ReplyText.Read(node.Run("KEYS", "*")).Texts
        .Where(key => node.Run("TYPE", key) == "+hash\r\n" && redis.Run($"OBJECT ENCODING {key}") == Resp.Bulk("listpack"))
        .Where(key => node.Run("HKEYS", key) != redis.Run($"HKEYS {key}"))
        .Select(key => $"the fields of {key} are in another order")
        .FirstOrDefault();

    private static string? FindDifference(SimulatedNode node, RedisServer redis) => new DataListing(node.Run).FindDifference(
        new DataListing(redis.Connection.RunArguments) { Now = node.Time.GetUtcNow().ToUnixTimeMilliseconds() });
}
