using System.Buffers.Binary;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>The rows that a store needs to open with only some partitions. Deadline rows and derived rows are left out.</summary>
internal sealed class PartitionRows(IStore store, PartitionSet partitions) : IDisposable
{
    /// <summary>A page and its copies stay off the large object heap, whose garbage takes full collections.</summary>
    private const int PageBytes = 60 * 1024;

    private readonly IStoreScan _rows = store.ScanOnce([], [DerivedKeys.Headers]);

    /// <summary>Objects that lie under another partition than their head, after a rename on a standalone node. Heads come first.</summary>
    private readonly HashSet<ulong> _movedObjects = [];

    private bool _hasMore = partitions.Count > 0;

    /// <summary>See <see cref="Abstractions.Services.IPartitionSnapshot.ReadRows"/>.</summary>
    public void Read(RecordWriter page)
    {
        while (page.Length < PageBytes && (_hasMore = _hasMore && _rows.MoveNext()))
        {
            ReadOnlySpan<byte> key = _rows.Key;
            if (IsWanted(key))
            {
                Write(page, key, _rows.Value);
            }
        }
    }

    public void Dispose() => _rows.Dispose();

    private static void Write(RecordWriter page, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        page.WriteLength(key.Length);
        page.WriteBytes(key);
        page.WriteLength(value.Length);
        page.WriteBytes(value);
        if (key[0] == StorageKeys.Slices)
        {
            Slice.ClearSequence(page.At(page.Length - value.Length, value.Length));
        }
    }

    private bool IsWanted(ReadOnlySpan<byte> key) => key[0] switch
    {
        StorageKeys.DeadlineSpace => false,
        _ when partitions.IsAll => true,
        StorageKeys.Heads => IsHeadWanted(StorageKeys.HashIn(key)),
        StorageKeys.Elements => HasObject(StorageKeys.HashIn(key)) || _movedObjects.Contains(StorageKeys.HashIn(key)),
        StorageKeys.LargeValues => HasHash(StorageKeys.HashIn(key)),
        StorageKeys.ValuePages => HasHash(StorageKeys.HashIn(key)) || _movedObjects.Contains(StorageKeys.ReadValuePage(key).ObjectId),
        StorageKeys.Slices => partitions.Contains(StorageKeys.ReadSlice(key).Partition),
        StorageKeys.TombstoneSpace or StorageKeys.CounterResets or StorageKeys.PendingDeletes =>
            partitions.Contains(BinaryPrimitives.ReadUInt16BigEndian(key[1..])),
        _ => true,
    };

    private bool IsHeadWanted(ulong hash)
    {
        if (!HasHash(hash))
        {
            return false;
        }

        HeadRow head = HeadRow.Read(_rows.Value);
        if (head.ObjectId != 0 && !HasObject(head.ObjectId))
        {
            _movedObjects.Add(head.ObjectId);
        }

        if (!head.PagedValues.IsEmpty)
        {
            _movedObjects.UnionWith(StoredValue.ReadAll(head.PagedValues, hash).Where(value => !HasHash(value.Home)).Select(static value => value.Id));
        }

        return true;
    }

    private bool HasHash(ulong hash) => partitions.Contains(KeyHash.PartitionOf(hash));

    private bool HasObject(ulong id) => partitions.Contains(ObjectIds.PartitionOf(id));
}
