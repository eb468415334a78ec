using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>A server that has the data, or a share of it.</summary>
/// <param name="Address">Where it listens.</param>
/// <param name="Slots">As CLUSTER NODES writes them; empty for a server that is in no Redis Cluster.</param>
internal sealed record Master(ServerAddress Address, string Slots)
{
    /// <summary>Null when it has everything.</summary>
    public SlotSet? ReadSlots() => Slots.Length == 0 ? null : new(Slots.Split(' ').SelectMany(range =>
    {
        int[] ends = [.. range.Split('-').Select(ToSlot)];
        return Enumerable.Range(ends[0], Math.Max(0, ends[^1] - ends[0] + 1));
    }));

    /// <summary>Tests whether it owns a slot; null when it has everything.</summary>
    public Predicate<int>? SlotFilter() => ReadSlots() is { } slots ? slot => slots.Contains(slot) : null;

    private int ToSlot(string digits) =>
        int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int slot) && slot < Limits.Slots
            ? slot
            : throw new IOException($"{Address} reports an invalid slot");
}

/// <summary>Finds who has the data that an address stands for: that server, or all masters of its Redis Cluster.</summary>
internal sealed class MasterSearch(ServerAddress named)
{
    /// <summary>Whom to ask: the cluster outlives the server that was named.</summary>
    private List<ServerAddress> _known = [named];

    /// <summary>A warning where the server would not say whether it is in a cluster; else null.</summary>
    public string? Doubt { get; private set; }

    /// <summary>Id and address of each node of that server's cluster, where it is a Marekvs: each speaks for all data.</summary>
    public IReadOnlyList<string> MarekvsNodes { get; private set; } = [];

    /// <summary>That server's replication id, and where it is a Marekvs that of the master which it follows.</summary>
    public IReadOnlyList<string> Histories { get; private set; } = [];

    /// <returns>Masters in an order that depends on their slots alone.</returns>
    /// <exception cref="IOException">One does not answer, or slots are on their way from one to another.</exception>
    public IReadOnlyList<Master> Find(ServerAccess access, CancellationToken cancellation)
    {
        List<Line> lines = AskFirst(access, cancellation);
        if (lines.Count == 0)
        {
            return [new Master(named, "")];
        }

        _known = [.. lines.OrderBy(line => !line.IsSelf).Select(line => line.Server.Address)];
        List<Master> masters = [.. lines.Select(line => line.Server).Where(server => server.Slots.Length > 0)];
        if (masters.Count is 0 or > Limits.MastersMax)
        {
            throw new IOException($"the cluster of {named} has {masters.Count} masters with slots");
        }

        foreach (Master master in masters)
        {
            // Only its own line tells of what a master is handing over or taking.
            using var connection = new ServerConnection(master.Address, access, cancellation);
            Line? own = Parse(connection.Require("CLUSTER", "NODES"), master.Address).Find(line => line.IsSelf);
            if (own?.Server != master || master.Slots.Contains('[', StringComparison.Ordinal))
            {
                throw new IOException($"slots of {master.Address} are being moved");
            }
        }

        return [.. masters.OrderBy(master => master.Slots, StringComparer.Ordinal)];
    }

    /// <returns>Nothing for a server that has all data itself.</returns>
    private List<Line> AskFirst(ServerAccess access, CancellationToken cancellation)
    {
        ServerAddress asked = _known[0];
        _known = [.. _known.Skip(1), asked];
        using var connection = new ServerConnection(asked, access, cancellation);
        string info = connection.Ask("INFO");
        bool isInCluster = _known.Count > 1 || info.Contains("cluster_enabled:1", StringComparison.Ordinal);
        string nodes = isInCluster ? connection.Require("CLUSTER", "NODES") : connection.Ask("CLUSTER", "NODES");
        List<Line> lines = nodes[0] == '$' ? Parse(nodes, asked) : [];
        bool isMarekvs = info.Contains("marekvs_version:", StringComparison.Ordinal);
        Doubt = info[0] == '-' && nodes[0] == '-' && !nodes.Contains("disabled", StringComparison.Ordinal)
            ? $"{asked} answers neither INFO nor CLUSTER NODES: if it is in a Redis Cluster, only its own slots are copied"
            : null;
        Histories =
        [
            .. info.Split("\r\n").Select(line => line.Split(':'))
                .Where(field => field is ["master_replid" or "master_link_replid", _]).Select(field => field[1]),
        ];
        MarekvsNodes = isMarekvs ? [.. lines.Select(line => line.Name)] : [];
        return isMarekvs ? [] : lines;
    }

    private static List<Line> Parse(string nodes, ServerAddress asked)
    {
        List<Line> lines = [];
        foreach (string line in nodes[1..].Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line.Split(' ') is not [string id, string where, string flags, _, _, _, _, _, .. string[] slots])
            {
                continue;
            }

            string announced = where.Split('@')[0];
            bool isSelf = flags.Split(',').Contains("myself");
            if ((isSelf ? asked : ServerAddress.Parse(announced)) is { } address)
            {
                lines.Add(new Line($"{id} {announced}", new Master(address, string.Join(' ', slots)), isSelf));
            }
            else if (slots.Length > 0)
            {
                throw new IOException($"{asked} has no address for one of the masters of its cluster");
            }
        }

        return lines;
    }

    private sealed record Line(string Name, Master Server, bool IsSelf);
}
