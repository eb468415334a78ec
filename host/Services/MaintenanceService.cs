using Marekvs.Abstractions.Services;
using Marekvs.Host.State;

namespace Marekvs.Host.Services;

internal sealed class MaintenanceService(NodeCluster cluster) : IClusterMaintenance
{
    private IClusterMaintenance? Provider => cluster.Current as IClusterMaintenance;

    private Task<string?> Unsupported => Task.FromResult<string?>(cluster.Current.Refusal ?? "ERR the cluster provider does not support this");

    public Task<string?> RemoveAsync(string node, bool force, CancellationToken cancellation) =>
        Provider?.RemoveAsync(node, force, cancellation) ?? Unsupported;

    public Task<string?> StartRepairAsync(CancellationToken cancellation) => Provider?.StartRepairAsync(cancellation) ?? Unsupported;
}
