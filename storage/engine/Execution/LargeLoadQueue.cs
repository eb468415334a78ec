using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Admits calls that load much from the store in their order of arrival, while the admitted ones are within a limit.</summary>
/// <remarks>An admitted call may go on to wait for a script, a checkpoint or a peer, and those for a call in this queue. So an admission
/// stops counting after <see cref="ExpiresAfter"/>. The lock is a leaf lock.</remarks>
internal sealed class LargeLoadQueue(Func<long> bytesMax, CallCounts counts, TimeProvider time)
{
    private static readonly TimeSpan ExpiresAfter = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly LinkedList<Place> _waiting = new();
    private readonly LinkedList<Place> _admitted = new();
    private long _admittedBytes;
    private ITimer? _timer;

    /// <summary>Gives a parked call its <see cref="CallTicket.LargeLoad"/>.</summary>
    /// <returns>False if it has to wait. It is resumed when it is admitted.</returns>
    public bool TryEnter(CallTicket ticket, long bytes)
    {
        var place = new Place(this, ticket, bytes);
        lock (_lock)
        {
            ticket.LargeLoad = place;
            AdmitWaiting();
            if (_admittedBytes < bytesMax())
            {
                Admit(place);
                return true;
            }

            // A pinned key would also keep what admitted calls load into it.
            ticket.ReleaseSupplies();
            _waiting.AddLast(place.Node);
            counts.AddParked(1);
            _timer ??= time.CreateTimer(_ => OnTimer(), state: null, ExpiresAfter, ExpiresAfter / 4);
            return false;
        }
    }

    private void Leave(Place place)
    {
        lock (_lock)
        {
            Remove(place);
            AdmitWaiting();
        }
    }

    private void OnTimer()
    {
        lock (_lock)
        {
            AdmitWaiting();
        }
    }

    private void AdmitWaiting()
    {
        while (_admitted.First?.Value is { } oldest && time.GetElapsedTime(oldest.AdmittedAt) >= ExpiresAfter)
        {
            Remove(oldest);
        }

        while (_admittedBytes < bytesMax() && _waiting.First?.Value is { } next)
        {
            Remove(next);
            Admit(next);
            next.Ticket.Resume();
        }

        if (_waiting.Count == 0)
        {
            _timer?.Dispose();
            _timer = null;
        }
    }

    private void Admit(Place place)
    {
        _admitted.AddLast(place.Node);
        _admittedBytes += place.Bytes;
        place.AdmittedAt = time.GetTimestamp();
    }

    private void Remove(Place place)
    {
        _admittedBytes -= place.Node.List == _admitted ? place.Bytes : 0;
        counts.AddParked(place.Node.List == _waiting ? -1 : 0);
        place.Node.List?.Remove(place.Node);
    }

    /// <summary>A call's place among the waiting or the admitted.</summary>
    internal sealed class Place(LargeLoadQueue queue, CallTicket ticket, long bytes)
    {
        public CallTicket Ticket => ticket;

        public long Bytes => bytes;

        public long AdmittedAt { get; set; }

        public LinkedListNode<Place> Node => field ??= new LinkedListNode<Place>(this);

        public void Leave() => queue.Leave(this);
    }
}
