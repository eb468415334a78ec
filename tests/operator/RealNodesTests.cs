using System.Collections.Concurrent;
using k8s.Models;
using Marekvs.Operator.Control;
using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Operator.Tests;

[TestClass]
[TestCategory(Tier.Extended)]
public sealed class RealNodesTests
{
    private const int KeysPerStage = 300;

    private static readonly TimeProvider Time = TimeProvider.System;

    /// <summary>With one copy of each partition, whatever is not handed over or not backed up is missed.</summary>
    private static readonly ClusterSpec OneCopy = World.Usual with
    {
        Size = 1,
        Replicas = 1,
        Partial = true,
        TlsSecretName = "tls",
        Settings = new(NodeRuntime.QuickCompiling)
        {
            ["MAREKVS_DROP_SECONDS"] = "1",
            ["MAREKVS_CLUSTER_DOWN_MS"] = "30000",
            ["MAREKVS_CLUSTER_ALONE_MS"] = "1000",
        },
    };

    private readonly ConcurrentQueue<string> _acknowledged = [];

    [TestMethod]
    public async Task Cluster_ScaledUnderWritesRolledAndRestored_LosesNothing()
    {
        using var authority = new TestAuthority();
        await using var bucket = new Bucket();
        await bucket.StartAsync();
        var store = new StoreSpec(S3: new(bucket.Url, "s3"));
        using var kubelet = new ProcessKubelet(TlsSecret(authority));
        await using World world = await CreateAsync(kubelet, authority, OneCopy);

        string[] beforeBackup;
        await WriteAsync(kubelet.Nodes[1], "first");
        await using (new SteadyWriter(LogIn(kubelet.Nodes[1]), _acknowledged))
        {
            await ReachAsync(world, spec => spec with { Size = 3 });
            await WriteAsync(kubelet.Nodes[3], "third");
            await ReachAsync(world, spec => spec with { Size = 2 });
            beforeBackup = [.. _acknowledged];
            await ReachAsync(world, spec => spec with { Backups = new(store, Request: "now") });
            await ReachAsync(world, spec => spec with { Size = 1 });
        }

        await ReachAsync(world, spec => spec with { Version = "0.2.0" });
        await AssertHasAsync(kubelet.Nodes[1], _acknowledged);
        await AssertStrangersAreRefusedAsync(world, authority);

        // The copy has the name and the secret of the original, which still runs, and must stay apart from it.
        using var others = new ProcessKubelet(TlsSecret(authority));
        await using World copy = await CreateAsync(
            others, authority, OneCopy with { Size = 2, Restore = new(store, world.Cluster.Status!.Backups!.Last!.Name) });
        await AssertHasAsync(others.Nodes[2], beforeBackup);
        using RespClient original = LogIn(kubelet.Nodes[1]);
        Assert.DoesNotContain($":{others.Nodes[2].Resp.Port}@", original.Call("CLUSTER", "NODES").Text);
        Assert.AreNotEqual(ClusterId(kubelet.Nodes[1]), ClusterId(others.Nodes[2]));
    }

    [TestMethod]
    public async Task SecondRegion_JoinsTheFirst_AndScalesAfterThatIsLost()
    {
        using var authority = new TestAuthority();
        using var east = new ProcessKubelet(TlsSecret(authority));
        using var west = new ProcessKubelet(TlsSecret(authority));
        ClusterSpec usual = OneCopy with { Settings = new(OneCopy.Settings) { ["MAREKVS_CLUSTER_DOWN_MS"] = "5000" } };
        await using World first = await CreateAsync(east, authority, usual with { Region = new(0) });
        await WriteAsync(east.Nodes[1], "east");
        await using World second = await CreateAsync(west, authority, usual with { Size = 2, Region = new(1, "west", [east.GossipAddress(1)]) });
        Assert.AreEqual(ClusterId(east.Nodes[1]), ClusterId(west.Nodes[1001]));
        using RespClient client = LogIn(west.Nodes[1001]);
        await Eventually.HoldsAsync("INFO has the first region", () =>
            client.Call("INFO", "replication").Text.Contains(":name=default,members=1,members_connected=1,", StringComparison.Ordinal));

        east.Nodes[1].Kill();
        await WriteAsync(west.Nodes[1002], "west");
        await ReachAsync(second, spec => spec with { Size = 1 });
        await AssertHasAsync(west.Nodes[1001], _acknowledged);
    }

    private static string ClusterId(NodeProcess node)
    {
        using RespClient client = LogIn(node);
        return client.Call("INFO", "cluster").Text.Split("\r\n").Single(line => line.StartsWith("cluster_id:", StringComparison.Ordinal));
    }

    private static async Task<World> CreateAsync(ProcessKubelet kubelet, TestAuthority authority, ClusterSpec spec)
    {
        World world = await World.CreateAsync(kubelet, spec);
        world.Store.Add(TlsSecret(authority));
        world.Store.Add(World.Secret("s3", ("access-key-id", Bucket.AccessKey), ("secret-access-key", "secret")));
        await ReachAsync(world, same => same);
        return world;
    }

    private static async Task AssertStrangersAreRefusedAsync(World world, TestAuthority authority)
    {
        V1Pod pod = world.Store.All<V1Pod>().Single();
        using var other = new TestAuthority();
        using var distrusting = new NodeClient(NodeClient.Sockets(TlsSecret(other)), world.Time);
        Assert.IsNull((await distrusting.AskAsync(1, pod, CancellationToken.None)).Report);

        using var trusting = new NodeClient(NodeClient.Sockets(TlsSecret(authority)), world.Time);
        Exception refusal = await Assert.ThrowsAsync<HttpRequestException>(
            () => trusting.PostAsync(pod, "/drain", [.. "wrong"u8], CancellationToken.None));
        Assert.Contains("wrong user or password", refusal.Message);
    }

    private static async Task ReachAsync(World world, Func<ClusterSpec, ClusterSpec> change)
    {
        long start = Time.GetTimestamp();
        using var rounds = new PeriodicTimer(TimeSpan.FromMilliseconds(300), Time);
        world.Ask(change);
        while (!world.IsReady && await rounds.WaitForNextTickAsync())
        {
            Assert.IsLessThan(5 * Eventually.Patience, Time.GetElapsedTime(start), $"Stuck at: {world.Message}");
            await world.RunAsync();
        }

        world.Log.WriteLine($"--- ready after {Time.GetElapsedTime(start).TotalSeconds:F1} s");
    }

    private async Task WriteAsync(NodeProcess node, string prefix)
    {
        using RespClient client = LogIn(node);
        foreach (string key in Enumerable.Range(0, KeysPerStage).Select(number => $"{prefix}:{number}"))
        {
            await Eventually.HoldsAsync($"{key} is taken", () => client.Call("SET", key, key).Text == "OK");
            _acknowledged.Enqueue(key);
        }
    }

    /// <summary>An owner that stands still is out of reach for a while, so only what never comes is lost.</summary>
    private static async Task AssertHasAsync(NodeProcess node, IEnumerable<string> keys)
    {
        using RespClient client = LogIn(node);
        foreach (string key in keys)
        {
            await Eventually.HoldsAsync($"{key} is there", () => client.Call("GET", key).TextOrNull == key);
        }
    }

    private static RespClient LogIn(NodeProcess node)
    {
        RespClient client = node.Connect();
        Assert.AreEqual("OK", client.Call("AUTH", World.Password).Text);
        return client;
    }

    private static V1Secret TlsSecret(TestAuthority authority) => World.Secret(
        "tls", ("ca.crt", File.ReadAllText(authority.RootFile)), ("tls.crt", File.ReadAllText(authority.Node.Certificate)),
        ("tls.key", File.ReadAllText(authority.Node.Key)));
}
