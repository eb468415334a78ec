namespace Marekvs.Cluster.Gossip.Transport;

/// <summary>
/// Postpones the end of a connection, and that peer's later events, until the writes received on it are applied. Otherwise a
/// crashed peer's last writes would be lost, or would appear after another node had taken over its keys.
/// </summary>
/// <param name="isBehind">Whether received writes of a peer are still unapplied.</param>
internal sealed class PostponedEvents<TEvent>(Func<ushort, bool> isBehind)
{
    private readonly Dictionary<ushort, List<TEvent>> _events = [];

    /// <returns>False if the event is to be handled now.</returns>
    public bool TryAdd(ushort node, TEvent happened, bool isDisconnect)
    {
        if (isDisconnect && isBehind(node))
        {
            _events.TryAdd(node, []);
        }

        List<TEvent>? events = _events.GetValueOrDefault(node);
        events?.Add(happened);
        return events is not null;
    }

    /// <summary>Takes the events of a peer that has caught up; null if there is none.</summary>
    public List<TEvent>? TakeDue()
    {
        foreach ((ushort node, List<TEvent> events) in _events)
        {
            if (!isBehind(node))
            {
                _events.Remove(node);
                return events;
            }
        }

        return null;
    }
}
