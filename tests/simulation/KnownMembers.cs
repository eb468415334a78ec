namespace Marekvs.Simulation.Tests;

/// <summary>Whom a node knows, as gossip tells it: after a start only itself. The numbers of the others it has written
/// down, as <see cref="Cluster.Gossip.Membership.PeerMemory"/> does.</summary>
/// <param name="self">The node.</param>
internal sealed class KnownMembers(ushort self)
{
    private readonly HashSet<ushort> _met = [self];
    private readonly HashSet<ushort> _left = [];
    private HashSet<ushort> _writtenDown = [];

    /// <summary>Those that it has heard of since it started, and itself.</summary>
    public IReadOnlyCollection<ushort> Met => _met;

    /// <summary>Those that it remembers and has not heard of since.</summary>
    public ushort[] Unmet => [.. _writtenDown.Except(_met).Except(_left)];

    /// <summary>Those that have left for good, and were removed.</summary>
    public ushort[] Removed => [.. _left];

    /// <summary>The node starts.</summary>
    public void Begin()
    {
        Restore(Memory);
        _met.Add(self);
    }

    /// <summary>What is written down.</summary>
    public ushort[] Memory => [.. _met.Union(Unmet)];

    /// <summary>The disk holds something else now: nothing when it was lost, or what a copy says.</summary>
    public void Restore(ushort[] memory)
    {
        _met.Clear();
        _left.Clear();
        _writtenDown = [.. memory];
    }

    /// <summary>Whether another node knows more.</summary>
    public bool Lacks(KnownMembers other)
    {
        foreach (ushort node in other._left)
        {
            if (!_left.Contains(node))
            {
                return true;
            }
        }

        foreach (ushort node in other._met)
        {
            if (!_met.Contains(node) && !_left.Contains(node))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Hears of everybody that another node knows.</summary>
    public void Learn(KnownMembers other)
    {
        _left.UnionWith(other._left);
        _met.UnionWith(other._met);
        _met.ExceptWith(_left);
    }

    /// <summary>A node has left for good.</summary>
    public void Leave(ushort node)
    {
        _left.Add(node);
        _met.Remove(node);
    }
}
