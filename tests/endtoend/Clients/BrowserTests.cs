using System.Net.Sockets;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Clients;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class BrowserTests
{
    private static readonly string[] Data =
    [
        "AUTH \"s\\xc3\\xa9same\"", "SET <b>key</b> '<img src=x onerror=alert(1)>'", "SET \"\\xff\\x00\" \"\\xc3\\xa9\"",
        "SETRANGE long 100000 x", "HSET hash field value", "SADD set member", "ZADD zset 1.5 first", "RPUSH list head tail",
        "XADD stream 1-1 what happened", "ARSET array 7 seventh", """JSON.SET doc $ '{"<b>a</b>":[1]}'""",
        $$"""JSON.SET large $ '{"text":"{{new string('x', 70_000)}}","n":1}'""",
        "FT.CREATE <b>notes</b> PREFIX 1 note: SCHEMA text TEXT", .. Enumerable.Range(1, 11).Select(static i => $"HSET note:{i} text '<b>tea</b> n{i}'"),
        "ACL SETUSER ada on >secret ~* +@all", "ACL SETUSER bob on >secret +ping", "SELECT 3", "SET elsewhere v",
    ];

    [TestMethod]
    public async Task Console_InChromium_ShowsTheNodeAndItsKeysAfterALogin()
    {
        Prerequisites.Require("chromium");
        using var directory = new TemporaryDirectory();
        using NodeScripts scripts = await NodeScripts.InstallAsync("console");
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = directory.Path,
            Environment = new Dictionary<string, string> { ["MAREKVS_REQUIREPASS"] = "s\u00E9same" },
        });
        using var socket = new TcpClient();
        await socket.ConnectAsync(node.Resp);
        using var client = new RedisConnection(socket.GetStream());
        Array.ForEach(Data, line => Assert.DoesNotStartWith("-", client.Run(line)));

        await scripts.AssertAsync("console.mjs", $"http://{node.Http}/", $"{node.Resp.Port}");
    }
}
