using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>A watermark for the keys that arrived after their deadline, and for which the <see cref="TombstoneTable"/> had no room.
/// It is stored as a u64 under the metadata key "late".</summary>
internal sealed class LateDeadlines
{
    private readonly Lock _lock = new();
    private long _through;

    /// <summary>Any deadline up to this one may have arrived late: unix milliseconds.</summary>
    public long Through => Volatile.Read(ref _through);

    private static ReadOnlySpan<byte> RowKey => [StorageKeys.MetaSpace, (byte)'l', (byte)'a', (byte)'t', (byte)'e'];

    public void Add(long deadline)
    {
        lock (_lock)
        {
            Volatile.Write(ref _through, Math.Max(_through, deadline));
        }
    }

    /// <exception cref="StorageException">The store failed.</exception>
    public void Load(IStore store) => _through = store.Get(RowKey) is { } row ? (long)new RecordReader(row).ReadUInt64() : 0;

    public void Write(WriteBatch batch)
    {
        if (Through > 0)
        {
            Span<byte> row = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(row, Through);
            batch.Put(RowKey, row);
        }
    }
}
