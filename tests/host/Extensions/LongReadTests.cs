using Marekvs.Abstractions.Hosting;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Extensions;

[TestClass]
public sealed class LongReadTests : IAsyncDisposable
{
    private readonly NodeRunner _node = new();
    private readonly TaskCompletionSource<CancellationToken> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _end = new();

    public LongReadTests() => _node.Probe.Read = async (reply, cancellation) =>
    {
        reply.Array(1);
        _started.SetResult(cancellation);
        await _end.Task.WaitAsync(cancellation);
        reply.Nil();
    };

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [TestMethod]
    [DataRow("PROBE.READ")]
    [DataRow("PROBE.READKEY k")]
    public async Task Read_HoldsNoLock_AndItsReplyKeepsItsPlace(string command)
    {
        MemoryConnection client = await BeginAsync(command);
        Assert.AreEqual(":1\r\n", await _node.Connect().AskAsync("BAG.PUT k n v", ":1\r\n"));
        _end.SetResult();
        Assert.AreEqual("*1\r\n$-1\r\n+PONG\r\n", await client.ReceiveUntilAsync("PONG\r\n"));
        Assert.AreEqual(0, _node.Keyspace.Statistics.WaitingCalls);
    }

    [TestMethod]
    [DataRow("", "")]
    [DataRow("CLIENT KILL ID 1", "")]
    [DataRow("CLIENT UNBLOCK 1", "-ERR the command was cancelled\r\n+PONG\r\n")]
    [DataRow("CLIENT UNBLOCK 1 ERROR", "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n+PONG\r\n")]
    public async Task Read_WhoseClientLeavesOrIsStopped_IsCancelled(string stop, string expected)
    {
        MemoryConnection client = await BeginAsync("PROBE.READ");
        if (stop.Length == 0)
        {
            client.Leave();
        }
        else
        {
            Assert.AreEqual(":1\r\n", await _node.Connect().AskAsync(stop, ":1\r\n"));
        }

        CancellationToken cancellation = await _started.Task;
        await Eventually.HoldsAsync("the read is cancelled", () => cancellation.IsCancellationRequested);
        if (expected.Length > 0)
        {
            Assert.AreEqual(expected, await client.ReceiveAsync(expected.Length));
        }
    }

    [TestMethod]
    public async Task QueryError_ReplacesTheReply()
    {
        MemoryConnection client = await BeginAsync("PROBE.READ");
        _end.SetException(new QueryException("TRYAGAIN planted"));
        Assert.AreEqual("-TRYAGAIN planted\r\n+PONG\r\n", await client.ReceiveUntilAsync("PONG\r\n"));
    }

    [TestMethod]
    public async Task OtherException_ClosesOnlyItsConnection()
    {
        MemoryConnection client = await BeginAsync("PROBE.READ");
        _end.SetException(new InvalidOperationException("planted"));
        Assert.AreEqual("", await client.ReceiveToEndAsync());
        Assert.AreEqual("+PONG\r\n", await _node.Connect().AskAsync("PING", "+PONG\r\n"));
    }

    private async Task<MemoryConnection> BeginAsync(string command)
    {
        MemoryConnection client = _node.Connect();
        await client.SendAsync($"{command}\r\nPING\r\n");
        await _started.Task.WaitAsync(Eventually.Patience);
        await Eventually.HoldsAsync("the client is blocked", () => _node.Clients.BlockedCount == 1);
        return client;
    }
}
