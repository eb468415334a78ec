using Microsoft.Extensions.Logging;
using static Marekvs.Cluster.Gossip.Identity.AffiliationStage;

namespace Marekvs.Cluster.Gossip.Identity;

/// <summary>
/// Decides which cluster this node belongs to, and which peers belong to the same one.
/// <code>
/// Unaffiliated --hears a node with an ID--> Bootstrapping --has caught up--> Member
/// Unaffiliated --is elected founder: new lineage---------------------------> Member
/// Restored ------hears a node of its lineage: that node's timeline---------> Member
/// Restored ------has a label, or is elected founder: new timeline----------> Member
/// </code>
/// Each step is on disk before it takes effect. Not thread-safe, except for reading <see cref="Current"/>.
/// </summary>
internal sealed class ClusterIdentity
{
    private readonly Func<Affiliation, bool> _save;
    private readonly ILogger _logger;
    private volatile Affiliation _current;

    /// <param name="stored">The affiliation in the data directory.</param>
    /// <param name="options">The settings.</param>
    /// <param name="save">Writes an affiliation durably; false when the disk refuses.</param>
    /// <param name="logger">The log.</param>
    public ClusterIdentity(Affiliation stored, IdentityOptions options, Func<Affiliation, bool> save, ILogger logger)
    {
        (_current, Options, _save, _logger) = (stored, options, save, logger);
        WasMemberAtStart = stored.Stage == Member;
    }

    public IdentityOptions Options { get; }

    public Affiliation Current => _current;

    public bool WasMemberAtStart { get; }

    /// <summary>The timeline that a label demands of a node without a final ID. A label that the backup itself carries is
    /// left over from an earlier restore, and demands nothing.</summary>
    public ulong? RequiredTimeline =>
        Current.IsDecided || Options.RestoreTimeline == Current.Id.Timeline ? null : Options.RestoreTimeline;

    /// <summary>Whether a partition without a replica must stay unavailable because its backup is missing.</summary>
    public bool AwaitsBackups => Current.IsRestoreIncomplete && !Options.GivesUpMissingPartitions;

    /// <summary>Whether a peer is, or may become, part of this node's cluster.</summary>
    public bool Accepts(Affiliation peer) => (Current.Stage, peer.Stage) switch
    {
        _ when peer.IsDecided && RequiredTimeline is ulong timeline && timeline != peer.Id.Timeline => false,
        (Unaffiliated, _) or (_, Unaffiliated) => true,
        (Restored, _) or (_, Restored) => peer.Id.Lineage == Current.Id.Lineage,
        _ => peer.Id == Current.Id,
    };

    /// <summary>Adopts the ID of an accepted peer, if it has a final one and this node does not.</summary>
    public void AdoptFrom(Affiliation peer)
    {
        if (!Current.IsDecided && peer.IsDecided && TryDecide(Current.Stage == Restored ? Member : Bootstrapping, peer.Id))
        {
            _logger.LogInformation("Joining the cluster with ID {Id}", peer.Id);
        }
    }

    /// <summary>Founds a cluster, or a new timeline of the restored one.</summary>
    public void Found(ulong randomBits)
    {
        ClusterId before = Current.Id;
        if (Current.Stage == Unaffiliated && TryDecide(Member, new ClusterId(ClusterId.PartOf(randomBits), 0)))
        {
            _logger.LogInformation("Founded a new cluster with ID {Id}", Current.Id);
        }
        else if (Current.Stage == Restored &&
            TryDecide(Member, before with { Timeline = RequiredTimeline ?? ClusterId.PartOf(randomBits) }))
        {
            _logger.LogWarning(
                "Restored from a backup: the cluster ID is now {Id}. Nodes that still have ID {Before} are refused", Current.Id, before);
        }
    }

    /// <summary>Records the progress of a node that has caught up with its peers.</summary>
    /// <param name="hasSeenAllPartitions">Whether it knows of a replica of every partition.</param>
    public void NoteCaughtUp(bool hasSeenAllPartitions)
    {
        Affiliation next = Current with { Stage = Member, IsRestoreIncomplete = Current.IsRestoreIncomplete && !hasSeenAllPartitions };
        if (next != Current)
        {
            TryEnter(next);
        }
    }

    private bool TryDecide(AffiliationStage stage, ClusterId id) =>
        TryEnter(new Affiliation(stage, id) { IsRestoreIncomplete = id.Timeline != 0 });

    private bool TryEnter(Affiliation next)
    {
        if (!_save(next))
        {
            return false;
        }

        _current = next;
        return true;
    }
}
