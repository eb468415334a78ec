using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Host.Tests.Following;

/// <summary>A Redis Sentinel with short polling periods that monitors one master under the name "main".</summary>
internal sealed class RealSentinel : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly ReservedPorts _ports = new();
    private readonly Process _process;

    public RealSentinel(RealMaster master)
    {
        int port = _ports.Next();
        string file = _directory.Combine("sentinel.conf");
        File.WriteAllLines(file, ["bind 127.0.0.1", $"port {port}"]);
        _process = Process.Start(
            new ProcessStartInfo(Prerequisites.Program("redis-server"), [file, "--sentinel"]) { RedirectStandardOutput = true })!;
        while (_process.StandardOutput.ReadLine() is { } line && !line.Contains("Sentinel ID", StringComparison.Ordinal))
        {
        }

        _ = _process.StandardOutput.BaseStream.CopyToAsync(Stream.Null);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds };
        socket.Connect(IPAddress.Loopback, port);
        Client = new RedisConnection(new NetworkStream(socket, ownsSocket: true));
        Client.Do(
            "SENTINEL DEBUG info-period 100 publish-period 100 tilt-trigger 600000", $"SENTINEL MONITOR main 127.0.0.1 {master.Port} 1",
            "SENTINEL SET main failover-timeout 5000");
    }

    public RedisConnection Client { get; }

    /// <summary>Waits until the Sentinel has read INFO from so many announced replicas whose link is up.</summary>
    public Task AwaitReplicasAsync(int count) => Eventually.HoldsAsync(
        $"the Sentinel lists {count} replicas",
        () => Client.Run("SENTINEL REPLICAS main") is var list && list.StartsWith($"*{count}\r", StringComparison.Ordinal) &&
            list.Split("\r\n").Count(word => word == "ok") == count);

    public void Stop()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Client.Dispose();
        Stop();
        _process.Dispose();
        _ports.Dispose();
        _directory.Dispose();
    }
}
