using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisReplication.Replicas;

namespace Marekvs.Modules.RedisReplication.Sharding;

/// <summary>The changes of a share, as commands for a replica. It never completes: its end is an error.</summary>
internal sealed class FeedStream : ShareStream
{
    private readonly IDataExport _data;
    private readonly PartitionSet _partitions;
    private readonly IBacklogCursor _cursor;

    public FeedStream(IDataExport data, PartitionSet partitions, TimeProvider time)
        : base(time)
    {
        (_data, _partitions) = (data, partitions);
        Queue = data.CreateQueue(Encoding.ASCII.GetBytes(ReplicationHistory.NewId()));
        _cursor = Queue.OpenAt(from: null)!;
        Closed.Register(() => Queue.Close("its lease has ended"));
    }

    public IReplicationBacklog Queue { get; }

    protected override long Progress
    {
        get
        {
            // Read first, because the offset of a queue that has ended stands still.
            long offset = Queue.Offset;
            return (_data.Holds(_partitions) ? _cursor.Ending : Share.Moved) is { } reason ? throw new QueryException($"ERR {reason}") : offset;
        }
    }

    protected override ValueTask<int> ReadBytesAsync(Memory<byte> buffer, CancellationToken cancellation) => _cursor.ReadAsync(buffer, cancellation);
}
