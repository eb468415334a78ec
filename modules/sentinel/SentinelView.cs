using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Sentinel;

/// <summary>
/// The cluster as a Sentinel would tell of it. Every node takes writes, so there is nothing to elect: a node names itself
/// as the master while it serves, else a member that does.
/// </summary>
internal sealed class SentinelView(INodeSettings settings, INodeState node, IClusterTopology cluster, INodePorts ports, MessageHub messages)
{
    private readonly Lock _lock = new();
    private List<ClusterMember> _served = [];

    /// <summary>The names under which clients ask for the master.</summary>
    public IReadOnlyList<string> Names { get; } = settings.Read<IReadOnlyList<string>>("sentinel.names");

    /// <summary>The members of this region that clients could reach, this node first.</summary>
    public IEnumerable<ClusterMember> Members => cluster.View.RegionMembers
        .Where(member => member.IsSelf || (member.State != MemberState.Left && member.RespPort > 0))
        .OrderByDescending(member => member.IsSelf);

    /// <summary>The other members that are Sentinels too.</summary>
    public IEnumerable<ClusterMember> Sentinels => Members.Where(member => !member.IsSelf && SentinelPortOf(member) > 0);

    /// <summary>Where clients are sent; here when nobody serves.</summary>
    public ClusterMember Master => Members.FirstOrDefault(Serves) ?? cluster.View.Self;

    public bool Serves(ClusterMember member) =>
        member.IsSelf ? node.IsReady : member is { State: MemberState.Active, IsCompatible: true };

    /// <summary>A node alone advertises no address: it is where the client has reached it.</summary>
    public string HostOf(ClusterMember member, IClientSession asking) => cluster.IsDistributed && member.Host.Length > 0
        ? member.Host
        : asking.LocalAddress[..asking.LocalAddress.LastIndexOf(':')].Trim('[', ']');

    public int PortOf(ClusterMember member) => ports.ClientPortOf(member, settings.Read<bool>("tls.sentinel"));

    public int SentinelPortOf(ClusterMember member) => ports.PortOf(member, PortRole.Sentinel);

    /// <summary>Publishes a switch for each member that has ceased to serve: any of them may be some client's master, and
    /// one that died cannot say so itself.</summary>
    public void Follow()
    {
        lock (_lock)
        {
            List<ClusterMember> serving = [.. Members.Where(Serves)];
            if (serving is not [ClusterMember master, ..])
            {
                return;
            }

            foreach (ClusterMember gone in _served.ExceptBy(serving.Select(m => m.Origin.Node), m => m.Origin.Node))
            {
                foreach (string name in Names)
                {
                    string text = $"{name} {gone.Host} {PortOf(gone)} {master.Host} {PortOf(master)}";
                    messages.Publish(SubscriptionKind.Channel, "+switch-master"u8, Encoding.UTF8.GetBytes(text));
                }
            }

            _served = serving;
        }
    }
}
