using Marekvs.Abstractions;

namespace Marekvs.Host.Connections;

/// <summary>One client's part of the <see cref="BufferBudget"/>. Buffers count with their capacity, not with what they contain.</summary>
/// <remarks>The connection's loop writes it, except for <see cref="SetQueued"/>, whose callers hold the lock of the output.
/// Other threads read it.</remarks>
internal sealed class BufferAccount(BufferBudget budget)
{
    private Gauge _input;
    private Gauge _reply;
    private Gauge _queued;
    private int _idleBytes;

    /// <summary>Commands that have been received and have not ended.</summary>
    public long InputBytes => _input.Bytes;

    /// <summary>The part of the input that has had its turn in <see cref="BufferBudget.Requests"/>.</summary>
    public long AdmittedBytes { get; private set; }

    /// <summary>The commands of a large transaction, up to one <see cref="BufferBudget.Share"/>.</summary>
    public long TransactionBytes { get; private set; }

    /// <summary>The reply that is being produced, and those that wait for the client to read.</summary>
    public long OutputBytes => _reply.Bytes + _queued.Bytes;

    /// <summary>The buffers that wait for the client to read.</summary>
    public long QueuedBytes => _queued.Bytes;

    public long Bytes => InputBytes + OutputBytes;

    /// <summary>Whether the input cannot be run: the rest of its command is missing, or it is queued behind a blocked command.</summary>
    public bool IsInputStuck { get; set; }

    /// <summary>Whether its command waits for the store, the replicas or the end of a pause, which is not the client's fault.</summary>
    public bool IsThrottled { get; set; }

    /// <summary>Whether its current command has asked for stalled clients to be evicted. It does so once, since its reply may never fit.
    /// </summary>
    public bool HasReclaimed { get; set; }

    /// <summary>How often all that the client had sent was answered.</summary>
    public long RoundTrips { get; set; }

    public void SetInput(long bytes)
    {
        if (bytes != _input.Bytes)
        {
            budget.CountInput(_input.Set(bytes, budget));
        }
    }

    public void SetAdmitted(long bytes)
    {
        long change = bytes - AdmittedBytes;
        AdmittedBytes = bytes;
        budget.CountAdmitted(change);
    }

    /// <summary>Reports the size of its queued commands.</summary>
    public void SetTransaction(long bytes)
    {
        long counted = Math.Min(bytes, budget.Share);
        if (counted != TransactionBytes)
        {
            budget.CountTransactions(counted - TransactionBytes);
            TransactionBytes = counted;
        }
    }

    public void SetReply(long bytes)
    {
        if (bytes != _reply.Bytes)
        {
            budget.CountOutput(_reply.Set(bytes, budget));
        }
    }

    public void SetQueued(long bytes) => budget.CountOutput(_queued.Set(bytes, budget));

    /// <summary>Asks to keep a reply buffer for reuse, in place of the one kept so far.</summary>
    /// <param name="bytes">Its size beyond that of a new connection's buffer.</param>
    public bool TryKeep(int bytes)
    {
        if (bytes == _idleBytes)
        {
            return true;
        }

        bool fits = budget.CountIdle(bytes - _idleBytes) && bytes <= Limits.ScratchBytesKept;
        _idleBytes = fits ? bytes : 0;
        budget.CountIdle(_idleBytes - bytes);
        return _idleBytes == bytes;
    }

    /// <summary>Ends the wait of a client that is being closed, from any thread.</summary>
    public void CancelWait()
    {
        budget.Requests.CancelWait(this);
        budget.Replies.CancelWait(this);
    }

    /// <summary>The loop has ended. Queued output counts until it is sent or discarded.</summary>
    public void Close()
    {
        SetInput(0);
        SetAdmitted(0);
        SetReply(0);
        TryKeep(0);
        CancelWait();
        budget.Requests.EndTurn(this);
        budget.Replies.EndTurn(this);
    }

    /// <summary>The size of one kind of buffer.</summary>
    private struct Gauge
    {
        private long _capped;

        public long Bytes { get; private set; }

        /// <returns>The change.</returns>
        public long Set(long bytes, BufferBudget total)
        {
            (long change, long capped) = (bytes - Bytes, Math.Min(bytes, total.Share));
            total.CountCapped(capped - _capped);
            (Bytes, _capped) = (bytes, capped);
            return change;
        }
    }
}
