using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Marekvs.Host.Sockets;

/// <summary>Receives from a socket that does not block, and only when a read asks for more.</summary>
internal sealed class SocketReader : PipeReader
{
    private readonly Socket _socket;
    private readonly SocketOperation<ReadResult> _read;
    private readonly ReceivedBytes _received = new();
    private SocketNews _known;
    private bool _isExamined = true;
    private bool _hasEnded;

    public SocketReader(Socket socket) => (_socket, _read) = (socket, new(Attempt));

    /// <inheritdoc cref="ReceivedBytes.SegmentLimit"/>
    public void LimitSegments(Func<int> bytes) => _received.SegmentLimit = bytes;

    public void Tell(SocketNews news) => _read.Tell(news);

    /// <remarks>A read that waits is ended by <see cref="CancelPendingRead"/>, not by the token.</remarks>
    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) => _read.RunAsync();

    public override bool TryRead(out ReadResult result) => _read.TryRun(out result);

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _isExamined = _received.EndsAt(examined);
        _received.Consume(consumed);
    }

    public override void CancelPendingRead() => Tell(SocketNews.Cancelled);

    public override void Complete(Exception? exception = null) => Tell(SocketNews.Aborted);

    private bool Attempt(SocketNews news, out ReadResult result)
    {
        _known |= news;
        if (_known.HasFlag(SocketNews.Aborted))
        {
            throw new ConnectionAbortedException();
        }

        if ((_known & (SocketNews.Ready | SocketNews.Closed)) != 0 && !_hasEnded)
        {
            Receive();
        }

        bool isCancelled = news.HasFlag(SocketNews.Cancelled);
        bool isDone = !_isExamined || _hasEnded || isCancelled;
        result = isDone ? new ReadResult(_received.All, isCancelled, _hasEnded) : default;
        return isDone;
    }

    private void Receive()
    {
        Span<byte> room = _received.GetRoom();
        int bytes = _socket.Receive(room, SocketFlags.None, out SocketError error);
        _received.Add(bytes);
        if (error is not (SocketError.Success or SocketError.WouldBlock))
        {
            throw new ConnectionResetException(new SocketException((int)error).Message);
        }

        _isExamined &= bytes == 0;
        _hasEnded = bytes == 0 && error == SocketError.Success;

        // With less than was asked for the socket is empty, and more will be told of: no second call has to find that out.
        if (bytes < room.Length)
        {
            _known &= ~SocketNews.Ready;
        }
    }
}
