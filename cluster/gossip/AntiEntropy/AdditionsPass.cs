using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>
/// Makes repair from one peer join additions before removals. If the peer has writes that no stream brings, all partitions that
/// this node holds in common with it are first compared in rounds that remove nothing and adopt no vector. A moved element is then
/// in both places for a while, and never in neither. The additions of all other writes are left to their streams, and removals wait for those.
/// </summary>
/// <remarks>Nothing is stored: the journal has the additions before the removals, and a repeated pass finds them in place.</remarks>
internal sealed class AdditionsPass(IReplica replica, PeerPartitions shared)
{
    /// <summary>A peer that keeps learning of such writes would delay removals for ever, so they follow after this many passes.</summary>
    private const int PassesMax = 3;

    private readonly HashSet<ushort> _pending = [];

    // The writes whose additions the completed passes have joined, and the same for the running pass.
    private VersionVector _covered = new();
    private VersionVector? _target;
    private int _passes;

    // The origins that this round leaves to their streams, and the gaps that it knows of.
    private HashSet<Origin> _streamed = [];
    private VersionVector _gaps = new();

    /// <summary>Whether a stream or relay is bringing an origin's writes, apart from those in its gap.</summary>
    public Func<Origin, bool> IsStreamed { get; set; } = static _ => false;

    /// <summary>Asks for a write that a stream or relay has yet to bring.</summary>
    public Action<Dot> Hurry { get; set; } = static _ => { };

    public bool IsRunning => _target is not null;

    /// <summary>Whether the current round has completed a partition.</summary>
    public bool HasProgressed { get; private set; }

    /// <summary>A full disk takes only removals, and needs them to recover. A new node has nothing to lose.</summary>
    private bool IsExempt => !replica.IsWritable || shared.IsNewcomer;

    private IEnumerable<ushort> Partitions => replica.Holdings.Held.Members.Where(IsIncluded);

    public bool IsPending(ushort partition) => _pending.Contains(partition);

    /// <summary>Starts over for a new connection, on which the peer may have other data.</summary>
    public void Reset()
    {
        Abandon();
        (_covered, _passes) = (new VersionVector(), 0);
    }

    /// <summary>Ends a pass that is no longer needed, as when another peer has supplied the writes.</summary>
    public void BeginRound()
    {
        HasProgressed = false;
        if (_target is not null && !LacksAdditions(_target))
        {
            Abandon();
        }

        _pending.RemoveWhere(partition => !IsIncluded(partition));
        EndIfComplete();
    }

    /// <summary>Takes the peer's answer to a round's roots, and begins a pass if one is needed.</summary>
    /// <param name="known">See <see cref="VerdictMessage.Known"/>.</param>
    /// <param name="equal">The partitions that do not differ.</param>
    /// <returns>Whether the round may join only additions.</returns>
    public bool TakeVerdict(VersionVector known, IEnumerable<ushort> equal)
    {
        _streamed = [.. known.Entries.Select(static entry => entry.Key).Where(IsStreamed)];
        _gaps = replica.Partitions.Gaps ?? new VersionVector();
        bool wasRunning = IsRunning;
        if (!wasRunning && _passes < PassesMax && LacksAdditions(known))
        {
            (_target, _passes) = (known, _passes + 1);
            _pending.UnionWith(Partitions);
        }

        foreach (ushort partition in IsRunning ? equal : [])
        {
            Complete(partition);
        }

        return wasRunning || IsRunning;
    }

    /// <summary>Finds out whether the streams and relays have delivered their part of a vector. If not, they are asked.</summary>
    public StreamDelivery AwaitStreams(VersionVector seen)
    {
        if (IsExempt)
        {
            return StreamDelivery.Complete;
        }

        (VersionVector applied, VersionVector? gaps) = (replica.Applied, replica.Partitions.Gaps);
        StreamDelivery delivery = StreamDelivery.Complete;
        foreach ((Origin origin, Stamp stamp) in seen.Entries)
        {
            if (stamp <= applied[origin] || !(_streamed.Contains(origin) || IsStreamed(origin)))
            {
                continue;
            }

            bool isAhead = stamp > replica.History.AppliedOf(origin);
            if (gaps?[origin] > _gaps[origin] || (isAhead && !IsStreamed(origin)))
            {
                return StreamDelivery.Interrupted;
            }

            if (isAhead)
            {
                delivery = StreamDelivery.Pending;
                Hurry(new Dot(stamp, origin));
            }
        }

        return delivery;
    }

    /// <summary>The additions of a partition are joined.</summary>
    public void Complete(ushort partition)
    {
        HasProgressed |= _pending.Remove(partition);
        EndIfComplete();
    }

    /// <summary>Every partition has had its turn in a round with removals.</summary>
    public void NoteRemovalsJoined() => _passes = 0;

    private bool IsIncluded(ushort partition) => replica.Holdings.IsHeld(partition) && shared.IsShared(partition);

    private bool LacksAdditions(VersionVector known)
    {
        if (IsExempt)
        {
            return false;
        }

        (VersionVector applied, VersionVector? gaps) = (replica.Applied, replica.Partitions.Gaps);
        var missing = new VersionVector();
        foreach ((Origin origin, Stamp stamp) in known.Entries)
        {
            Stamp through = IsStreamed(origin) ? Stamp.Min(stamp, gaps?[origin] ?? Stamp.Zero) : stamp;
            if (origin != replica.Origin && through > Stamp.Max(applied[origin], _covered[origin]))
            {
                missing.Raise(origin, through);
            }
        }

        return missing.Count > 0 && Partitions.Any(partition => replica.Partitions.IsBehind(partition, missing));
    }

    private void EndIfComplete()
    {
        if (_target is not null && _pending.Count == 0)
        {
            _covered.Join(_target);
            _target = null;
        }
    }

    private void Abandon()
    {
        _target = null;
        _pending.Clear();
    }
}

/// <summary>How far the streams and relays have delivered what a peer has seen.</summary>
internal enum StreamDelivery
{
    Complete,
    Pending,

    /// <summary>One has ended or skipped since the verdict. Only a new round covers its writes, by a pass.</summary>
    Interrupted,
}
