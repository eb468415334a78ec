using Marekvs.EndToEnd.Survival;
using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Lifecycle;

/// <summary>SIGTERM ends a node in order: nothing acknowledged is lost, exit code 0.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ShutdownTests
{
    private const int Keys = 5_000;
    private const int ValueBytes = 200;

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("rocksdb")]
    [DataRow("litedb")]
    public async Task Sigterm_WhenIdle_ExitsWithZeroAndKeepsEverything(string storage)
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(
            new NodeSettings { DataDirectory = data.Path, Storage = storage });
        using (RespClient client = node.Connect())
        {
            SampleData.Write(client, 0, Keys, ValueBytes);
        }

        for (int restart = 0; restart < 3; restart++)
        {
            Assert.AreEqual(0, await node.StopAsync(), node.Log);
            await node.RestartAsync();
        }

        using RespClient again = node.Connect();
        SampleData.AssertAllThere(again, 0, Keys, ValueBytes);
        Assert.AreEqual(Keys, again.Call("DBSIZE").Integer);
    }

    [TestMethod]
    public async Task Sigterm_UnderLoad_LosesNothingAcknowledged()
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path });
        for (int round = 0; round < 3; round++)
        {
            var history = new SurvivalHistory(connections: 4);
            using (RespClient client = node.Connect())
            {
                Assert.AreEqual("+OK", SampleData.Answer(client.Call("FLUSHALL")));
            }

            WriteLoad load = WriteLoad.Start(node.Resp, history, 900 + round, target: 5_000);
            await load.Reached;

            Assert.AreEqual(0, await node.StopAsync(), node.Log);
            await load.Ended;
            await node.RestartAsync();

            using RespClient again = node.Connect();
            Assert.IsEmpty(SurvivalCheck.Settle(again, history, everyKey: true));
        }
    }

    [TestMethod]
    public async Task Sighup_WhenItsTerminalCloses_LetsTheNodeGoOn()
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path });
        using RespClient client = node.Connect();
        Signal.Send(node.ProcessId, Signal.HangUp);
        SampleData.Write(client, 0, Keys, ValueBytes);
        SampleData.AssertAllThere(client, 0, Keys, ValueBytes);
        Assert.AreEqual(0, await node.StopAsync(), node.Log);
    }

    [TestMethod]
    [DataRow("SHUTDOWN")]
    [DataRow("SHUTDOWN NOSAVE")]
    [DataRow("SHUTDOWN SAVE")]
    public async Task Shutdown_Command_ExitsWithZeroAndKeepsEverything(string command)
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path });
        using (RespClient client = node.Connect())
        {
            SampleData.Write(client, 0, Keys, ValueBytes);
            client.Send(command.Split(' '));
            Assert.AreEqual("", client.ReadToEnd());
        }

        Assert.AreEqual(0, await node.WaitForExitAsync(Eventually.Patience), node.Log);
        await node.RestartAsync();
        using RespClient again = node.Connect();
        SampleData.AssertAllThere(again, 0, Keys, ValueBytes);
    }
}
