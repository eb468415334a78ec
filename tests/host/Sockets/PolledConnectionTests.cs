using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Marekvs.Host.Sockets;
using Marekvs.Testing;
using Microsoft.AspNetCore.Connections;

namespace Marekvs.Host.Tests.Sockets;

[TestClass]
[OSCondition(OperatingSystems.Linux)]
public sealed class PolledConnectionTests : IAsyncDisposable
{
    /// <summary>More than the system holds for a socket.</summary>
    private const int ManyBytes = 4 * 1024 * 1024;

    private readonly SocketPoller _poller = new(index: 0);
    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveBufferSize = ManyBytes / 32 };
    private readonly Lazy<PolledConnection> _connection;

    public PolledConnectionTests()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _client.Connect(listener.LocalEndpoint);
        Socket accepted = listener.AcceptSocket();
        accepted.SendBufferSize = ManyBytes / 32;
        _connection = new(() => _poller.Add(accepted));
    }

    private PolledConnection Connection => _connection.Value;

    public async ValueTask DisposeAsync()
    {
        await Connection.DisposeAsync();
        _client.Dispose();
        _poller.Dispose();

        // A read goes on where its event came: the tests that follow must not run on the poller's thread.
        await Task.Yield();
    }

    [TestMethod]
    public async Task Read_ConsumedInPiecesAndOftenCancelled_GivesEachByteOnce()
    {
        byte[] sent = RandomBytes();
        PipeReader input = Connection.Input;
        var sending = Task.Run(async () =>
        {
            foreach (byte[] piece in sent.Chunk(4096))
            {
                await _client.SendAsync(piece);
                input.CancelPendingRead();
            }

            _client.Shutdown(SocketShutdown.Send);
        });

        CollectionAssert.AreEqual(sent, await ReadAllAsync());
        await sending;
    }

    /// <summary>Bytes and end are told in one event, and there will be no other.</summary>
    [TestMethod]
    [DataRow(1)]
    [DataRow(16 * 1024)]
    public async Task Read_OfAClientThatEndedBeforeItWasWatched_GivesAllAndEnds(int bytes)
    {
        await _client.SendAsync(new byte[bytes]);
        _client.Shutdown(SocketShutdown.Send);

        Assert.HasCount(bytes, await ReadAllAsync());
    }

    [TestMethod]
    public async Task Read_CancelledBeforehand_ReturnsOnce()
    {
        Connection.Input.CancelPendingRead();

        Assert.IsTrue((await Patiently(Connection.Input.ReadAsync())).IsCanceled);
        Assert.IsFalse(Connection.Input.TryRead(out _));
    }

    [TestMethod]
    public async Task Flush_OfMoreThanTheSystemHolds_EndsOnceTheClientReads()
    {
        byte[] sent = RandomBytes();
        Task<FlushResult> flush = Patiently(Connection.Output.WriteAsync(sent));
        Assert.IsFalse(flush.IsCompleted);

        byte[] received = new byte[sent.Length];
        await using var stream = new NetworkStream(_client);
        await Patiently(stream.ReadAtLeastAsync(received, received.Length));

        Assert.IsFalse((await flush).IsCompleted);
        CollectionAssert.AreEqual(sent, received);
    }

    [TestMethod]
    public async Task Flush_ToAClientThatLeaves_SaysSo()
    {
        Task<FlushResult> flush = Patiently(Connection.Output.WriteAsync(new byte[ManyBytes]));

        _client.Close(timeout: 0);

        Assert.IsTrue((await flush).IsCompleted);
    }

    [TestMethod]
    public async Task Abort_EndsWhatWaits_AndEveryLaterRead()
    {
        Task<ReadResult> read = Patiently(Connection.Input.ReadAsync());
        Task<FlushResult> flush = Patiently(Connection.Output.WriteAsync(new byte[ManyBytes]));

        Connection.Abort();

        Assert.IsTrue((await flush).IsCompleted);
        await Assert.ThrowsAsync<ConnectionAbortedException>(() => read);
        await Assert.ThrowsAsync<ConnectionAbortedException>(() => Patiently(Connection.Input.ReadAsync()));
    }

    [TestMethod]
    public async Task Dispose_WhileTheClientWaitsForRoomToSend_EndsThatWait()
    {
        _client.SendBufferSize = ManyBytes / 32;
        Task<int> sending = _client.SendAsync(new byte[ManyBytes]);

        await Connection.DisposeAsync();

        // Left alone, the system ends it after a minute.
        await Assert.ThrowsAsync<SocketException>(() => sending.WaitAsync(Eventually.Patience / 2, TimeProvider.System));
    }

    [TestMethod]
    public async Task Work_ThatGoesOnWhenOthersHaveRun_LetsWhatArrivesBeServedAndKeepsItsThread()
    {
        async ValueTask<bool> WorkAsync(ValueTask<ReadResult> first)
        {
            Connection.Input.AdvanceTo((await first.ConfigureAwait(false)).Buffer.End);
            ValueTask<ReadResult> next = Connection.Input.ReadAsync();
            await _poller.WhenOthersHaveRun();
            _client.Send([2]);
            while (!next.IsCompleted)
            {
                await _poller.WhenOthersHaveRun();
            }

            return SocketPoller.Current == _poller;
        }

        Task<bool> work = Patiently(WorkAsync(Connection.Input.ReadAsync()));
        await _client.SendAsync(new byte[1]);

        Assert.IsTrue(await work);
    }

    private static Task<T> Patiently<T>(ValueTask<T> operation) =>
        operation.AsTask().WaitAsync(Eventually.Patience, TimeProvider.System);

    private static byte[] RandomBytes()
    {
        byte[] bytes = new byte[ManyBytes];
        new Random(1).NextBytes(bytes);
        return bytes;
    }

    private async Task<byte[]> ReadAllAsync()
    {
        var random = new Random(2);
        List<byte> all = [];
        ReadResult read;
        do
        {
            read = await Patiently(Connection.Input.ReadAsync());
            long length = read.Buffer.Length;
            ReadOnlySequence<byte> taken =
                read.Buffer.Slice(0, read.IsCompleted ? length : Math.Clamp(random.NextInt64(-3 * length, 2 * length), 0, length));
            all.AddRange(taken.ToArray());
            Connection.Input.AdvanceTo(taken.End, read.Buffer.End);
        }
        while (!read.IsCompleted);

        return [.. all];
    }
}
