using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Writes that would outgrow the bound of memory. They wait for a checkpoint, after which there is clean data
/// to drop. Who has waited goes on, unless the heap itself has no room left.</summary>
internal sealed class MemoryWaits(KeyspaceData data)
{
    private readonly Queue<CallTicket> _waiting = new();
    private volatile bool _holdsPeers;

    /// <summary>Whether peers are not to be asked for more records until the next checkpoint has ended.</summary>
    public bool HoldsPeers => _holdsPeers;

    /// <summary>Records of a peer were joined into a shard, whose lock is held.</summary>
    public void NoteJoined(Shard shard)
    {
        if (!_holdsPeers && data.Memory.IsExceeded(shard))
        {
            _holdsPeers = true;
            data.Checkpoints.AskNow();
        }
    }

    /// <summary>Holds a write back that comes upon more data than there may be: it waits for a checkpoint, once, and is
    /// then refused where it would take what others need.</summary>
    /// <param name="shard">Where it writes.</param>
    /// <param name="grows">Whether it may add data.</param>
    /// <param name="ticket">The call.</param>
    /// <param name="writer">Receives the refusal.</param>
    /// <returns>Null when the write goes on.</returns>
    public ExecuteOutcome? Hold(Shard shard, bool grows, CallTicket ticket, RespWriter writer)
    {
        if (!ticket.HasWaitedForMemory)
        {
            return data.Memory.IsExceeded(shard) ? Park(ticket) : null;
        }

        // Nothing is dropped for it now: that may be what was brought in for this call.
        if (!grows || !data.Memory.IsFull(shard) || data.Room.HasSome)
        {
            return null;
        }

        writer.Error(RespErrors.OutOfMemory);
        ticket.Finish();
        return ExecuteOutcome.Done;
    }

    private ExecuteOutcome Park(CallTicket ticket)
    {
        ticket.Park();
        ticket.HasWaitedForMemory = true;
        lock (_waiting)
        {
            _waiting.Enqueue(ticket);
        }

        data.Checkpoints.AskNow();
        return ExecuteOutcome.Parked;
    }

    /// <summary>Lets the writes that wait go on.</summary>
    public void Resume()
    {
        _holdsPeers = false;
        lock (_waiting)
        {
            while (_waiting.TryDequeue(out CallTicket? ticket))
            {
                ticket.Resume();
            }
        }
    }
}
