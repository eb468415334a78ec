using System.Net.WebSockets;
using System.Text;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Diagnostics;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.Http.WebConsole;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Http;

/// <summary>The node's side of the console; a browser tries the page in the end-to-end tests.</summary>
[TestClass]
public sealed class ConsoleTests
{
    [TestMethod]
    public async Task Commands_WithUsers_FollowTheirRules()
    {
        await using TestNode node = await TestNode.StartAsync(
            AclNode.Modules, ("MAREKVS_USERS", "default on >d ~* +@all\nguest on >g ~open:* +@read"));
        using ClientWebSocket page = await OpenAsync(node);

        Assert.StartsWith("-NOAUTH", await AskAsync(page, """["STRLEN","open:1"]"""));
        Assert.AreEqual("+OK\r\n", await AskAsync(page, """["AUTH","guest","g"]"""));
        Assert.AreEqual(":0\r\n", await AskAsync(page, """["STRLEN","open:1"]"""));
        Assert.StartsWith("-NOPERM", await AskAsync(page, """["STRLEN","secret"]"""));
    }

    [TestMethod]
    public async Task Commands_OthersThanThePageAsks_EndTheConnection()
    {
        await using TestNode node = await TestNode.StartAsync(AclNode.Modules);
        string[] messages =
        [
            """["SET","k","v"]""", """["CLIENT","PAUSE","1"]""", """["PING",null]""", "[]", "SET k v\r\n",
            $"""["PING","{new string('x', 70_000)}"]""",
        ];
        foreach (string message in messages)
        {
            using ClientWebSocket page = await OpenAsync(node);
            await Assert.ThrowsAsync<WebSocketException>(() => AskAsync(page, message));
        }

        await Eventually.HoldsAsync("all are gone", () => node.Server.Clients.Count == 0);
        Assert.AreEqual(0, node.Server.Figures.Keys);
    }

    [TestMethod]
    public async Task Commands_PageOfElsewhere_IsRefused()
    {
        await using TestNode node = await TestNode.StartAsync(AclNode.Modules);

        var refusal = await Assert.ThrowsAsync<WebSocketException>(() => OpenAsync(node, "http://other.example"));
        Assert.Contains("403", refusal.Message);
    }

    [TestMethod]
    public async Task History_SlowCall_ShowsOnceAndIsForgotten()
    {
        await using TestNode node = TestNode.Draw(AclNode.Modules);
        var history = new LoadHistory(node.Get<INodeStatistics>(), node.Get<ICommandStatistics>(), node.Server.Time);
        node.Server.Table.Find("GET"u8)!.Durations.Add([LatencyHistogram.BucketOf(node.Server.Time.TimestampFrequency)]);

        Pass(seconds: 10);
        Assert.AreEqual(1e6, history.Read()[0].LatencyMicroseconds, delta: 4e4);
        Assert.AreEqual(0, history.Read()[1].LatencyMicroseconds);

        Pass(seconds: 15 * 60);
        Assert.AreEqual(0, history.Read().Max(sample => sample.LatencyMicroseconds));

        void Pass(int seconds)
        {
            for (int i = 0; i < seconds; i++)
            {
                history.Tick();
            }
        }
    }

    private static async Task<ClientWebSocket> OpenAsync(TestNode node, string? origin = null)
    {
        var page = new ClientWebSocket { Options = { Proxy = null } };
        page.Options.SetRequestHeader("Origin", origin ?? $"http://{node.Server.HttpEndPoint}");
        await page.ConnectAsync(new Uri($"ws://{node.Server.HttpEndPoint}/console/commands"), CancellationToken.None);
        return page;
    }

    private static async Task<string> AskAsync(ClientWebSocket page, string message)
    {
        using var patience = new CancellationTokenSource(Eventually.Patience);
        await page.SendAsync(Encoding.UTF8.GetBytes(message), WebSocketMessageType.Text, endOfMessage: true, patience.Token);
        byte[] reply = new byte[1024];
        return Encoding.Latin1.GetString(reply, 0, (await page.ReceiveAsync(reply, patience.Token)).Count);
    }
}
