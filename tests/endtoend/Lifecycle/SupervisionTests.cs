using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Lifecycle;

/// <summary>A node that is started as redis-server is, by a script or by systemd.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SupervisionTests
{
    [TestMethod]
    public async Task Daemon_ServesWhenItsStartReturns_AndASecondOneSaysWhyNot()
    {
        using var data = new TemporaryDirectory();
        using var ports = new ReservedPorts();
        (int port, string pidFile) = (ports.Next(), data.Combine("node.pid"));
        File.WriteAllText(data.Combine("redis.conf"), $"daemonize yes\npidfile node.pid\nlogfile node.log\ndir {data.Path}\nhz 20\n");
        var settings = new NodeSettings { DataDirectory = null, Storage = "memory", Arguments = [data.Combine("redis.conf"), "--port", $"{port}"] };

        NodeExit first = await NodeProcess.RunToExitAsync(settings);
        Assert.AreEqual(0, first.ExitCode, first.Output);
        using var daemon = Process.GetProcessById(int.Parse(File.ReadAllText(pidFile), CultureInfo.InvariantCulture));
        try
        {
            using RespClient client = RespClient.Connect(new IPEndPoint(IPAddress.Loopback, port));
            Assert.AreEqual("OK", client.Call("SET", "k", "v").Text);
            Assert.Contains("do not apply to Marekvs: hz", File.ReadAllText(data.Combine("node.log")));

            NodeExit second = await NodeProcess.RunToExitAsync(settings);
            Assert.AreEqual(1, second.ExitCode);
            Assert.Contains($"in use by process {daemon.Id}", second.Output);
            Assert.IsTrue(File.Exists(pidFile));

            client.Send("SHUTDOWN");
            await Eventually.HoldsAsync("it has ended", () => !File.Exists(pidFile));
        }
        finally
        {
            daemon.Kill();
        }
    }

    [TestMethod]
    public async Task Systemd_IsToldOfStartAndEnd_ByTheProcessThatItStarted()
    {
        using var data = new TemporaryDirectory();
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(data.Combine("notify")));
        byte[] datagram = new byte[256];
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Storage = "memory",
            Arguments = ["--supervised", "systemd", "--daemonize", "yes"],
            Environment = new Dictionary<string, string> { ["NOTIFY_SOCKET"] = data.Combine("notify") },
        });

        Assert.Contains("\nREADY=1\n", Encoding.ASCII.GetString(datagram, 0, await systemd.ReceiveAsync(datagram)));
        Assert.AreEqual(0, await node.StopAsync());
        Assert.Contains("\nSTOPPING=1\n", Encoding.ASCII.GetString(datagram, 0, await systemd.ReceiveAsync(datagram)));
    }
}
