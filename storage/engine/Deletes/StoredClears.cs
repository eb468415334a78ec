using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>The rows of <see cref="PendingClears"/> that do not fit in memory: one per key, with
/// <c>stamp u64 | ClearVector</c> as in the journal.
/// Each member reads the store, and may throw <see cref="StorageException"/>.</summary>
internal sealed class StoredClears(IStore store)
{
    private const int PrefixBytes = 1 + sizeof(ushort);

    public PendingClear? Find(ushort partition, ReadOnlySpan<byte> name)
    {
        byte[] key = KeyOf(partition, name);
        return store.Get(key) is { } value ? Read(key, value) : null;
    }

    /// <summary>Those of a range of partitions, without its end. No scan stays open between two of them.</summary>
    public IEnumerable<PendingClear> In(int from, int to) =>
        RowPages.Read(store, KeyOf(from, []), KeyOf(to, [])).Select(static row => Read(row.Key, row.Value));

    /// <summary>Adds deletes to the rows of their keys.</summary>
    public void Write(WriteBatch batch, IEnumerable<PendingClear> clears)
    {
        var value = new RecordWriter();
        Dictionary<byte[], PendingClear> rows = new(SuffixComparer.Instance);
        foreach (PendingClear clear in clears)
        {
            rows[clear.Name] = (rows.GetValueOrDefault(clear.Name) ?? Find(clear.Partition, clear.Name))?.Join(clear) ?? clear;
        }

        foreach (PendingClear row in rows.Values)
        {
            value.Clear();
            value.WriteUInt64(row.Stamp.Value);
            row.Vector.WriteOfKey(value);
            batch.Put(KeyOf(row.Partition, row.Name), value.Written);
        }
    }

    public static void DeleteAll(WriteBatch batch, int partition) => batch.DeleteRange(KeyOf(partition, []), KeyOf(partition + 1, []));

    private static byte[] KeyOf(int partition, ReadOnlySpan<byte> name) => [StorageKeys.PendingDeletes, (byte)(partition >> 8), (byte)partition, .. name];

    private static PendingClear Read(byte[] key, byte[] value)
    {
        var reader = new RecordReader(value);
        var stamp = new Stamp(reader.ReadUInt64());
        ClearVector vector = ClearVector.ReadOfKey(reader.ReadRest());
        return new PendingClear(BinaryPrimitives.ReadUInt16BigEndian(key.AsSpan(1)), key[PrefixBytes..], vector, stamp);
    }
}
