using System.Net.Sockets;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Marekvs.Embedded.Tests;

[TestClass]
public sealed class MarekvsServerTests
{
    [TestMethod]
    public async Task TwoServers_HaveTheirOwnData_WhichGoesWithThem()
    {
        await using MarekvsServer other = await MarekvsServer.StartAsync();
        string directory;
        await using (MarekvsServer server = await MarekvsServer.StartAsync())
        {
            using RedisConnection client = server.Connect();
            Assert.AreEqual(":1\r\n", client.RunArguments("EVAL", "return redis.call('INCR', KEYS[1])", "1", "n"));
            directory = client.Run("CONFIG GET dir").Split("\r\n")[4];
            Assert.IsTrue(Directory.Exists(directory));
        }

        using RedisConnection otherClient = other.Connect();
        Assert.AreEqual(":0\r\n", otherClient.Run("EXISTS n"));
        Assert.IsFalse(Directory.Exists(directory));
    }

    [TestMethod]
    [DataRow("memory")]
    [DataRow("rocksdb")]
    [DataRow("litedb")]
    public async Task DataDirectory_IsKept_AndHeldByOneServer(string storage)
    {
        using var directory = new TemporaryDirectory();
        var options = new MarekvsOptions { Storage = storage, DataDirectory = directory.Path };
        for (int start = 1; start <= 2; start++)
        {
            await using MarekvsServer server = await MarekvsServer.StartAsync(options);
            using RedisConnection client = server.Connect();
            Assert.AreEqual($":{start}\r\n", client.Run("INCR starts"));
            Assert.Contains(directory.Path, await Clients.FailureAsync(options));
        }
    }

    [TestMethod]
    public async Task Servers_WithASeed_FormACluster()
    {
        await using MarekvsServer first = await MarekvsServer.StartAsync(new MarekvsOptions { Cluster = "gossip" });
        using RedisConnection writer = first.Connect();
        writer.Run("SET early 1");

        await using MarekvsServer second = await MarekvsServer.StartAsync(new MarekvsOptions { NodeId = 2, Seed = first });
        using RedisConnection reader = second.Connect();
        Assert.AreEqual("$1\r\n1\r\n", reader.Run("GET early"));
        writer.Run("SET late 2");
        await Eventually.HoldsAsync("the write is replicated", () => reader.Run("GET late") == "$1\r\n2\r\n");
    }

    [TestMethod]
    public async Task WrongOptions_AreAllNamed()
    {
        string message = await Clients.FailureAsync(new MarekvsOptions
        {
            Storage = "rockdb",
            NodeId = 0,
            Modules = { "jsn" },
            Settings = { ["memory.max"] = "much", ["maxclient"] = "1" },
        });

        foreach (string named in new[] { "\"rockdb\"", "node.id", "\"jsn\"", "memory.max", "maxclient is unknown" })
        {
            Assert.Contains(named, message);
        }
    }

    [TestMethod]
    public async Task UnusablePortOrSeed_IsNamed()
    {
        await using MarekvsServer server = await MarekvsServer.StartAsync();
        Assert.Contains("Port is -1", await Clients.FailureAsync(new MarekvsOptions { Port = -1 }));
        Assert.Contains($"{server.EndPoint.Port}", await Clients.FailureAsync(new MarekvsOptions { Port = server.EndPoint.Port }));
        Assert.Contains("Seed", await Clients.FailureAsync(new MarekvsOptions { NodeId = 2, Seed = server }));
    }

    [TestMethod]
    public async Task Start_ThatIsCancelled_ReleasesTheDirectory()
    {
        using var directory = new TemporaryDirectory();
        var neverReady = new MarekvsOptions { Cluster = "gossip", DataDirectory = directory.Path, Settings = { ["cluster.settings.founder"] = "none" } };
        await Assert.ThrowsAsync<OperationCanceledException>(() => MarekvsServer.StartAsync(neverReady, new CancellationToken(canceled: true)));
        await using MarekvsServer server = await MarekvsServer.StartAsync(new MarekvsOptions { Cluster = "gossip", DataDirectory = directory.Path });
    }

    [TestMethod]
    public async Task WithoutModules_AnswersPing_AndStopsOnShutdown()
    {
        var options = new MarekvsOptions { Settings = { ["requirepass"] = "two words" } };
        options.Modules.Clear();
        await using MarekvsServer server = await MarekvsServer.StartAsync(options);
        using RedisConnection client = server.Connect();

        Assert.AreEqual("+OK\r\n", client.RunArguments("AUTH", "two words"));
        Assert.AreEqual("+PONG\r\n", client.Run("PING"));
        Assert.StartsWith("-ERR unknown command", client.Run("GET key"));
        client.Send("SHUTDOWN");
        await server.Stopped.WaitAsync(Eventually.Patience);
    }

    [TestMethod]
    public async Task Clients_GetLoading_UntilTheStartHooksHaveEnded()
    {
        using var directory = new TemporaryDirectory();
        string path = directory.Combine("socket");
        Task<MarekvsServer> starting = MarekvsServer.StartAsync(new MarekvsOptions { Settings = { ["unixsocket"] = path } }.AddModule<SlowStart>("slow"));
        await SlowStart.Entered.Task.WaitAsync(Eventually.Patience);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path));
        using var client = new RedisConnection(new NetworkStream(socket));
        string early = client.Run("GET key");

        SlowStart.Released.SetResult();
        await using MarekvsServer server = await starting;
        Assert.StartsWith("-LOADING", early);
        Assert.AreEqual("$-1\r\n", client.Run("GET key"));
    }

    [TestMethod]
    public async Task HostedService_RunsWithTheHost()
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddMarekvs(options => options.Settings["databases"] = "2");
        using IHost host = builder.Build();
        MarekvsServer server = host.Services.GetRequiredService<MarekvsServer>();
        Assert.ThrowsExactly<InvalidOperationException>(() => server.EndPoint);

        await host.StartAsync();
        using (RedisConnection client = server.Connect())
        {
            Assert.StartsWith("-ERR", client.Run("SELECT 2"));
        }

        await host.StopAsync();
        Assert.IsTrue(server.Stopped.IsCompletedSuccessfully);
    }

    public sealed class SlowStart : IModule, INodeLifecycle
    {
        public static TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public static TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Name => "slow";

        public void Register(IModuleRegistry registry)
        {
        }

        public Task StartAsync(CancellationToken stopping)
        {
            Entered.SetResult();
            return Released.Task;
        }

        public Task StopAsync() => Task.CompletedTask;
    }
}
