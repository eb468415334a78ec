using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Propagation;

namespace Marekvs.Modules.RedisReplication.Sharding;

/// <summary>The snapshot of a share; see <see cref="ShareOperation.OpenSnapshot"/>. It is written at most two parts ahead of its reader.</summary>
internal sealed class SnapshotStream : ShareStream
{
    private readonly Pipe _pipe = new(new PipeOptions(
        pauseWriterThreshold: 2 * Limits.ExportPartBytes, resumeWriterThreshold: Limits.ExportPartBytes + 1, useSynchronizationContext: false));

    private readonly ReplicationNode _node;
    private long _keys;

    /// <param name="node">The source.</param>
    /// <param name="partitions">The share.</param>
    /// <param name="feed">Gets the changes after the snapshot; null for none.</param>
    /// <param name="isForValkey">Whether a Valkey reads it.</param>
    public SnapshotStream(ReplicationNode node, PartitionSet partitions, IReplicationBacklog? feed, bool isForValkey)
        : base(node.Time)
    {
        _node = node;
        _ = ProduceAsync(partitions, feed, isForValkey);
    }

    protected override long Progress => Volatile.Read(ref _keys);

    protected override ValueTask<int> ReadBytesAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        _pipe.Reader.AsStream().ReadAsync(buffer, cancellation);

    private async Task ProduceAsync(PartitionSet partitions, IReplicationBacklog? feed, bool isForValkey)
    {
        try
        {
            await _node.Rdb.RunAsync(cancellation => Produce(partitions, feed, isForValkey, cancellation), Closed);
            await _pipe.Writer.CompleteAsync();
        }
#pragma warning disable CA1031 // Modules write the values: whatever they throw fails the export.
        catch (Exception e)
        {
            await _pipe.Writer.CompleteAsync(new QueryException($"ERR the snapshot of node {_node.Cluster.View.Self.Origin.Node} has failed: {e.Message}"));
        }
#pragma warning restore CA1031
    }

    private void Produce(PartitionSet partitions, IReplicationBacklog? feed, bool isForValkey, CancellationToken cancellation)
    {
        byte[] offset = new byte[sizeof(long)];
        using IDataSnapshot keys = _node.Export.TakeSnapshot(partitions, feed is null ? null : Follow, cancellation) ?? throw new InvalidOperationException(Share.Moved);
        Send(offset, cancellation);
        _node.Rdb.WriteFragment(part => Send(part, cancellation), keys, isForValkey, cancellation);
        Volatile.Write(ref _keys, keys.Keys);

        IReplicationBacklog Follow()
        {
            BinaryPrimitives.WriteInt64LittleEndian(offset, feed!.Offset);
            return feed;
        }
    }

    private void Send(ReadOnlySpan<byte> bytes, CancellationToken cancellation)
    {
        for (int count; !bytes.IsEmpty; bytes = bytes[count..])
        {
            count = Math.Min(bytes.Length, Limits.ExportPartBytes);
            _pipe.Writer.Write(bytes[..count]);
            _pipe.Writer.FlushAsync(cancellation).AsTask().GetAwaiter().GetResult();
        }
    }
}
