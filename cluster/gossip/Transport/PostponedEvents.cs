namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>
/// Postpones the end of a connection, and that peer's later events, until the writes received on it are applied. Otherwise a
/// crashed peer's last writes would be lost, or would appear after another node had taken over its keys.
/// </summary>
/// <param name="isBehind">Whether received writes of a peer are still unapplied.</param>
internal sealed class PostponedEvents<TEvent>(Func<ushort, bool> isBehind)
{
    private readonly Dictionary<ushort, Queue<(TEvent Event, bool IsDisconnect)>> _events = [];

    /// <returns>False if the event is to be handled now.</returns>
    public bool TryAdd(ushort node, TEvent happened, bool isDisconnect)
    {
        if (isDisconnect && isBehind(node))
        {
            _events.TryAdd(node, new(capacity: 1));
        }

        Queue<(TEvent, bool)>? events = _events.GetValueOrDefault(node);
        events?.Enqueue((happened, isDisconnect));
        return events is not null;
    }

    /// <summary>Takes the next event that need not wait any longer.</summary>
    public bool TryTake(out TEvent? happened)
    {
        foreach ((ushort node, Queue<(TEvent Event, bool IsDisconnect)> events) in _events)
        {
            if (!(events.Peek().IsDisconnect && isBehind(node)))
            {
                happened = events.Dequeue().Event;
                if (events.Count == 0)
                {
                    _events.Remove(node);
                }

                return true;
            }
        }

        happened = default;
        return false;
    }
}
