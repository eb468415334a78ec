using System.Text;
using Marekvs.Abstractions.Cluster;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>The region that a node gossips: <c>pending u8 | name in UTF-8</c>.</summary>
/// <param name="Name">Its configured region; empty for none.</param>
/// <param name="IsPending">Whether it last ran in the unnamed region, and stays there until all nodes of that region have a name.</param>
internal readonly record struct RegionClaim(string Name, bool IsPending)
{
    /// <summary>The label of the unnamed region in metrics.</summary>
    public const string UnnamedLabel = "default";

    public static string LabelOf(string name) => name.Length == 0 ? UnnamedLabel : name;

    public static RegionClaim Parse(byte[]? bytes) =>
        bytes is [byte pending, ..] ? new RegionClaim(Encoding.UTF8.GetString(bytes.AsSpan(1)), pending != 0) : new RegionClaim("", IsPending: false);

    public byte[] Encode() => [IsPending ? (byte)1 : (byte)0, .. Encoding.UTF8.GetBytes(Name)];
}

/// <summary>
/// Decides which configured region names are in effect. The nodes of an unnamed cluster take their names together:
/// otherwise the first one to restart would be a region by itself, and copy all data.
/// </summary>
internal sealed class RegionAgreement
{
    private readonly MemberMap _map;
    private readonly IReadOnlyCollection<ushort> _unmet;
    private readonly ILogger _logger;
    private string? _loggedObstacle;

    /// <param name="options">This node's region, and the one it last ran in.</param>
    /// <param name="map">The members.</param>
    /// <param name="unmet">The live set of remembered members that have not been seen since the start.</param>
    /// <param name="logger">The log.</param>
    public RegionAgreement(MembershipOptions options, MemberMap map, IReadOnlyCollection<ushort> unmet, ILogger logger)
    {
        (_map, _unmet, _logger) = (map, unmet, logger);
        bool isPending = options.Region.Length > 0 && options.Memory.Region.Length == 0 && unmet.Count > 0;
        map.Self.Set(MemberKey.Region, new RegionClaim(options.Region, isPending).Encode());
    }

    /// <summary>The region to remember across a restart.</summary>
    public string Committed => Own.IsPending ? "" : Own.Name;

    private RegionClaim Own => _map.Self.Region;

    private IEnumerable<MemberRecord> Members => _map.Records.Where(record => record.State != MemberState.Left);

    private MemberRecord? Unnamed => Members.FirstOrDefault(record => record.Region.Name.Length == 0);

    /// <summary>Unmet members may be unnamed, unless a node has already committed to this node's region.</summary>
    private bool AreAllNamed => Unnamed is null &&
        (_unmet.Count == 0 || Members.Any(record => record.Region == Own with { IsPending = false }));

    /// <summary>The region in effect for each record of the map, in order.</summary>
    public IEnumerable<string> Resolve()
    {
        bool areAllNamed = AreAllNamed;
        return _map.Records.Select(record => areAllNamed || !record.Region.IsPending ? record.Region.Name : "");
    }

    /// <summary>Commits a pending name when possible, and logs why this node's name is not in effect.</summary>
    public void Tick()
    {
        if (Own.IsPending && AreAllNamed)
        {
            _map.Self.Set(MemberKey.Region, (Own with { IsPending = false }).Encode());
        }

        string? obstacle = !Own.IsPending ? null
            : Unnamed is { } unnamed ? $"node {unnamed.Number} has no MAREKVS_REGION yet, so this node stays in the unnamed region"
            : "some members have not been seen since the start, so this node stays in the unnamed region";
        if (obstacle == _loggedObstacle)
        {
            return;
        }

        _loggedObstacle = obstacle;
        if (obstacle is null)
        {
            _logger.LogInformation("Region {Region} is in effect", Own.Name);
        }
        else
        {
            _logger.LogWarning("Region {Region} is not in effect: {Reason}", Own.Name, obstacle);
        }
    }
}
