using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A real process with thousands of clients that read nothing stays within its limit, and serves a client that does read.
/// </summary>
[TestClass]
[TestCategory(Tier.Extended)]
[OSCondition(OperatingSystems.Linux)]
public sealed class StalledClientTests
{
    private const int LimitMegabytes = 256;
    private const int Clients = 2000;
    private const int Elements = 5000;
    private const int TcpMaxSegment = 2;

    private static readonly string Value = new('v', 1000);

    [TestMethod]
    public Task LargeReplies() => RunAsync(new CommandBuffer().Add("LRANGE", "list", "0", "-1"));

    [TestMethod]
    public Task LongPipelines() => RunAsync(new CommandBuffer().Repeat(40_000, "LINDEX", "list", "0"));

    [TestMethod]
    public Task OpenTransactions() => RunAsync(new CommandBuffer().Add("MULTI").Repeat(500, "SET", "key", Value));

    private static async Task RunAsync(CommandBuffer unread)
    {
        using var directory = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = directory.Path,
            Environment = new Dictionary<string, string> { ["MAREKVS_MEMORY_LIMIT"] = $"{LimitMegabytes}mb" },
        });
        using RespClient healthy = node.Connect();
        for (int i = 0; i < Elements / 100; i++)
        {
            Assert.IsFalse(healthy.Call(["RPUSH", "list", .. Enumerable.Repeat(Value, 100)]).IsError);
        }

        List<Socket> stalled = [];
        try
        {
            while (stalled.Count < Clients)
            {
                stalled.Add(Stall(node, unread.Written));
            }

            Assert.AreEqual("OK", healthy.Call("SET", "key", Value).Text);
            RespReply list = healthy.Call("LRANGE", "list", "0", "-1");
            Assert.IsFalse(list.IsError);
            Assert.HasCount(Elements, list.Items);

            using var process = Process.GetProcessById(node.ProcessId);
            Assert.IsLessThan(LimitMegabytes, process.PeakWorkingSet64 >> 20);
            Assert.DoesNotContain(nameof(OutOfMemoryException), node.Log);
        }
        finally
        {
            stalled.ForEach(static socket => socket.Dispose());
        }
    }

    /// <summary>Connects, and sends as much as the socket takes.</summary>
    private static Socket Stall(NodeProcess node, ReadOnlySpan<byte> commands)
    {
        var socket = new Socket(node.Resp.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };

        // With loopback's large segments, the kernel would buffer megabytes of replies for each client.
        int segmentBytes = 536;
        socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpMaxSegment, MemoryMarshal.AsBytes(new ReadOnlySpan<int>(in segmentBytes)));
        socket.Connect(node.Resp);
        socket.Blocking = false;
        socket.Send(commands, SocketFlags.None, out _);
        return socket;
    }
}
