using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>Applies the cluster ID to gossip: whose datagrams count, and when this node joins or founds a cluster.</summary>
internal sealed class Admission
{
    private const int RoundsBeforeLog = 12;
    private const long LogEvery = 30_000;

    private readonly MembershipOptions _options;
    private readonly ClusterIdentity _identity;
    private readonly MemberMap _map;
    private readonly ILogger _logger;
    private readonly SeedAnswers _seeds;
    private readonly FounderElection _election;
    private readonly ClusterConflicts _conflicts;
    private readonly ProtocolConflicts _protocols;
    private long _logAt;

    public Admission(MembershipOptions options, ClusterIdentity identity, MemberMap map, ProtocolConflicts protocols, ILogger logger, long now)
    {
        (_options, _identity, _map, _protocols, _logger) = (options, identity, map, protocols, logger);
        _seeds = new SeedAnswers(options.Seeds, options.Resolve);
        _election = new FounderElection(identity, map, _seeds);
        _conflicts = new ClusterConflicts(identity, map, logger);
        _logAt = now + (long)(RoundsBeforeLog * options.Interval.TotalMilliseconds);
    }

    public Affiliation Own => _identity.Current;

    /// <summary>Whether this node may exchange data: it is an established member, or has the cluster's ID and knows one.</summary>
    public bool IsAdmitted => Own.Stage == AffiliationStage.Member || (Own.IsDecided && _map.HasEstablishedPeer);

    /// <summary>See <see cref="ClusterConflicts.RefusalAt"/>.</summary>
    public string? RefusalAt(long now) => _conflicts.RefusalAt(now);

    /// <summary>The candidacy to gossip; null for an established member.</summary>
    public Candidacy? FindCandidacy()
    {
        if (!Own.IsDecided && _map.Self.Address is PeerAddress address)
        {
            _seeds.NoteAdvertised(address);
        }

        return Own.Stage == AffiliationStage.Member ? null : _election.Own;
    }

    /// <summary>Seeds to contact in every round. A sole seed that has lost its disk founds a new cluster unless it hears of this
    /// one within a few rounds.</summary>
    public IEnumerable<PeerAddress> UrgentContacts(List<PeerAddress> live) => IsAdmitted
        ? _options.Seeds.Take(1).Where(first => !live.Contains(first) && _options.Resolve(first).Count == 1)
        : _seeds.Silent;

    /// <summary>See <see cref="SeedAnswers.NoteOwn"/>.</summary>
    public void NoteOwn(PeerAddress from) => _seeds.NoteOwn(from);

    /// <summary>Checks the sender's cluster ID, and adopts it if this node has none.</summary>
    /// <param name="from">The sender.</param>
    /// <param name="body">Its gossip.</param>
    /// <param name="remembersPeers">Whether this node had peers before its start that it has not met since.</param>
    /// <param name="now">Milliseconds.</param>
    public bool TryAccept(PeerAddress from, GossipBody body, bool remembersPeers, long now)
    {
        Affiliation theirs = body.Affiliation;
        if (!_identity.Accepts(theirs))
        {
            _conflicts.Note(from, theirs.Id, isMissedThere: !remembersPeers && body.ListsPeer(_map.Self.Number), now);
            return false;
        }

        if (!IsAdmitted)
        {
            _seeds.NoteAnswer(from);
            _identity.AdoptFrom(theirs);
        }

        return true;
    }

    /// <summary>Founds the cluster when that falls to this node, and else logs what it waits for.</summary>
    /// <param name="hasListened">Whether other candidates and an existing cluster have had time to be heard.</param>
    /// <param name="now">Milliseconds.</param>
    public bool TryFound(bool hasListened, long now)
    {
        bool isLabelledRestore = Own.Stage == AffiliationStage.Restored && _identity.RequiredTimeline is not null;
        if (isLabelledRestore || (!Own.IsDecided && hasListened && _election.IsWon && !_conflicts.IsRecent(now) && !_protocols.HasSeenPeer))
        {
            _identity.Found(_options.Nonce);
            return Own.IsDecided;
        }

        if (!IsAdmitted && now >= _logAt)
        {
            _logAt = now + LogEvery;
            _logger.LogWarning("This node does not serve yet: {Reason}", _protocols.HasSeenPeer
                ? "a node with another peer protocol has answered, so this one waits for that cluster. If it is gone for good, restart this node"
                : _election.DescribeWait());
        }

        return false;
    }
}
