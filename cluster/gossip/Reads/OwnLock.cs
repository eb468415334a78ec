using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>A lock or barrier that this node has requested.</summary>
internal sealed class OwnLock(Fence call, LockRequest request, long until)
{
    /// <summary>Its call. Barriers on the same keys that begin together have several.</summary>
    public List<Fence> Calls { get; } = [call];

    public LockRequest Request => request;

    /// <summary>False for a blind write, which only waits for its turn.</summary>
    public bool AsksPeers { get; init; }

    /// <summary>Whether it keeps other nodes from writing.</summary>
    public bool Excludes => AsksPeers && !request.IsBarrier;

    public bool IsAcquired { get; set; }

    public List<ushort> Participants { get; } = [];

    /// <summary>Participants that have not granted it, and when each is asked again.</summary>
    public SortedList<ushort, long> Awaited { get; } = [];

    /// <summary>The last write of each participant to its partitions.</summary>
    public List<(ushort Node, long Position)> Writes { get; } = [];

    /// <summary>How far the participants have the writes of other regions.</summary>
    public List<Dot> RegionProgress { get; } = [];

    public long Until => until;

    public void Involve(ushort node)
    {
        if (AsksPeers && !Participants.Contains(node))
        {
            Participants.Add(node);
            Awaited.Add(node, 0);
        }
    }

    public void Drop(ushort node)
    {
        Participants.Remove(node);
        Awaited.Remove(node);
        Writes.RemoveAll(write => write.Node == node);
    }
}
