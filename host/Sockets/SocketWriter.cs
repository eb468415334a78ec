using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;

namespace Marekvs.Host.Sockets;

/// <summary>Sends to a socket that does not block. A flush ends when the system has everything, or the other side takes
/// nothing any more.</summary>
internal sealed class SocketWriter : PipeWriter
{
    private const int BufferBytesMin = 64 * 1024;

    private readonly Socket _socket;
    private readonly SocketOperation<FlushResult> _flush;
    private byte[] _buffer = [];
    private int _filled;
    private int _sent;
    private bool _hasEnded;

    public SocketWriter(Socket socket) => (_socket, _flush) = (socket, new(Attempt));

    public void Tell(SocketNews news) => _flush.Tell(news);

    /// <summary>Sends without a copy. No flush may be running. An error is left for the flush of the rest to find.</summary>
    /// <returns>The bytes that the system has taken.</returns>
    public int TrySend(ReadOnlySpan<byte> bytes) => _filled > 0 || _hasEnded ? 0 : _socket.Send(bytes, SocketFlags.None, out _);

    public override Memory<byte> GetMemory(int sizeHint = 0) => WithRoomFor(sizeHint).AsMemory(_filled);

    public override Span<byte> GetSpan(int sizeHint = 0) => WithRoomFor(sizeHint).AsSpan(_filled);

    public override void Advance(int bytes) => _filled += bytes;

    /// <remarks>A flush that waits is ended by <see cref="CancelPendingFlush"/>, not by the token.</remarks>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) => _flush.RunAsync();

    public override void CancelPendingFlush() => Tell(SocketNews.Cancelled);

    public override void Complete(Exception? exception = null) => Tell(SocketNews.Aborted);

    private byte[] WithRoomFor(int bytes)
    {
        int needed = _filled + Math.Max(bytes, 1);
        if (needed > _buffer.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, BufferBytesMin));
            _buffer.AsSpan(0, _filled).CopyTo(larger);
            Replace(larger);
        }

        return _buffer;
    }

    /// <summary>Moves what is left to a smaller buffer, since the other side may never take it.</summary>
    private void Shrink()
    {
        int left = _filled - _sent;
        if (left < _buffer.Length / 2)
        {
            byte[] smaller = ArrayPool<byte>.Shared.Rent(left);
            _buffer.AsSpan(_sent, left).CopyTo(smaller);
            Replace(smaller);
            (_sent, _filled) = (0, left);
        }
    }

    private void Replace(byte[] buffer)
    {
        if (_buffer.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
        }

        _buffer = buffer;
    }

    private bool Attempt(SocketNews news, out FlushResult result)
    {
        _hasEnded |= news.HasFlag(SocketNews.Aborted);
        for (SocketError error = SocketError.Success; error == SocketError.Success && _sent < _filled && !_hasEnded;)
        {
            _sent += _socket.Send(_buffer.AsSpan(_sent.._filled), SocketFlags.None, out error);
            _hasEnded = error is not (SocketError.Success or SocketError.WouldBlock);
        }

        result = new FlushResult(news.HasFlag(SocketNews.Cancelled), _hasEnded);
        if (_sent < _filled && !_hasEnded)
        {
            Shrink();
            return result.IsCanceled;
        }

        (_sent, _filled) = (0, 0);
        Replace([]);
        return true;
    }
}
