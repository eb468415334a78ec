using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Settings;

namespace Marekvs.Host.State;

/// <summary>Holds the node's cluster, which is an <see cref="AwaitedCluster"/> until the data is open.</summary>
internal sealed class NodeCluster(NodeSettings settings, ClientRegistry clients, TimeProvider time)
{
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(20);

    private ICluster? _cluster;

    public ICluster Current
    {
        get => _cluster ?? throw new InvalidOperationException("the cluster is not known yet");
        set
        {
            _cluster = value;
            clients.Mode = ShowsCluster ? "cluster" : "standalone";
            clients.Zone = value.View.Self.Zone;
        }
    }

    /// <summary>Null until routing has started, and on a standalone node.</summary>
    public Coordinators? Coordinators { get; set; }

    /// <summary>The value of <c>routing.global</c>.</summary>
    public GlobalPrefixes GlobalPrefixes { get; set; } = GlobalPrefixes.Parse(string.Join(',', settings.Get(SettingTable.GlobalPrefixes)));

    /// <summary>Whether clients that look for a cluster without being told to are to find one.</summary>
    public bool ShowsCluster => Current.IsDistributed && settings.Get(SettingTable.ShowsCluster);

    /// <summary>Hands over to the other nodes, as long as the grace period lasts; clients are served meanwhile.</summary>
    /// <returns>Whether that ended in time.</returns>
    public async Task<bool> LeaveAsync()
    {
        using var grace = new CancellationTokenSource(LeaveWithin, time);
        await Current.LeaveAsync(grace.Token);
        return !grace.IsCancellationRequested;
    }

    /// <summary>Like <see cref="LeaveAsync"/>.</summary>
    /// <returns>Whether this node's writes are on another node's disk.</returns>
    public async Task<bool> DrainAsync() => await LeaveAsync() && Current.IsHandedOver;
}
