using System.Security.Cryptography;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Placement;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>Makes views out of what is known of the members; placement is computed anew only when it can differ.
/// </summary>
/// <param name="clusterName">Part of the members' identities.</param>
/// <param name="replicas">Copies of every partition.</param>
/// <param name="regions">Decides the region of each member.</param>
/// <param name="removed">Knows the removed nodes.</param>
internal sealed class ViewBuilder(string clusterName, int replicas, RegionAgreement regions, RemovedMembers removed)
{
    private readonly Dictionary<ushort, string> _ids = [];
    private List<Placed> _placed = [];
    private HashSet<string> _scattered = [];
    private ClusterView? _view;

    /// <summary>The view now; the same number as before when nothing but the times changed.</summary>
    public ClusterView Build(
        MemberMap map, Liveness liveness, IReadOnlyCollection<ushort> unmet, ushort[] departed, long now)
    {
        ClusterMember[] members = [.. map.Records.Zip(regions.Resolve(), (record, region) => Describe(record, region, map, liveness, now))];

        // All nodes have to place alike: one that cannot use blocks of coordinators decides for its region.
        HashSet<string> scattered =
        [
            .. members.Where((m, i) => m.State is not (MemberState.Joining or MemberState.Left) && !map.Records[i].Gathers).Select(m => m.Region),
        ];
        if (_view is not null && scattered.SetEquals(_scattered) && unmet.SequenceEqual(_view.Unmet) && removed.Nodes.SequenceEqual(_view.Removed) &&
            departed.SequenceEqual(_view.Departed) &&
            members.Select(Timeless).SequenceEqual(_view.Members.Select(Timeless)))
        {
            return _view = _view with { Members = members };
        }

        (List<Placed> previous, _placed, _scattered) = (_placed, [], scattered);
        ClusterView view = RegionPlacement.ViewOf(
            (_view?.Number ?? 0) + 1, members, replicas, (region, nodes) => Place(nodes, !scattered.Contains(region), previous));
        return _view = view with { Unmet = [.. unmet], Departed = departed, Removed = [.. removed.Nodes] };
    }

    private static ClusterMember Timeless(ClusterMember member) => member with { HeardAt = 0 };

    private OwnerTable Place(PlacementNode[] nodes, bool gathers, List<Placed> previous)
    {
        Placed? placed = _placed.Concat(previous).FirstOrDefault(known => known.Gathers == gathers && known.Nodes.SequenceEqual(nodes));
        if (placed is null)
        {
            OwnerTable owners = Rendezvous.Place(nodes, replicas);
            placed = new Placed(nodes, gathers, gathers ? LeadBlocks.Gather(owners, nodes) : owners);
        }

        _placed.Add(placed);
        return placed.Owners;
    }

    private ClusterMember Describe(MemberRecord record, string region, MemberMap map, Liveness liveness, long now)
    {
        bool isSelf = record == map.Self;
        bool isGone = !isSelf && record.State != MemberState.Left && !liveness.IsAlive(record.Number);
        return new ClusterMember(record.Origin, isSelf, isGone ? MemberState.Down : record.State)
        {
            Id = IdOf(record.Number),
            Host = record.Host,
            RespPort = record.RespPort,
            HttpPort = record.HttpPort,
            MeshPort = record.MeshPort,
            GossipPort = record.GossipPort,
            Zone = record.Zone,
            Region = region,
            JournalIdentity = record.Journal,
            RecordFingerprint = record.Fingerprint,
            IsCompatible = KindAgreement.IsCompatible(map, record),
            Keeps = record.Keeps,
            HeardAt = isSelf ? now : liveness.HeardAt(record.Number),
        };
    }

    /// <summary>The number is the identity; clients want forty hexadecimal digits.</summary>
    public string IdOf(ushort number)
    {
        if (!_ids.TryGetValue(number, out string? id))
        {
            byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{clusterName}/{number}"));
            _ids[number] = id = Convert.ToHexStringLower(hash.AsSpan(0, 20));
        }

        return id;
    }

    private sealed record Placed(PlacementNode[] Nodes, bool Gathers, OwnerTable Owners);
}
