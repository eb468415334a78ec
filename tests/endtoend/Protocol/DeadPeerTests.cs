using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Protocol;

/// <summary>Clients whose machine or line is gone say nothing any more, not even that they leave.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class DeadPeerTests
{
    [TestMethod]
    public async Task Worker_WhoseLineIsCut_TakesNoJobWithIt()
    {
        using var data = new TemporaryDirectory();
        using NodeNetwork network = NodeNetwork.Create(2);
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Launcher = network.LauncherOf(1),
            Host = network.AddressOf(1),
            RespAddress = "*:0",
            Environment = new Dictionary<string, string>
            {
                ["MAREKVS_PROTECTED_MODE"] = "false",
                ["MAREKVS_TCP_KEEPALIVE"] = "1",
            },
        });
        using RespClient observer = node.Connect();
        using var worker = new RemoteWorker(network.LauncherOf(2), node.Resp, "BLPOP queue 0");
        await Eventually.HoldsAsync("it waits", () => ServerFigures.InfoNumber(observer, "blocked_clients") == 1);
        network.Cut(1, 2);
        await Eventually.HoldsAsync(
            "it is noticed that it is gone", () => ServerFigures.InfoNumber(observer, "blocked_clients") == 0);

        Assert.AreEqual(1, observer.Call("RPUSH", "queue", "job").Integer);
        Assert.AreEqual("job", observer.Call("LPOP", "queue").Text);
    }
}
