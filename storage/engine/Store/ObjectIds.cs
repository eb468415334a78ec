using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Allocates the IDs under which collections have their element rows. An ID that reached the store is never reused.</summary>
internal sealed class ObjectIds
{
    private ulong _last;

    /// <summary>The lower bound of the IDs created in a partition, which are one key range.</summary>
    public static ulong FirstOf(int partition) => (ulong)partition << 48;

    public static ushort PartitionOf(ulong id) => (ushort)(id >> 48);

    public ulong Next(ushort partition) => FirstOf(partition) | Interlocked.Increment(ref _last);

    /// <exception cref="StorageException">The store failed.</exception>
    public void Load(IStore store) => _last = store.Get(StorageKeys.LastObjectId) is { } row ? new RecordReader(row).ReadUInt64() : 0;

    /// <summary>Records the IDs allocated so far. The store must have this no later than their rows.</summary>
    public void Write(WriteBatch batch)
    {
        Span<byte> row = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(row, Volatile.Read(ref _last));
        batch.Put(StorageKeys.LastObjectId, row);
    }
}
