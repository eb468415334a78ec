using Marekvs.Cluster.Gossip.Replication;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>A subscriber's requests from <see cref="CacheRefreshes"/>. Each waits for its writes, and then for their changes to be pushed.
/// </summary>
internal sealed class RefreshQueue(ReadOptions options)
{
    private readonly List<(UpdateMessage Request, long Until)> _waiting = [];
    private readonly List<UpdateMessage> _applied = [];
    private readonly Queue<(UpdateMessage Request, long Behind)> _queued = new();
    private readonly HashSet<long> _ids = [];

    /// <summary>A request beyond the limit is ignored, and the subscriber repeats it.</summary>
    public void Add(UpdateMessage request, long now)
    {
        if (_ids.Count < options.SurveysMax && _ids.Add(request.Id))
        {
            _waiting.Add((request, now + options.AnswerMilliseconds));
        }
    }

    /// <summary>Finds the requests whose writes are applied. The journal has to be read for changes afterwards.</summary>
    public void FindApplied(CausalBarrier barrier, long now)
    {
        for (int i = _waiting.Count - 1; i >= 0; i--)
        {
            (UpdateMessage request, long until) = _waiting[i];
            if (barrier.Await(request.Writes) && (request.Cut is null || barrier.Await(request.Cut)))
            {
                _applied.Add(request);
                _waiting.RemoveAt(i);
            }
            else if (now >= until)
            {
                _ids.Remove(request.Id);
                _waiting.RemoveAt(i);
            }
        }
    }

    /// <summary>Queues those behind the changes noted so far.</summary>
    public void Enqueue(long behind)
    {
        foreach (UpdateMessage request in _applied)
        {
            _queued.Enqueue((request, behind));
        }

        _applied.Clear();
    }

    /// <returns>The next request whose changes have been pushed, or null.</returns>
    public UpdateMessage? TakeDue(long pushed) =>
        _queued.TryPeek(out (UpdateMessage Request, long Behind) first) && first.Behind <= pushed && _ids.Remove(first.Request.Id)
            ? _queued.Dequeue().Request
            : null;
}
