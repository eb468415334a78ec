using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary>A member of the cluster.</summary>
/// <param name="Id">Its node ID.</param>
/// <param name="Seen">Its line in the entry node's INFO; null if that node has not seen it since its own start.</param>
/// <param name="Address">Where it is queried.</param>
/// <param name="Info">Its own INFO; null if that cannot be read.</param>
/// <param name="Error">Why not.</param>
internal sealed record ClusterNode(int Id, InfoFields? Seen, ServerAddress? Address, InfoFields? Info = null, string? Error = null)
{
    public string State => Seen?["state"] ?? "down";

    public string Region => Seen?["region"] ?? "";

    /// <summary>What it reports of the other members.</summary>
    public IEnumerable<(int Number, InfoFields Fields)> Peers => Info?.Lines("member").Where(peer => peer.Number != Id) ?? [];

    public async Task<ClusterNode> QueryAsync(NodeClient client)
    {
        try
        {
            InfoFields? info = Address is null ? null : await ClusterSnapshot.ReadInfoAsync(client, Address);
            return info?.Number("node_id") == Id
                ? this with { Info = info, Error = null }
                : this with { Info = null, Error = Address is null ? "its address is unknown" : $"{Address}: another node answers there" };
        }
        catch (IOException e)
        {
            return this with { Info = null, Error = e.Message };
        }
    }
}

/// <summary>The members that one node knows, each with its own report. Nodes that have left are omitted.</summary>
/// <param name="Entry">The INFO of the node that the command line names.</param>
/// <param name="Nodes">The members, by node ID.</param>
internal sealed record ClusterSnapshot(InfoFields Entry, IReadOnlyList<ClusterNode> Nodes)
{
    public string? Id => Entry["cluster_id"];

    public int Replicas => (int)(Entry.Number("replicas") ?? 0);

    /// <summary>The nodes that have answered and belong to this cluster.</summary>
    public IEnumerable<ClusterNode> Answering => Nodes.Where(node => node.Info is not null && !HasOtherId(node));

    /// <summary>Those of them whose view of the cluster is current.</summary>
    public IEnumerable<ClusterNode> Serving => Answering.Where(node => node.Info!["cluster_refusal"] is null);

    /// <summary>The members for which some node retains data, with the seconds since their last contact.</summary>
    public (int Id, double Seconds)[] Absent =>
    [
        .. Serving.SelectMany(node => node.Info!.Lines("absent"))
            .GroupBy(line => line.Number, line => line.Fields.Number("seconds") ?? 0)
            .Select(member => (member.Key, member.Min())).Order(),
    ];

    /// <summary>The IDs of all members, with those that have left or were removed.</summary>
    public IEnumerable<int> KnownIds =>
        Entry.Lines("member").Concat(Entry.Lines("absent")).Select(line => line.Number)
            .Concat(Entry.Nodes("unseen_members")).Concat(Entry.Nodes("removed_members"));

    /// <summary>The most tombstones that one node retains for them.</summary>
    public long RetainedTombstones =>
        (long)(Serving.Max(node => node.Info!.Number("cluster_retained_tombstones")) ?? 0);

    /// <summary>The Unix time of the last backup: 0 for never, null if no node reports it.</summary>
    public double? LastBackup => Answering.Max(node => node.Info!.Number("last_cluster_backup_time"));

    public double? BackupAgeSeconds => LastBackup > 0 && Entry.Number("server_time_usec") is { } now ? Math.Max(0, (now / 1e6) - LastBackup.Value) : null;

    public static async Task<InfoFields> ReadInfoAsync(NodeClient client, ServerAddress node) => InfoFields.Parse(await client.AskAsync(node, "INFO", "everything"));

    /// <exception cref="IOException">The entry node cannot be queried, or is not part of a cluster.</exception>
    public static async Task<ClusterSnapshot> TakeAsync(NodeClient client)
    {
        InfoFields entry = await ReadInfoAsync(client, client.Entry);
        if (!entry.Lines("member").Any())
        {
            throw new IOException($"{client.Entry} is not a node of a Marekvs cluster");
        }

        // The entry node may be reachable only under the given address, as through a tunnel.
        ClusterNode[] members = await Task.WhenAll(
            from member in entry.Lines("member")
            where member.Fields["state"] != "left"
            select member.Fields["self"] == "1"
                ? Task.FromResult(new ClusterNode(member.Number, member.Fields, client.Entry, entry))
                : new ClusterNode(member.Number, member.Fields, AddressOf(member.Fields, client.IsEncrypted)).QueryAsync(client));
        IEnumerable<ClusterNode> unseen = entry.Nodes("unseen_members").Select(id => new ClusterNode(id, null, null, Error: "its address is unknown"));
        return new ClusterSnapshot(entry, [.. members.Concat(unseen).OrderBy(node => node.Id)]);
    }

    public bool HasOtherId(ClusterNode node) => Id is not null && node.Info?["cluster_id"] is { } id && id != Id;

    /// <summary>Whether the entry node hears no member of a node's region.</summary>
    public bool IsInSilentRegion(ClusterNode node) =>
        node.Seen is not null && Nodes.All(other => other.Region != node.Region || other.State == "down");

    /// <summary>The seconds since the entry node lost contact with a member. Only the absence outlasts its restart.</summary>
    public double? SilenceOf(ClusterNode node) => Entry.Lines("absent").Where(line => line.Number == node.Id)
        .Select(line => line.Fields.Number("seconds")).Append(node.Seen?.Number("peer_silence_seconds")).Max();

    /// <summary>The most journal bytes that a node has not acknowledged to one of its peers.</summary>
    public double? LagBytesOf(ClusterNode node) => Serving.SelectMany(other => other.Peers)
        .Where(peer => peer.Number == node.Id && peer.Fields["peer_connected"] == "1").Max(peer => peer.Fields.Number("peer_lag_bytes"));

    private static ServerAddress? AddressOf(InfoFields member, bool isEncrypted) =>
        ServerAddress.Parse(member["address"] ?? "") is not { Port: > 0 } address ? null
        : isEncrypted && member.Number("tls_port") is { } port ? address with { Port = (int)port }
        : address;
}
