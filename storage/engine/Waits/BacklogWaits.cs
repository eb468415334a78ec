namespace Marekvs.Storage.Engine;

/// <summary>Writes that wait because peers are too far behind in the journal. When there is room again all of them go on,
/// whoever takes the room first: so every client has a turn in each round, and the journal is beyond its bound by one
/// write of each at most.</summary>
internal sealed class BacklogWaits(JournalLog journal)
{
    private readonly Queue<CallTicket> _waiting = new();
    private long _bound = long.MaxValue;

    /// <summary>Whether the journal ends beyond its bound.</summary>
    public bool IsExceeded => Volatile.Read(ref _bound) is not long.MaxValue and long bound && journal.End > bound;

    /// <summary>Holds a write back, once. One that has waited for keys was let in before.</summary>
    /// <returns>Whether it is parked.</returns>
    public bool Hold(CallTicket ticket)
    {
        lock (_waiting)
        {
            if (ticket.HasWaitedForPeers || ticket.IsBlocked || !IsExceeded)
            {
                return false;
            }

            ticket.Park();
            ticket.HasWaitedForPeers = true;
            _waiting.Enqueue(ticket);
            return true;
        }
    }

    /// <summary>Moves the bound.</summary>
    public void Throttle(long position)
    {
        lock (_waiting)
        {
            Volatile.Write(ref _bound, position);
            for (int left = IsExceeded ? 0 : _waiting.Count; left > 0; left--)
            {
                _waiting.Dequeue().Resume();
            }
        }
    }
}
