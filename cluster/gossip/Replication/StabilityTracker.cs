using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>
/// Computes the two timestamps that decide what may be purged: up to where the <i>active</i> members, which are
/// connected, have applied everything, and up to where the <i>absent</i> ones can know writes.
/// <code>
/// T = min over active nodes m, over their origins o, of applied_m[o]
/// a retired origin counts only until all active nodes agree on it, and that of an absent member not at all
/// T is no later than the clock of any of them: stamps may be ahead of it, and lives are prolonged by it
/// K = max over absent members of their last contact with any node
/// </code>
/// A writer may have added to a counter after <c>T</c> was reached elsewhere and before it saw the reset itself.
/// Therefore a new <c>T</c> is believed only when this node has applied all that any node had applied when <c>T</c> was
/// made.
/// </summary>
/// <remarks><c>K</c> rises before <c>T</c> stops waiting for a member. When a member returns or is removed, <c>T</c>
/// restarts from zero before <c>K</c> falls. Until the members are known, nothing may be purged.</remarks>
internal sealed class StabilityTracker(IReplica replica, ExchangeFault fault = ExchangeFault.None)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ushort, StatusMessage> _heard = [];
    private readonly LastContacts _contacts = new(replica);

    // Members that a peer or an earlier run has missed. This node may never have heard of them by gossip.
    private readonly HashSet<ushort> _reported = [];
    private HashSet<ushort> _members = [];
    private HashSet<ushort> _removed = [];
    private HashSet<ushort> _active = [];
    private HashSet<ushort> _absent = [];
    private HashSet<Origin> _activeOrigins = [];
    private VersionVector? _awaited;
    private Stamp _candidate;
    private ulong _stable;
    private ulong _absentKnow = Stamp.Latest.Value;
    private volatile bool _isAlone;
    private bool _isNew;
    private bool _isTold;

    /// <summary>Up to here every active node has applied everything.</summary>
    public Stamp Stable => new(Volatile.Read(ref _stable));

    /// <inheritdoc cref="ICluster.AbsentKnowThrough"/>
    public Stamp AbsentKnowThrough => new(Volatile.Read(ref _absentKnow));

    /// <summary>Whether no other node is active.</summary>
    public bool IsAlone => _isAlone;

    /// <summary>The absent members, each with its last contact with any node.</summary>
    public Dictionary<ushort, Stamp> ReadAbsent()
    {
        lock (_lock)
        {
            return _absent.ToDictionary(static node => node, _contacts.Of);
        }
    }

    /// <summary>Takes over what <see cref="ReadAbsent"/> returned in an earlier run, before any connection.</summary>
    public void Restore(IReadOnlyDictionary<ushort, Stamp> absent)
    {
        lock (_lock)
        {
            foreach ((ushort node, Stamp contact) in absent)
            {
                _reported.Add(node);
                _contacts.Restore(node, contact);
            }
        }
    }

    /// <summary>Sets the other members.</summary>
    /// <param name="members">Every node that may hold data, connected or not.</param>
    /// <param name="active">Those that are waited for.</param>
    /// <param name="removed">Nodes that an operator has removed, which peers may still list.</param>
    public void SetMembers(IEnumerable<ushort> members, IEnumerable<ushort> active, IEnumerable<ushort> removed)
    {
        lock (_lock)
        {
            (_members, _removed, _isTold) = ([.. members], [.. removed], true);
            Classify([.. active]);
        }
    }

    /// <summary>Notes that this node is connected to a member, or was until now.</summary>
    public void NoteContact(ushort node)
    {
        lock (_lock)
        {
            _contacts.Note(node);
        }
    }

    /// <summary>Reports the last contacts, for a status.</summary>
    public ContactReport ReportContacts(Func<ushort, bool> isConnected)
    {
        lock (_lock)
        {
            return _contacts.Report(_active.Concat(_absent).Where(node => !isConnected(node)));
        }
    }

    /// <summary>A node reports what it has applied.</summary>
    public void Hear(StatusMessage status)
    {
        lock (_lock)
        {
            _heard[status.Origin.Node] = status;
            _contacts.Merge(status.Contacts, _active.Concat(_absent));
            _reported.UnionWith(status.Contacts.Disconnected);
            _isNew = true;
        }
    }

    /// <summary>Whether an origin writes among the active nodes, or has written all it ever will and all have it. One whose
    /// node is away may have written what nobody here knows.</summary>
    public bool IsActive(Origin origin)
    {
        lock (_lock)
        {
            return !_absent.Contains(origin.Node) && (IsAlone || _activeOrigins.Contains(origin));
        }
    }

    /// <summary>Draws the conclusions from what was heard.</summary>
    public void Advance()
    {
        lock (_lock)
        {
            if (!_isNew || !_isTold || IsAlone || !_active.All(_heard.ContainsKey))
            {
                return;
            }

            Classify(_active);
            _isNew = false;
            Volatile.Write(ref _absentKnow, LastContactWithAbsent().Value);

            VersionVector own = replica.Applied;
            List<VersionVector> vectors = [own, .. _active.Select(node => _heard[node].Applied)];
            HashSet<Origin> writers = [replica.Origin, .. _active.Select(node => _heard[node].Origin)];
            var agreed = new HashSet<Origin>(writers);
            Stamp least = _active.Select(node => _heard[node].ExpiredThrough).Append(replica.ExpiredThrough).Min();
            var all = new VersionVector();
            vectors.ForEach(all.Join);
            all.Forget(IsOfAbsent);
            foreach (Origin origin in all.Entries.Select(entry => entry.Key).Concat(writers.Where(writer => all[writer] == Stamp.Zero)))
            {
                (Stamp low, Stamp high) = (Stamp.Latest, Stamp.Zero);
                foreach (VersionVector vector in vectors)
                {
                    Stamp stamp = vector[origin];
                    (low, high) = (stamp < low ? stamp : low, Stamp.Max(high, stamp));
                }

                if (low == high && !writers.Contains(origin))
                {
                    agreed.Add(origin);
                }
                else
                {
                    least = low < least ? low : least;
                }
            }

            _activeOrigins = agreed;
            Believe(own, vectors, least);
        }
    }

    /// <summary>Divides the members into active and absent ones. A member that only a peer knows is absent.</summary>
    private void Classify(HashSet<ushort> active)
    {
        _reported.ExceptWith(_removed);
        HashSet<ushort> absent = [.. _reported.Concat(_members).Except(active)];
        absent.Remove(replica.Origin.Node);
        if (!active.SetEquals(_active) || !absent.SetEquals(_absent))
        {
            _isAlone &= active.Count == 0;
            if ((!active.IsSubsetOf(_active) || !_absent.IsSubsetOf(absent)) && fault != ExchangeFault.KeepStability)
            {
                BeginAnew(active.Except(_active));
            }

            // A removed member cannot report what it has passed on to those that are still absent.
            foreach (ushort gone in _active.Concat(_absent).Except(active).Except(absent))
            {
                foreach (ushort node in absent)
                {
                    _contacts.Raise(node, _contacts.Of(gone));
                }
            }

            (_active, _absent, _isNew) = (active, absent, true);
        }

        // It falls only when all active nodes have reported their contacts.
        Stamp known = Stamp.Max(LastContactWithAbsent(), active.Count == 0 ? Stamp.Zero : AbsentKnowThrough);
        Volatile.Write(ref _absentKnow, known.Value);
        _isAlone = active.Count == 0;
    }

    private Stamp LastContactWithAbsent() => _absent.Select(_contacts.Of).DefaultIfEmpty().Max();

    /// <summary>Such a write concerns only what its writer knows, and nothing of that is purged.</summary>
    private bool IsOfAbsent(Dot dot) => _absent.Contains(dot.Origin.Node);

    /// <summary>Nothing is known to be applied everywhere until nodes that were not counted have reported.</summary>
    private void BeginAnew(IEnumerable<ushort> returned)
    {
        foreach (ushort node in returned)
        {
            _heard.Remove(node);
        }

        _awaited = null;
        _activeOrigins = [];
        Volatile.Write(ref _stable, 0);
    }

    private void Believe(VersionVector own, List<VersionVector> vectors, Stamp least)
    {
        // What nobody has any more, its holder having lost its disk, is not waited for.
        if (_awaited is not null && _awaited.Entries.All(awaited =>
            own.Covers(new Dot(awaited.Value, awaited.Key)) || _absent.Contains(awaited.Key.Node) ||
            own[awaited.Key] == vectors.Max(vector => vector[awaited.Key])))
        {
            Volatile.Write(ref _stable, Math.Max(_stable, _candidate.Value));
            _awaited = null;
        }

        if (_awaited is null && least.Value > _stable)
        {
            _candidate = least;
            _awaited = new VersionVector();
            vectors.ForEach(_awaited.Join);
        }
    }
}
