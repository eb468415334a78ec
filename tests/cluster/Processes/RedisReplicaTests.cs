using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>A Redis gets all data of a sharded cluster from any node, or none.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class RedisReplicaTests
{
    private const int Keys = 50;

    private static Dictionary<string, string> OneReplica =>
        new(ProcessCluster.Partial) { ["MAREKVS_REPLICAS"] = "1", ["MAREKVS_CLUSTER_GOSSIP_INTERVAL_MS"] = "200" };

    [TestMethod]
    [Timeout(300_000)]
    public async Task Replicas_ThatJoinUnderLoad_GetEveryWriteOnce()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true, settings: OneReplica);
        await cluster.WaitForOwnersAsync();
        NodeProcess master = cluster.Nodes[0];
        using RedisConnection client = Connect(master.Resp);
        using var first = new RedisServer();
        using var second = new RedisServer();
        Fill(client, "before");
        var random = new RandomWrites(new Random(1), "SELECT #", "MOVE @ #", "EVAL redis.call('INCR',KEYS[1]);redis.call('SPOP',KEYS[2]) 2 n# e#");

        // Unlike SET, a push shows when it is lost or applied twice. The long value spans several messages.
        int pushes = 0;
        using var stop = new CancellationTokenSource();
        Task[] writers =
        [
            KeepWriting(cluster.Nodes[1], writer => random.Run(writer.RunArguments), stop.Token),
            KeepWriting(cluster.Nodes[2], writer => writer.Run($"RPUSH log{Interlocked.Increment(ref pushes) % 20} {pushes}"), stop.Token),
        ];
        foreach (RedisServer redis in new[] { first, second })
        {
            await FollowAsync(redis, master);
            client.Run($"MSET long0 {new string('x', 700_000)} long1 {pushes} long2 y");
            int goal = Volatile.Read(ref pushes) + 200;
            await Eventually.HoldsAsync("more writes", () => Volatile.Read(ref pushes) > goal);
        }

        await stop.CancelAsync();
        await Task.WhenAll(writers);
        await AssertSameAsync(client, first);
        await AssertSameAsync(client, second);
        Assert.AreEqual(2, ProcessCluster.Figure(master, "sync_full"));

        // The runbook's cut-over: two other nodes and two replicas.
        for (int i = 0; i < 10; i++)
        {
            client.Run($"SET last{i} v");
            using RedisConnection waiting = Connect(master.Resp);
            Assert.AreEqual(":4\r\n", waiting.Run("WAIT 4 0"));
            Assert.AreEqual(":1\r\n", first.Run($"EXISTS last{i}"));
        }

        Assert.AreEqual(":2\r\n", client.Run("CLIENT KILL TYPE replica"));
        Fill(client, "after");
        await AssertSameAsync(client, first);
        Assert.AreEqual(2, ProcessCluster.Figure(master, "sync_full"));

        foreach (string command in new[] { "SWAPDB 0 1", "FLUSHDB" })
        {
            Assert.AreEqual("+OK\r\n", client.Run(command));
            Fill(client, command[..4]);
            await AssertSameAsync(client, first);
        }
    }

    [TestMethod]
    [Timeout(300_000)]
    public async Task Exports_StayComplete_WhenPartitionsMove()
    {
        using var files = new TemporaryDirectory();
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            1, isPatient: true, settings: new(OneReplica) { ["MAREKVS_RDB_FILE"] = files.Combine("saved.rdb") });
        NodeProcess master = cluster.Nodes[0];
        using RedisConnection client = Connect(master.Resp);
        using var redis = new RedisServer();
        Fill(client, "before");
        await FollowAsync(redis, master);

        await cluster.AddAsync();
        await cluster.WaitForMembersAsync(2);
        await cluster.WaitForOwnersAsync();
        Fill(client, "after");
        await AssertSameAsync(client, redis);
        Assert.AreEqual("+OK\r\n", client.Run("SAVE"));
        Assert.AreEqual(0, Download(master, files.Combine("downloaded.rdb")));
        foreach (string file in new[] { "saved.rdb", "downloaded.rdb" })
        {
            // Redis refuses a file that has a key twice.
            using var loaded = new RedisServer(options: ["--dir", files.Path, "--dbfilename", file]);
            Assert.IsNull(FindDifference(client, loaded));
        }
    }

    [TestMethod]
    [Timeout(300_000)]
    public async Task Exports_Fail_WhileAPartitionIsUnavailable()
    {
        using var files = new TemporaryDirectory();
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            2, settings: new(OneReplica) { ["MAREKVS_PORT_STANDALONE"] = "auto", ["MAREKVS_CLUSTER_DOWN_MS"] = "3000" });
        await cluster.WaitForOwnersAsync();
        (NodeProcess master, NodeProcess other) = (cluster.Nodes[0], cluster.Nodes[1]);
        using RedisConnection client = Connect(master.Resp);
        using var redis = new RedisServer();
        Fill(client, "before");
        await FollowAsync(redis, master);

        other.Kill();
        await Eventually.HoldsAsync("the replica is dropped", () => !IsLinked(redis));
        Assert.AreNotEqual(0, Download(master, files.Combine("partial.rdb")));
        Assert.AreEqual($":{Keys}\r\n", redis.Run("DBSIZE"));
        using (RedisConnection monitor = Connect(master.Standalone))
        {
            Assert.MatchesRegex("# Keyspace\r\nkeyspace_error:CLUSTERDOWN[^\r]*\r\n\r\n$", monitor.Run("INFO keyspace"));
        }

        await other.RestartAsync();
        await cluster.WaitForMembersAsync(2);
        Fill(client, "back");
        await AssertSameAsync(client, redis);
    }

    private static RedisConnection Connect(IPEndPoint address)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds };
        socket.Connect(address);
        return new RedisConnection(new NetworkStream(socket, ownsSocket: true));
    }

    private static void Fill(RedisConnection client, string prefix) =>
        Assert.AreEqual("+OK\r\n", client.Run($"MSET {string.Join(' ', Enumerable.Range(0, Keys).Select(i => $"{prefix}{i} {i}"))}"));

    private static Task KeepWriting(NodeProcess node, Action<RedisConnection> write, CancellationToken stop) => Task.Factory.StartNew(
        () =>
        {
            using RedisConnection writer = Connect(node.Resp);
            while (!stop.IsCancellationRequested)
            {
                write(writer);
            }
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static bool IsLinked(RedisServer redis) => redis.Run("INFO replication").Contains("link_status:up", StringComparison.Ordinal);

    private static Task FollowAsync(RedisServer redis, NodeProcess master)
    {
        redis.Run($"REPLICAOF 127.0.0.1 {master.Resp.Port}");
        return Eventually.HoldsAsync("the link", () => IsLinked(redis));
    }

    /// <returns>The exit code of redis-cli.</returns>
    private static int Download(NodeProcess node, string file)
    {
        string[] arguments = ["-h", "127.0.0.1", "-p", $"{node.Resp.Port}", "--rdb", file];
        using Process process = Process.Start(new ProcessStartInfo(Prerequisites.Program("redis-cli"), arguments) { RedirectStandardError = true })!;
        Console.WriteLine(process.StandardError.ReadToEnd());
        process.WaitForExit();
        return process.ExitCode;
    }

    private static string? FindDifference(RedisConnection client, RedisServer redis)
    {
        string? difference = null;

        // Database 0 is selected afterwards.
        for (int database = 1; database >= 0; database--)
        {
            client.Run($"SELECT {database}");
            redis.Run($"SELECT {database}");
            difference ??= new DataListing(client.RunArguments).FindDifference(new DataListing(redis.Connection.RunArguments));
        }

        return difference;
    }

    private static async Task AssertSameAsync(RedisConnection client, RedisServer redis)
    {
        string? difference = "the comparison has failed";
        await Eventually.HoldsAsync("the same data", () => (difference = FindDifference(client, redis)) is null)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.IsNull(difference, difference);
        Assert.Contains("unexpected_error_replies:0", redis.Run("INFO stats"));
    }
}
