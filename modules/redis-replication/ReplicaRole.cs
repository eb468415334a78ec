using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication;

/// <summary>The node as a replica of a Redis: what can be set of that while it runs, and where it stands.</summary>
internal sealed class ReplicaRole
{
    private readonly IRuntimeConfig _config;

    public ReplicaRole(IRuntimeConfig config)
    {
        _config = config;
        config.Changed += Refresh;
    }

    public string User => _config.Read("masteruser");

    public string Password => _config.Read("masterauth");

    /// <summary>The one database that the next REPLICAOF takes; -1 for all.</summary>
    public long Database => _config.ReadNumber("masterdb");

    public bool IsReadOnly { get; private set; } = true;

    /// <summary>How long a master may be silent.</summary>
    public TimeSpan Timeout => TimeSpan.FromSeconds(_config.ReadNumber("repl-timeout"));

    public bool ServesStaleData { get; private set; } = true;

    /// <summary>The rank in a Redis Sentinel's failover. The default, 0, keeps a node on trial from becoming the master.</summary>
    public long Priority => _config.ReadNumber("replica-priority");

    /// <summary>Whether a Redis Sentinel may offer this node to readers.</summary>
    public bool IsAnnounced => _config.Read("replica-announced") == "yes";

    /// <summary>Is told when clients are allowed more, or less.</summary>
    public Action? Changed { get; set; }

    /// <summary>Null while no master is followed.</summary>
    public ReplicaStatus? Status { get; set; }

    public ReplicaBans FindBans(IClusterTopology cluster) => Status is not { } status ? ReplicaBans.None :
        (IsReadOnly ? ReplicaBans.Writes : ReplicaBans.None) |
        (ServesStaleData || IsLinked(status, cluster) ? ReplicaBans.None : ReplicaBans.StaleData) |
        (status.IsLoading ? ReplicaBans.AllData : ReplicaBans.None);

    /// <summary>A node that is lost cannot say that its link is too.</summary>
    private static bool IsLinked(ReplicaStatus status, IClusterTopology cluster) => status.ReadLink is { } read
        ? read().Phase == LinkPhase.Following
        : status.WasLinked && cluster.View.Members.Any(member => member.Origin.Node == status.Node && member.State == MemberState.Active);

    private void Refresh()
    {
        (bool, bool) before = (IsReadOnly, ServesStaleData);
        (IsReadOnly, ServesStaleData) = (_config.Read("replica-read-only") == "yes", _config.Read("replica-serve-stale-data") == "yes");
        if (before != (IsReadOnly, ServesStaleData))
        {
            Changed?.Invoke();
        }
    }
}
