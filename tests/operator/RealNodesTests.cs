using k8s.Models;
using Marekvs.Operator.Control;
using Marekvs.Operator.Model;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Operator.Tests;

[TestClass]
public sealed class RealNodesTests
{
    private const int KeysPerStage = 300;

    private static readonly TimeProvider Time = TimeProvider.System;

    /// <summary>With one copy of each partition, whatever is not handed over is missed.</summary>
    [TestMethod]
    public async Task Cluster_ScaledUpAndDownAndRolled_LosesNothing()
    {
        using var authority = new TestAuthority();
        using var kubelet = new ProcessKubelet(TlsSecret(authority));
        await using World world = await World.CreateAsync(kubelet, World.Usual with
        {
            Size = 1,
            Replicas = 1,
            Partial = true,
            TlsSecretName = "tls",
            Settings = new() { ["MAREKVS_DROP_SECONDS"] = "1", ["DOTNET_TieredPGO"] = "0", ["DOTNET_EnableWriteXorExecute"] = "0" },
        });
        world.Store.Add(TlsSecret(authority));

        await ReachAsync(world, spec => spec);
        Write(kubelet.Nodes[1], from: 0);
        await ReachAsync(world, spec => spec with { Size = 3 });
        Write(kubelet.Nodes[3], from: KeysPerStage);
        await ReachAsync(world, spec => spec with { Size = 1 });
        await ReachAsync(world, spec => spec with { Version = "0.2.0" });

        using RespClient client = LogIn(kubelet.Nodes.Values.Single());
        for (int key = 0; key < 2 * KeysPerStage; key++)
        {
            Assert.AreEqual($"value {key}", client.Call("GET", $"key:{key}").TextOrNull);
        }

        await AssertStrangersAreRefusedAsync(world, authority);
    }

    private static async Task AssertStrangersAreRefusedAsync(World world, TestAuthority authority)
    {
        V1Pod pod = world.Store.All<V1Pod>().Single();
        using var other = new TestAuthority();
        using var distrusting = new NodeClient(NodeClient.Sockets(TlsSecret(other)), world.Time);
        Assert.IsNull((await distrusting.AskAsync(1, pod, CancellationToken.None)).Report);

        using var trusting = new NodeClient(NodeClient.Sockets(TlsSecret(authority)), world.Time);
        Exception refusal = await Assert.ThrowsAsync<HttpRequestException>(() => trusting.DrainAsync(pod, [.. "wrong"u8], CancellationToken.None));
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

    private static void Write(NodeProcess node, int from)
    {
        using RespClient client = LogIn(node);
        foreach (int key in Enumerable.Range(from, KeysPerStage))
        {
            Assert.AreEqual("OK", client.Call("SET", $"key:{key}", $"value {key}").Text);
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
