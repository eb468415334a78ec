using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Host.Settings;
using static Marekvs.Host.Builtins.ConfigParameter;

namespace Marekvs.Host.Builtins;

/// <summary>The node as a replica of a Redis: what can be set of that while it runs, and where it stands.</summary>
internal sealed class ReplicaRole(NodeSettings settings)
{
    public string User { get; private set; } = settings.Get(SettingTable.MasterUser);

    public string Password { get; private set; } = settings.Get(SettingTable.MasterPassword);

    /// <summary>The one database that the next REPLICAOF takes; -1 for all.</summary>
    public long Database { get; private set; } = settings.Get(SettingTable.MasterDatabase);

    public bool IsReadOnly { get; private set; } = settings.Get(SettingTable.IsReplicaReadOnly);

    /// <summary>How long a master may be silent.</summary>
    public TimeSpan Timeout { get; private set; } = TimeSpan.FromMinutes(1);

    public bool ServesStaleData { get; private set; } = true;

    /// <summary>The rank in a Redis Sentinel's failover. The default, 0, keeps a node on trial from becoming the master.</summary>
    public long Priority { get; private set; }

    /// <summary>Whether a Redis Sentinel may offer this node to readers.</summary>
    public bool IsAnnounced { get; private set; }

    /// <summary>Is told when clients are allowed more, or less.</summary>
    public Action? Changed { get; set; }

    /// <summary>Null while no master is followed.</summary>
    public ReplicaStatus? Status { get; set; }

    /// <summary>Why clients must not be served now: an error with its code, or null.</summary>
    public static string? RefusalOf(ReplicaBans bans) =>
        bans.HasFlag(ReplicaBans.AllData) ? Encoding.ASCII.GetString(RespErrors.Loading)
        : bans.HasFlag(ReplicaBans.StaleData) ? Encoding.ASCII.GetString(RespErrors.MasterDown)
        : null;

    public ReplicaBans FindBans(ICluster cluster) => Status is not { } status ? ReplicaBans.None :
        (IsReadOnly ? ReplicaBans.Writes : ReplicaBans.None) |
        (ServesStaleData || IsLinked(status, cluster) ? ReplicaBans.None : ReplicaBans.StaleData) |
        (status.IsLoading ? ReplicaBans.AllData : ReplicaBans.None);

    public IEnumerable<ConfigParameter> Parameters() =>
    [
        new("replicaof", MasterText),
        new("slaveof", MasterText),
        Secret("masterauth", () => Password, v => Password = v) with { Alias = "primaryauth", Kept = SettingTable.MasterPassword },
        Secret("masteruser", () => User, v => User = v) with { Alias = "primaryuser", Kept = SettingTable.MasterUser },
        Number("masterdb", () => Database, v => Database = v, -1, int.MaxValue) with { Kept = SettingTable.MasterDatabase },
        Number("repl-timeout", () => (long)Timeout.TotalSeconds, v => Timeout = TimeSpan.FromSeconds(v), 1, int.MaxValue),
        YesNo("replica-announced", () => IsAnnounced, v => IsAnnounced = v),
        Number("replica-priority", () => Priority, v => Priority = v, 0, int.MaxValue) with { Alias = "slave-priority" },
        YesNo("replica-read-only", () => IsReadOnly, SetReadOnly) with { Alias = "slave-read-only", Kept = SettingTable.IsReplicaReadOnly },
        YesNo("replica-serve-stale-data", () => ServesStaleData, SetStaleData) with { Alias = "slave-serve-stale-data" },
    ];

    /// <summary>A node that is lost cannot say that its link is too.</summary>
    private static bool IsLinked(ReplicaStatus status, ICluster cluster) => status.ReadLink is { } read
        ? read().Phase == LinkPhase.Following
        : status.WasLinked && cluster.View.Members.Any(member => member.Origin.Node == status.Node && member.State == MemberState.Active);

    private string MasterText() => Status is { Master: var master } ? $"{master.Host} {master.Port}" : "";

    private void SetReadOnly(bool isReadOnly)
    {
        IsReadOnly = isReadOnly;
        Changed?.Invoke();
    }

    private void SetStaleData(bool isServed)
    {
        ServesStaleData = isServed;
        Changed?.Invoke();
    }

    private static ConfigParameter Secret(string name, Func<string> get, Action<string> set) => new(
        name,
        get,
        (string value, out Action change) =>
        {
            change = () => set(value);
            return null;
        })
    { IsSecret = true };
}
