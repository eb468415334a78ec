using Marekvs.Abstractions.Cluster;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>Warns once of each running member that <see cref="KindAgreement"/> excludes. Neither side connects, so no handshake reports it.</summary>
internal sealed class IncompatibilityLog(ILogger logger)
{
    /// <summary>A member also looks incompatible until gossip has brought the kinds of all members.</summary>
    private const int GraceMilliseconds = 5000;

    private Dictionary<ushort, long> _warnAt = [];

    public void Check(ClusterView view, long now)
    {
        (Dictionary<ushort, long> known, _warnAt) = (_warnAt, []);
        foreach (ClusterMember member in view.Members.Where(static m => m is { IsCompatible: false, State: not (MemberState.Down or MemberState.Left) }))
        {
            long due = known.GetValueOrDefault(member.Origin.Node, now + GraceMilliseconds);
            _warnAt[member.Origin.Node] = now < due ? due : long.MaxValue;
            if (now >= due)
            {
                logger.LogWarning(
                    "Node {Node} exchanges no data with this node, because their record kinds differ. Run the same version and modules on all nodes.",
                    member.Origin.Node);
            }
        }
    }
}
