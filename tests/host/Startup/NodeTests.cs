using System.Net;
using System.Net.Sockets;
using Marekvs.Abstractions;
using Marekvs.Host.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Startup;

[TestClass]
public sealed class NodeTests
{
    [TestMethod]
    public async Task Start_DirectoryInUse_SaysByWhom()
    {
        await using TestNode first = await TestNode.StartAsync([]);
        await using TestNode second = TestNode.Draw(
            [], ("MAREKVS_DATA_DIR", first.DataDirectory));

        StartException refused = await Assert.ThrowsExactlyAsync<StartException>(second.StartAsync);

        Assert.Contains($"in use by process {Environment.ProcessId}", refused.Message);
    }

    [TestMethod]
    public async Task Start_AddressInUse_SaysWhichAndLetsTheDirectoryGo()
    {
        await using TestNode first = await TestNode.StartAsync([]);
        using RedisConnection client = first.Connect();
        string port = client.Run("CONFIG GET port").Split("\r\n")[4];
        using var data = new TemporaryDirectory();
        await using TestNode second = TestNode.Draw(
            [], ("MAREKVS_RESP_ADDR", $"127.0.0.1:{port}"), ("MAREKVS_DATA_DIR", data.Path));

        StartException refused = await Assert.ThrowsExactlyAsync<StartException>(second.StartAsync);

        Assert.Contains($"127.0.0.1:{port}", refused.Message);
        DataDirectory.Hold(data.Path).Dispose();
    }

    [TestMethod]
    public async Task Stop_IdleAndBlockedClients_EndsWithoutWaiting()
    {
        await using TestNode node = await TestNode.StartAsync(["tally"]);
        using RedisConnection idle = node.Connect();
        using RedisConnection blocked = node.Connect();
        idle.Run("PING");
        blocked.Send("TALLY.BPOP k 0");
        await Eventually.HoldsAsync("it waits", () => node.Server.Clients.BlockedCount == 1);

        await node.StopAsync();

        Assert.ThrowsExactly<EndOfStreamException>(() => idle.Run("PING"));
    }

    [TestMethod]
    public async Task Shutdown_Command_AsksToStopAndClosesTheConnection()
    {
        await using TestNode node = await TestNode.StartAsync([]);
        using RedisConnection client = node.Connect();
        Assert.AreEqual("-ERR No shutdown in progress.\r\n", client.Run("SHUTDOWN ABORT"));
        Assert.AreEqual("-ERR syntax error\r\n", client.Run("SHUTDOWN SAVE NOSAVE"));

        client.Send("SHUTDOWN NOSAVE");

        await node.Lifetime.WhenStopRequested.WaitAsync(Eventually.Patience);
        Assert.ThrowsExactly<EndOfStreamException>(client.ReadReply);
    }

    [TestMethod]
    public async Task Http_KnownAndUnknownPaths_AnswerAsOperatorsExpect()
    {
        await using TestNode node = await TestNode.StartAsync([]);

        Assert.AreEqual("alive\n", await node.Http.GetStringAsync("/alive"));
        Assert.AreEqual("ready\n", await node.Http.GetStringAsync("/ready"));
        Assert.AreEqual(HttpStatusCode.NotFound, (await node.Http.GetAsync("/nothing")).StatusCode);
        Assert.AreEqual(HttpStatusCode.MethodNotAllowed, (await node.Http.DeleteAsync("/ready")).StatusCode);
        Assert.AreEqual(HttpStatusCode.MethodNotAllowed, (await node.Http.PostAsync("/metrics", null)).StatusCode);
    }

    [TestMethod]
    public async Task Metrics_AfterCommands_ShowsThem()
    {
        await using TestNode node = await TestNode.StartAsync(["tally"]);
        using RedisConnection client = node.Connect();
        client.Run("TALLY.ADD k m 1");
        client.Run("TALLY.ADD k m x");
        client.Run("TALLY.ADD k");

        string metrics = await node.Http.GetStringAsync("/metrics");

        Assert.Contains("marekvs_commands_total{command=\"tally.add\"} 2\n", metrics);
        Assert.Contains("marekvs_commands_failed_total{command=\"tally.add\"} 1\n", metrics);
        Assert.Contains("marekvs_commands_rejected_total{command=\"tally.add\"} 1\n", metrics);
        Assert.Contains("marekvs_error_replies_total{code=\"ERR\"} 2\n", metrics);
        Assert.Contains("marekvs_keys 1\n", metrics);
        Assert.Contains("marekvs_clients 1\n", metrics);
        Assert.Contains("process_cpu_seconds_total", metrics);
    }

    [TestMethod]
    public async Task Metrics_AfterResetOfFigures_GoOnRising()
    {
        await using TestNode node = await TestNode.StartAsync([]);
        using RedisConnection client = node.Connect();
        client.Run("PING");
        client.Run("PING");
        await node.Http.GetStringAsync("/metrics");
        client.Run("CONFIG RESETSTAT");
        client.Run("PING");

        Assert.Contains(
            "marekvs_commands_total{command=\"ping\"} 3\n", await node.Http.GetStringAsync("/metrics"));
    }

    [TestMethod]
    public async Task Drain_Posted_RefusesNewConnectionsAndKeepsOld()
    {
        await using TestNode node = await TestNode.StartAsync([]);
        using RedisConnection old = node.Connect();
        old.Run("PING");
        Assert.Contains("\"checkpoint\":\"none\"", await node.Http.GetStringAsync("/drain"));

        HttpResponseMessage begun = await node.Http.PostAsync("/drain", null);

        Assert.AreEqual(HttpStatusCode.Accepted, begun.StatusCode);
        Assert.AreEqual(HttpStatusCode.ServiceUnavailable, (await node.Http.GetAsync("/ready")).StatusCode);
        Assert.AreEqual("alive\n", await node.Http.GetStringAsync("/alive"));
        Assert.AreEqual("+PONG\r\n", old.Run("PING"));
        using RedisConnection refused = node.Connect();
        Assert.StartsWith("-ERR this node is being drained", refused.ReadReply());
        Assert.Contains("\"handover\":\"done\"", await node.Http.GetStringAsync("/drain"));
    }

    [TestMethod]
    [DataRow("Origin", "http://elsewhere.example", "POST", "/drain")]
    [DataRow("Origin", "http://elsewhere.example", "GET", "/metrics")]
    [DataRow("Origin", "http://elsewhere.example", "GET", "/status")]
    [DataRow("Origin", "null", "OPTIONS", "/drain")]
    [DataRow("Host", "elsewhere.example", "GET", "/metrics")]
    [DataRow("Host", "elsewhere.example", "GET", "/status")]
    [DataRow("Host", "elsewhere.example", "POST", "/drain")]
    public async Task Http_PageOfElsewhere_GetsNothing(string header, string value, string method, string path)
    {
        await using TestNode node = await TestNode.StartAsync([], ("MAREKVS_REQUIREPASS", "secret"));
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Headers.Add(header, value);

        HttpResponseMessage refused = await node.Http.SendAsync(request);

        Assert.AreEqual(HttpStatusCode.Forbidden, refused.StatusCode);
        Assert.Contains("MAREKVS_HTTP_NAMES", await refused.Content.ReadAsStringAsync());
        Assert.IsFalse(node.Lifetime.IsDraining);
    }

    [TestMethod]
    [DataRow("password")]
    [DataRow("ACL file")]
    [DataRow("cluster-wide user")]
    public async Task Drain_FromTheSameMachine_NeedsTheLoginOfClients(string source)
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.Combine("users.acl"), "user default on >secret ~* &* +@all\n");
        await using TestNode node = await TestNode.StartAsync([], source switch
        {
            "password" => [("MAREKVS_REQUIREPASS", "secret")],
            "ACL file" => [("MAREKVS_ACLFILE", directory.Combine("users.acl"))],
            _ => [],
        });
        if (source == "cluster-wide user")
        {
            using RedisConnection client = node.Connect();
            Assert.AreEqual("+OK\r\n", client.Run("CLUSTER ACL SETUSER default >secret"));
        }

        Assert.AreEqual(HttpStatusCode.Unauthorized, (await node.Http.PostAsync("/drain", null)).StatusCode);
        Assert.Contains("\"draining\":false", await node.Http.GetStringAsync("/drain"));

        node.Http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("default:secret"u8));
        Assert.AreEqual(HttpStatusCode.Accepted, (await node.Http.PostAsync("/drain", null)).StatusCode);
        Assert.IsTrue(node.Lifetime.IsDraining);
    }

    [TestMethod]
    public async Task Drain_WrongPassword_IsAskedForAnother()
    {
        await using TestNode node = await TestNode.StartAsync([], ("MAREKVS_REQUIREPASS", "secret"));
        using var request = new HttpRequestMessage(HttpMethod.Post, "/drain");
        request.Headers.Authorization = new("Basic", Convert.ToBase64String("default:wrong"u8));

        HttpResponseMessage refused = await node.Http.SendAsync(request);

        Assert.AreEqual(HttpStatusCode.Unauthorized, refused.StatusCode);
        Assert.AreEqual("Basic", refused.Headers.WwwAuthenticate.Single().Scheme);
        Assert.IsFalse(node.Lifetime.IsDraining);
    }

    /// <summary>A gauge must not have the label that summaries have; series and labels are as they always were.</summary>
    [TestMethod]
    public async Task Metrics_LatencyOfCommands_IsASummary()
    {
        await using TestNode node = await TestNode.StartAsync([]);
        using RedisConnection client = node.Connect();
        client.Run("PING");
        client.Run("PING");

        string metrics = await node.Http.GetStringAsync("/metrics");

        Assert.Contains("# TYPE marekvs_command_latency_seconds summary\n", metrics);
        Assert.Contains("marekvs_command_latency_seconds{command=\"ping\",quantile=\"0.999\"} ", metrics);
        Assert.Contains("marekvs_command_latency_seconds_count{command=\"ping\"} 2\n", metrics);
        client.Run("CONFIG SET latency-tracking-info-percentiles 90");
        Assert.DoesNotContain("quantile=\"0.999\"", await node.Http.GetStringAsync("/metrics"));
    }

    [TestMethod]
    public async Task Http_ManyIdleConnections_KeepNobodyOut()
    {
        await using TestNode node = await TestNode.StartAsync([]);
        List<TcpClient> idle = [];
        for (int i = 0; i < Limits.HttpConnectionsMax + 5; i++)
        {
            idle.Add(new TcpClient(node.Http.BaseAddress!.Host, node.Http.BaseAddress.Port));
            if (i == 0)
            {
                // Connections that come together are taken up in any order; one that was answered is the oldest.
                idle[0].Client.Send("GET /alive HTTP/1.1\r\nHost: localhost\r\n\r\n"u8);
                Assert.AreEqual('H', idle[0].GetStream().ReadByte());
            }
        }

        Assert.AreEqual("alive\n", await node.Http.GetStringAsync("/alive"));
        Task end = idle[0].GetStream().CopyToAsync(Stream.Null);
        await Eventually.HoldsAsync("the oldest has to go", () => end.IsCompleted);
        idle.ForEach(connection => connection.Dispose());
    }
}
