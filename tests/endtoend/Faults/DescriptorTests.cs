using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A node that may open few files and sockets, or no more.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class DescriptorTests
{
    private const int Limit = 700;

    [TestMethod]
    public async Task Start_WithFewDescriptors_LowersTheBoundOfClientsAndSaysSo()
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Launcher = ["prlimit", $"--nofile={Text(Limit)}"],
        });
        await Eventually.HoldsAsync("the log says it", () => node.Log.Contains("limits.clients has been reduced from 10000 to "));
        using RespClient client = node.Connect();
        long most = ServerFigures.InfoNumber(client, "maxclients");
        Assert.IsInRange(1, Limit - DescriptorsOf(node), most);
        Assert.AreEqual(
            "-ERR CONFIG SET failed (possibly related to argument 'maxclients') - The operating system is not able to "
                + $"handle the specified number of clients, try with {Text(most)}",
            SampleData.Answer(client.Call("CONFIG", "SET", "maxclients", Text(most + 1))));
        Assert.AreEqual("+OK", SampleData.Answer(client.Call("CONFIG", "SET", "maxclients", Text(most))));

        RespClient[] clients = [.. Enumerable.Range(1, (int)most - 1).Select(_ => node.Connect())];
        Assert.IsTrue(Array.TrueForAll(clients, other => SampleData.Answer(other.Call("PING")) == "+PONG"));
        using RespClient tooMany = node.Connect();
        Assert.AreEqual("-ERR max number of clients reached\r\n", tooMany.ReadToEnd());
        Array.ForEach(clients, other => other.Dispose());
    }

    /// <summary>Connections to the port of HTTP are in nobody's count.</summary>
    [TestMethod]
    public async Task Clients_WhenDescriptorsRunOut_AreServedAndNewOnesWait()
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Launcher = ["prlimit", $"--nofile={Text(Limit)}"],
            Environment = new Dictionary<string, string> { ["MAREKVS_SOCKET_THREADS"] = "1" },
        });
        using RespClient served = node.Connect();
        Assert.AreEqual("+PONG", SampleData.Answer(served.Call("PING")));

        // By themselves, as many as HTTP keeps would take all only where the runtime has many files open.
        int most = (int)ServerFigures.InfoNumber(served, "maxclients");
        RespClient[] idle =
        [
            .. Enumerable.Range(0, most - 2).Select(_ => node.Connect()),
            .. Enumerable.Range(0, Limits.HttpConnectionsMax).Select(_ => RespClient.Connect(node.Http)),
        ];
        await Eventually.HoldsAsync("the node says it", () => node.Log.Contains("No new client can be accepted"));
        using RespClient waiting = node.Connect();
        waiting.Send("PING");
        SampleData.Write(served, 0, 5_000, 100);

        Array.ForEach(idle, client => client.Dispose());
        Assert.AreEqual("+PONG", SampleData.Answer(waiting.Read()));
        SampleData.AssertAllThere(served, 0, 5_000, 100);
    }

    [TestMethod]
    public async Task Start_WithTooFewDescriptors_SaysWhatIsNeeded()
    {
        using var data = new TemporaryDirectory();
        NodeExit exit = await NodeProcess.RunToExitAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Launcher = ["prlimit", "--nofile=290"],
        });
        Assert.AreNotEqual(0, exit.ExitCode);
        Assert.Contains("raise the limit (ulimit -n) to 1024 at least", exit.Output);
    }

    private static int DescriptorsOf(NodeProcess node) =>
        Directory.GetFileSystemEntries($"/proc/{Text(node.ProcessId)}/fd").Length;

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
