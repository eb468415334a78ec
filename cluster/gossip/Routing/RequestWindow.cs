namespace Marekvs.Cluster.Gossip.Routing;

/// <summary>
/// Flow control for the commands forwarded to one peer, which has to hold each until it has run. The others wait here in order, because
/// the peer accepts only ascending IDs.
/// </summary>
internal sealed class RequestWindow(RoutingOptions options)
{
    /// <summary>So that one huge, slow command does not hold up all others.</summary>
    private const int RequestsMin = 2;

    private readonly Queue<ulong> _waiting = new();
    private readonly Dictionary<ulong, long> _inFlight = [];
    private long _bytes;

    public void Enqueue(ulong id) => _waiting.Enqueue(id);

    /// <summary>Takes the oldest waiting request if there is room. It may have ended meanwhile.</summary>
    public bool TryTake(out ulong id)
    {
        id = 0;
        return _bytes < options.WindowBytes && _waiting.TryDequeue(out id);
    }

    public void NoteSent(ulong id, int bytes) => _bytes += _inFlight[id] = Math.Min(bytes, 1 + (options.WindowBytes / RequestsMin));

    /// <summary>A request has been answered, or may take any time, like a blocking command.</summary>
    public void Release(ulong id) => _bytes -= _inFlight.Remove(id, out long bytes) ? bytes : 0;
}
