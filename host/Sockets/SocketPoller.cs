using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Marekvs.Host.Sockets;

/// <summary>
/// A thread that waits for the sockets of clients and runs their commands, in rounds: each connection that is ready has a
/// turn, and the replies of several go out together.
/// </summary>
/// <remarks>Kestrel's transport, which serves where there is no epoll, reads each socket once more to find it empty, and
/// knows no rounds. Commands that run in a row find their code in the processor's cache, which a send clears.</remarks>
internal sealed class SocketPoller : IDisposable
{
    /// <summary>So many connections wait with their replies at most: their clients have nothing to do meanwhile.</summary>
    private const int RepliesMax = 12;

    /// <summary>Looks at the sockets before the thread sleeps, about a microsecond apart.</summary>
    private const int PollsMax = 30;

    private const int SpinsPerPoll = 20;

    [ThreadStatic]
    private static SocketPoller? _current;

    private readonly Epoll _epoll = new();
    private readonly PollBackoff _backoff = new();
    private readonly ConcurrentDictionary<int, PolledConnection> _connections = new();
    private readonly Queue<Action> _replies = new(RepliesMax);
    private readonly Queue<Action> _unfinished = new();
    private int _lastDescriptor;
    private bool _isDisposed;

    /// <summary>Starts the thread.</summary>
    public SocketPoller(int index)
    {
        Index = index;
        new Thread(Run) { Name = $"sockets-{index}", IsBackground = true }.UnsafeStart();
    }

    /// <summary>The one whose thread this is, or null.</summary>
    public static SocketPoller? Current => _current;

    public int Index { get; }

    /// <summary>The number of this round; for its own thread.</summary>
    public int Round { get; private set; }

    /// <summary>How often it has gone from one connection to another; for its own thread.</summary>
    public int Switches { get; private set; }

    /// <summary>Whether other connections run before replies go out; for its own thread.</summary>
    public bool GathersReplies { get; private set; }

    /// <summary>Goes on when they have.</summary>
    public Later WhenRepliesGoOut() => new(GathersReplies ? _replies : null);

    /// <summary>Goes on at the end of the next round, which waits for nobody.</summary>
    public Later WhenOthersHaveRun() => new(_unfinished);

    /// <summary>Takes over a socket that has had no asynchronous operation.</summary>
    /// <exception cref="Win32Exception">The system watches no more.</exception>
    public PolledConnection Add(Socket socket)
    {
        socket.Blocking = false;
        var connection = new PolledConnection(socket, this);
        _connections[connection.Descriptor] = connection;
        try
        {
            _epoll.Watch(socket);
            return connection;
        }
        catch
        {
            Remove(connection);
            throw;
        }
    }

    /// <summary>Forgets a connection, before its socket is closed.</summary>
    /// <returns>False when it was forgotten already.</returns>
    public bool Remove(PolledConnection connection) => _connections.TryRemove(new(connection.Descriptor, connection));

    /// <summary>Lets the thread end after its round.</summary>
    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            _epoll.Wake();
        }
    }

    private void Run()
    {
        _current = this;
        TimeSlice.Shorten();
        using (_epoll)
        {
            for (bool goesOn = true; goesOn || _unfinished.Count > 0; Round++)
            {
                int unfinished = _unfinished.Count;
                goesOn &= Serve(unfinished == 0 ? Wait() : _epoll.Wait(blocks: false));
                for (; unfinished > 0; unfinished--)
                {
                    _unfinished.Dequeue()();
                }
            }
        }
    }

    /// <returns>How many events there are.</returns>
    private int Wait()
    {
        int count = 0;
        if (_backoff.TakeTurn())
        {
            for (int polls = 0; polls < PollsMax && (count = _epoll.Wait(blocks: false)) == 0; polls++)
            {
                Thread.SpinWait(SpinsPerPoll);
            }

            _backoff.Note(hasFound: count > 0);
        }

        return count > 0 ? count : _epoll.Wait(blocks: true);
    }

    /// <returns>False when this round was the last.</returns>
    private bool Serve(int count)
    {
        bool goesOn = true;
        for (int i = 0; i < count; i++)
        {
            (int descriptor, SocketEvents events) = _epoll[i];
            goesOn &= descriptor != Epoll.Woken;
            Switches += descriptor == _lastDescriptor ? 0 : 1;
            _lastDescriptor = descriptor;
            GathersReplies = i + 1 < count && _replies.Count < RepliesMax;
            if (_connections.TryGetValue(descriptor, out PolledConnection? connection))
            {
                Tell(connection, events);
            }

            while (!GathersReplies && _replies.TryDequeue(out Action? reply))
            {
                reply();
            }
        }

        return goesOn;
    }

    private static void Tell(PolledConnection connection, SocketEvents events)
    {
        try
        {
            connection.Tell(events);
        }
        catch (OutOfMemoryException)
        {
            // There was not even memory to pass a failure on. The other connections of this thread go on.
            connection.ShutDown();
        }
    }

    /// <summary>A later moment on the same thread, to be awaited.</summary>
    /// <param name="queue">Where to wait; null to go on at once.</param>
    public readonly struct Later(Queue<Action>? queue) : INotifyCompletion
    {
        public bool IsCompleted => queue is null;

        public Later GetAwaiter() => this;

        public void OnCompleted(Action continuation) => queue!.Enqueue(continuation);

        public void GetResult()
        {
        }
    }
}
