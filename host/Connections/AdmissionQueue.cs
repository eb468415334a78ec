using Marekvs.Abstractions;

namespace Marekvs.Host.Connections;

/// <summary>Clients that wait to grow a buffer. One at a time has the turn, in which its buffer may grow to any size
/// that the heap allows: clients that all hold a part of what they need cannot deadlock.</summary>
/// <remarks>Any thread may call it. The lock is a leaf lock.</remarks>
/// <param name="hasRoom">Whether a client may be admitted. It is called under the lock.</param>
/// <param name="prefersReaders">Whether every other turn goes to the client that is most likely to read its reply, so
/// that it need not wait until thousands that do not have been evicted. The other turns go to the oldest.</param>
internal sealed class AdmissionQueue(Func<BufferAccount, bool> hasRoom, bool prefersReaders)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<Waiter> _waiters = new();
    private volatile int _count;
    private volatile Waiter? _holder;
    private Waiter? _headAtSweep;
    private bool _admitsOldest;
    private int _skipped;

    /// <summary>The clients that wait, without the one that has the turn.</summary>
    public int Count => _count;

    /// <summary>The client that has the turn.</summary>
    public BufferAccount? Holder => _holder?.Account;

    /// <summary>Completes when a client may continue. It then has the turn until <see cref="EndTurn"/>.</summary>
    public Task WaitAsync(BufferAccount account)
    {
        var waiter = new Waiter(account);
        lock (_lock)
        {
            _waiters.AddLast(waiter);
            _count = _waiters.Count;
            AdmitNext();
        }

        return waiter.Task;
    }

    /// <summary>Admits the next client, if this one had the turn.</summary>
    public void EndTurn(BufferAccount account)
    {
        if (Holder != account)
        {
            return;
        }

        lock (_lock)
        {
            if (Holder == account)
            {
                _holder = null;
                AdmitNext();
            }
        }
    }

    /// <summary>Ends the wait of a client that is being closed.</summary>
    public void CancelWait(BufferAccount account)
    {
        lock (_lock)
        {
            for (LinkedListNode<Waiter>? node = _waiters.First; node is not null; node = node.Next)
            {
                if (node.Value.Account == account)
                {
                    EndWait(node);
                    return;
                }
            }
        }
    }

    /// <summary>Gives a waiting client the turn, if that is free and there is room.</summary>
    public void AdmitNext()
    {
        if (_count == 0)
        {
            return;
        }

        lock (_lock)
        {
            if (_holder is null && FindNext() is { } next && hasRoom(next.Value.Account))
            {
                Admit(next);
            }
        }
    }

    /// <summary>Runs once a second, and lets clients continue if the queue has not moved since the last time. A holder
    /// then loses its turn. The number of clients that continue doubles until <see cref="NoteProgress"/>; otherwise
    /// each stalled client would add a second to the wait.</summary>
    /// <param name="mayOvercommit">Whether the first client is admitted even if there is no room.</param>
    public void Sweep(bool mayOvercommit)
    {
        lock (_lock)
        {
            bool isStuck = _headAtSweep is not null && _headAtSweep == (_holder ?? _waiters.First?.Value);
            _skipped = isStuck && _holder is not null ? Math.Clamp(2 * _skipped, 1, _waiters.Count + 1) : 0;
            if (_skipped > 0)
            {
                _holder = null;
                for (int i = 1; i < _skipped; i++)
                {
                    EndWait(_waiters.First!);
                }
            }
            else if (isStuck && mayOvercommit)
            {
                Admit(_waiters.First!);
            }

            AdmitNext();
            _headAtSweep = _holder ?? _waiters.First?.Value;
        }
    }

    /// <summary>A client that had waited has filled its buffer, so it was slow and not stalled.</summary>
    public void NoteProgress()
    {
        lock (_lock)
        {
            _skipped = 0;
        }
    }

    /// <summary>The oldest waiter, or the newest among those with the most round trips.</summary>
    private LinkedListNode<Waiter>? FindNext()
    {
        if (_admitsOldest || !prefersReaders)
        {
            return _waiters.First;
        }

        LinkedListNode<Waiter>? best = _waiters.Last;
        for (LinkedListNode<Waiter>? node = best; node is not null; node = node.Previous)
        {
            best = node.Value.Account.RoundTrips > best!.Value.Account.RoundTrips ? node : best;
        }

        return best;
    }

    private void Admit(LinkedListNode<Waiter> node)
    {
        Invariant.That(_holder is null, "one client at a time has the turn");
        (_holder, _admitsOldest) = (node.Value, !_admitsOldest);
        EndWait(node);
    }

    private void EndWait(LinkedListNode<Waiter> node)
    {
        Invariant.That(_lock.IsHeldByCurrentThread, "the waiters change under the queue's lock");
        _waiters.Remove(node);
        _count = _waiters.Count;
        node.Value.SetResult();
    }

    private sealed class Waiter(BufferAccount account)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public BufferAccount Account => account;
    }
}
