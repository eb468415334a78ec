using System.Threading.Tasks.Sources;

namespace Marekvs.Host.Sockets;

/// <summary>Why an operation should be tried again.</summary>
[Flags]
internal enum SocketNews
{
    None = 0,

    /// <summary>The socket may have bytes, or room for some.</summary>
    Ready = 1,

    /// <summary>The other side has closed or failed.</summary>
    Closed = 2,

    /// <summary>Whoever waits is to go on without.</summary>
    Cancelled = 4,

    /// <summary>This side gives the connection up.</summary>
    Aborted = 8,
}

/// <summary>
/// Reads, or flushes, of one socket, one after the other. Who begins one tries it. If it has to wait, the first to bring
/// news tries again, and goes on with whoever awaits it. So one thread at a time is in an attempt, without a lock, and news
/// that comes during one, or between operations, is kept for the next.
/// </summary>
/// <param name="attempt">Tries, given the news since the last time.</param>
internal sealed class SocketOperation<T>(SocketOperation<T>.Attempt attempt) : IValueTaskSource<T>
{
    private const int Waiting = 1 << 30;

    private ManualResetValueTaskSourceCore<T> _completion;
    private int _state;

    /// <returns>False when it has to wait.</returns>
    public delegate bool Attempt(SocketNews news, out T result);

    public ValueTask<T> RunAsync()
    {
        _completion.Reset();
        return TryOrWait(out T result) ? new(result) : new(this, _completion.Version);
    }

    /// <summary>Tries once.</summary>
    public bool TryRun(out T result) => attempt(
        Volatile.Read(ref _state) == 0 ? SocketNews.None : (SocketNews)(Interlocked.Exchange(ref _state, 0) & ~Waiting), out result);

    /// <summary>Brings news, from any thread.</summary>
    public void Tell(SocketNews news)
    {
        if (Interlocked.Or(ref _state, (int)news) != Waiting)
        {
            return;
        }

        T result;
        try
        {
            if (!TryOrWait(out result))
            {
                return;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or OutOfMemoryException or ObjectDisposedException)
        {
            _completion.SetException(e);
            return;
        }

        _completion.SetResult(result);
    }

    T IValueTaskSource<T>.GetResult(short token) => _completion.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<T>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<T>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags & ~ValueTaskSourceOnCompletedFlags.UseSchedulingContext);

    private bool TryOrWait(out T result)
    {
        while (!TryRun(out result))
        {
            if (Interlocked.CompareExchange(ref _state, Waiting, 0) == 0)
            {
                return false;
            }
        }

        return true;
    }
}
