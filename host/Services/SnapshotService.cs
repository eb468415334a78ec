using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.State;

namespace Marekvs.Host.Services;

internal sealed class SnapshotService(NodeKeyspace data, SharedMaps maps) : ISnapshotSource, IJournalArchive
{
    public PartitionSet Held => data.Keyspace.Snapshots.Held;

    public Guid JournalId => data.Keyspace.JournalIdentity;

    public IEnumerable<string> SharedMaps => maps.All.Select(static map => map.Name);

    private IJournalArchive Archive => data.Keyspace.Archive ?? throw new InvalidOperationException("archive.to is not set");

    public Task AddMissingAsync(string map, IReadOnlyDictionary<byte[], byte[]> entries) =>
        (maps.TryFind(Encoding.ASCII.GetBytes(map)) ?? throw new SharedMapException("there can be no shared map of that name")).AddMissing(entries);

    public IPartitionSnapshot Open(PartitionSet partitions, CancellationToken cancellation) => data.Keyspace.Snapshots.Open(partitions, cancellation);

    public JournalPart Read() => Archive.Read();

    public void Confirm() => Archive.Confirm();
}
