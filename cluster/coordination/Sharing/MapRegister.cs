using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Coordination;

/// <summary>What a key of a shared map was last set to.</summary>
/// <param name="Stamp">When.</param>
/// <param name="Node">Where.</param>
/// <param name="Value">To what; null when it was removed.</param>
internal readonly record struct MapRegister(Stamp Stamp, ushort Node, byte[]? Value) : IComparable<MapRegister>
{
    /// <summary>The greater of two stays. Values decide last: a node that lost its directory and whose clock was set
    /// back may give a stamp twice, and the order of arrival must not matter even then.</summary>
    public int CompareTo(MapRegister other)
    {
        int order = (Stamp, Node).CompareTo((other.Stamp, other.Node));
        return order != 0 ? order
            : Value is null || other.Value is null ? (Value is null ? 0 : 1) - (other.Value is null ? 0 : 1)
            : Value.AsSpan().SequenceCompareTo(other.Value);
    }
}
