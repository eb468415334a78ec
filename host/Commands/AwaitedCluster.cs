using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Host.Commands;

/// <summary>Stands for the cluster while this node opens its data: nobody else is known, and clients are not served.
/// </summary>
/// <param name="node">This node's number.</param>
/// <param name="isDistributed">Whether there can be others.</param>
internal sealed class AwaitedCluster(ushort node, bool isDistributed) : ICluster
{
    /// <summary>What commands on data are answered meanwhile, in Redis's words.</summary>
    public static ReadOnlySpan<byte> Loading => "LOADING Redis is loading the dataset in memory"u8;

    public bool IsDistributed => isDistributed;

    public ClusterView View { get; } = new(
        0, [new ClusterMember(new Origin(node, 0), IsSelf: true, MemberState.Joining)], Replicas: 1,
        OwnerTable.Empty, OwnerTable.Empty);

    public string? Refusal { get; } = Encoding.ASCII.GetString(Loading);

    public IReadOnlyList<ClusterLink> Links => [];

    public bool Owns(ushort partition) => false;

    public Stamp StableThrough(ushort partition, Stamp now) => Stamp.Zero;

    public bool IsActive(ushort partition, Origin origin) => true;

    public void Announce(int respPort, int httpPort)
    {
        // There is nobody to tell.
    }

    public void OnChange(Action changed)
    {
        // It never does.
    }

    public Task LeaveAsync(CancellationToken cancellation) => Task.CompletedTask;

    public IReadOnlyList<ClusterFigure> ReadFigures() => [];

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
