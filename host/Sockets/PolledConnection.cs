using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Marekvs.Host.Sockets;

/// <summary>The connection of a client whose socket a <see cref="SocketPoller"/> watches.</summary>
internal sealed class PolledConnection(Socket socket, SocketPoller poller) : SocketConnection(socket)
{
    private const int DiscardedBytesMax = 1024 * 1024;

    private readonly SocketReader _reader = new(socket);
    private readonly SocketWriter _writer = new(socket);

    public int Descriptor { get; } = (int)socket.Handle;

    public SocketPoller Poller => poller;

    public override PipeReader Input => _reader;

    public override PipeWriter Output => _writer;

    /// <summary>Lets go on what waits for the socket. An event that is none of its own does no harm.</summary>
    public void Tell(SocketEvents events)
    {
        bool isClosed = (events & (SocketEvents.Failed | SocketEvents.HungUp | SocketEvents.InputEnded)) != 0;
        if (isClosed || events.HasFlag(SocketEvents.Writable))
        {
            _writer.Tell(SocketNews.Ready);
        }

        if (isClosed || events.HasFlag(SocketEvents.Readable))
        {
            _reader.Tell(isClosed ? SocketNews.Closed : SocketNews.Ready);
        }
    }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        _writer.Complete();
        _reader.Complete();
        ShutDown();
    }

    public override ValueTask DisposeAsync()
    {
        if (poller.Remove(this))
        {
            Abort();
            DiscardUnread();
            Socket.Dispose();
        }

        return base.DisposeAsync();
    }

    /// <summary>A socket that is closed with unread bytes resets, and drops the last replies.</summary>
    private void DiscardUnread()
    {
        Span<byte> room = stackalloc byte[4096];
        int left = DiscardedBytesMax;
        while (left > 0 && Socket.Receive(room, SocketFlags.None, out _) > 0)
        {
            left -= room.Length;
        }
    }
}
