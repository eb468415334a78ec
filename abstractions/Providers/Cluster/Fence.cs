using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>What a call wants of the other nodes.</summary>
public enum FenceKind
{
    /// <summary>Nothing but that the fences are lifted which they have raised by now.</summary>
    Passage,

    /// <summary>That they do not write while it reads.</summary>
    Shared,

    /// <summary>That they neither write nor read behind a fence while it reads and writes.</summary>
    Exclusive,

    /// <summary>That what they have written so far is visible here. It blocks nobody.</summary>
    Barrier,
}

/// <summary>
/// Lets one call see partitions of several owners at one moment. While it stands no other connected node writes in
/// them, and what they wrote before is in the partitions held here, and in copies that are current for
/// <see cref="Mark"/>.
/// </summary>
/// <param name="kind">What the call wants.</param>
/// <param name="partitions">In rising order.</param>
/// <param name="decided">Called once, by any thread, when it stands or has lapsed.</param>
public sealed class Fence(FenceKind kind, IReadOnlyList<ushort> partitions, Action<Fence> decided)
{
    private volatile bool _isDecided;
    private volatile bool _hasLapsed;

    /// <summary>What the call wants.</summary>
    public FenceKind Kind => kind;

    /// <summary>In rising order.</summary>
    public IReadOnlyList<ushort> Partitions => partitions;

    /// <summary>The keys that the call uses; null for any key of the partitions.</summary>
    public IReadOnlyList<KeyName>? Keys { get; init; }

    /// <summary>The last write of each involved node, as a position in its journal; set before it stands.</summary>
    public IReadOnlyList<(ushort Node, long Position)> Writes { get; set; } = [];

    /// <summary>For a barrier, the timestamp up to which those include all writes to the keys; set before it stands.</summary>
    public Stamp ClosedThrough { get; set; }

    /// <summary>The <see cref="IRegionProgress.Read"/> of all involved nodes, which cached keys include; set before it stands.</summary>
    public IReadOnlyList<Dot> RegionProgress { get; set; } = [];

    /// <summary>Whether it stands or has lapsed.</summary>
    public bool IsDecided => _isDecided;

    /// <summary>Whether it took too long: the call must not run.</summary>
    public bool HasLapsed => _hasLapsed;

    /// <summary>See <see cref="CausalToken.Mark"/>; known once it stands.</summary>
    public long Mark { get; private set; }

    /// <summary>Whether it guarantees everything that another kind does.</summary>
    /// <param name="other">That kind.</param>
    public bool Satisfies(FenceKind other) =>
        kind == other || kind == FenceKind.Exclusive || (kind == FenceKind.Shared && other != FenceKind.Exclusive);

    /// <summary>The call may run.</summary>
    /// <param name="mark">Stands for all that was written in the partitions.</param>
    public void Stand(long mark)
    {
        Mark = mark;
        Decide();
    }

    /// <summary>Others wait for the call no longer.</summary>
    public void Lapse()
    {
        _hasLapsed = true;
        Decide();
    }

    private void Decide()
    {
        if (!_isDecided)
        {
            _isDecided = true;
            decided(this);
        }
    }
}
