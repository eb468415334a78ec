using Marekvs.Abstractions;

namespace Marekvs.Cluster.Coordination;

/// <summary>The refusals of one call since placement last changed.</summary>
internal sealed class Refusals
{
    private int _count;
    private int _epoch;

    /// <summary>The node that the call has to do without; 0 for none.</summary>
    public ushort Excluded { get; private set; }

    /// <summary>Whether the call is to run on its client's node.</summary>
    public bool AreExhausted => _count >= Limits.ForwardAttemptsMax;

    public void Add(ushort excluded, int epoch)
    {
        Follow(epoch);
        (_count, Excluded) = (_count + 1, excluded);
    }

    /// <summary>Forgets them if placement has changed: a blocked call may outlive any number of coordinators.</summary>
    public void Follow(int epoch)
    {
        if (_epoch != epoch)
        {
            (_count, Excluded, _epoch) = (0, 0, epoch);
        }
    }
}
