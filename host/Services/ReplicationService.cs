using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Connections;
using Marekvs.Host.Resp;
using Marekvs.Host.State;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Services;

/// <summary>What replication with Redis servers needs of the keyspace.</summary>
internal sealed class ReplicationService(NodeKeyspace data, NodeCluster cluster, ClientRegistry clients, ClientAdmission admission)
    : IReplicaMode, IReplicatedWrites, IDataExport
{
    /// <summary>Set right after recovery, which is earlier than the keyspace counts as open.</summary>
    public Keyspace? Recovered { get; set; }

    public bool Holds(PartitionSet partitions) => data.Keyspace.Export.Holds(partitions);

    public void SetMaster(bool hasMaster, bool isReadOnly)
    {
        Recovered?.FollowMaster(hasMaster, isReadOnly);
        clients.Role = hasMaster ? "replica" : "master";
    }

    public void RefreshBans() => admission.FollowCluster();

    public ICommandParser CreateParser() => new Parser();

    public ICommandBatch CreateBatch() => new CommandBatch(new Transaction());

    public IReplicatedCalls Begin(CancellationToken cancellation) => new ReplicatedCalls(data.Keyspace, cancellation);

    public void Prefetch(int database, IReadOnlyList<byte[]> names)
    {
        Keyspace keyspace = data.Keyspace;
        foreach (byte[] name in names)
        {
            _ = keyspace.WhenCopied(keyspace.StoredNameOf(database, name));
        }

        _ = keyspace.ReadAheadAsync(database, [.. names]);
    }

    public async Task WhenSyncedAsync() => await data.Keyspace.WhenSynced(data.Figures.JournalBytes);

    public Task WhenOnPeersAsync(CancellationToken cancellation) => PeerArrival.WaitAsync(cluster.Current, data, clients.Time, cancellation);

    public IReplicationBacklog CreateBacklog(long offset, byte[] placeholder) => new ReplicationBacklog(offset, placeholder, ReadBounds);

    public IReplicationBacklog CreateQueue(byte[] placeholder) => new ReplicationBacklog(0, placeholder, () => (0, ReadBounds().Lag));

    public IDataSnapshot? TakeSnapshot(PartitionSet partitions, Func<IReplicationBacklog>? atMoment, CancellationToken cancellation) =>
        data.Keyspace.Export.TakeSnapshot(partitions, atMoment is null ? null : () => (ReplicationBacklog)atMoment(), cancellation);

    private (long Kept, long Lag) ReadBounds() =>
        (clients.Settings.BacklogBytes, clients.Settings.OutputLimits.Replica.HardBytes is > 0 and long hard ? hard : long.MaxValue);

    private sealed class Parser : ICommandParser
    {
        private readonly RespReader _reader = new();

        public bool TryRead(ReadOnlySpan<byte> chunk, scoped ref int position, out CommandArgs args)
        {
            ReadStatus status = _reader.Read(chunk, ref position);
            args = status switch
            {
                ReadStatus.NeedMore => default,
                ReadStatus.Command => _reader.Args(chunk),
                ReadStatus.ProtocolError => throw new InvalidDataException(Encoding.UTF8.GetString(_reader.Error)),
                _ => throw new InsufficientMemoryException("The command is too large."),
            };
            return status == ReadStatus.Command;
        }

        public void Dispose() => _reader.Close();
    }
}
