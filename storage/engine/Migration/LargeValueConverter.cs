using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Migration;

/// <summary>Pages the values that early versions of format 3 stored under <see cref="StorageKeys.LargeValues"/>. It needs no cursor,
/// because a converted row is deleted. Rows that cannot be paged stay.</summary>
internal sealed class LargeValueConverter(IStore store, ValuePager pager, WriteBatch batch, long batchBytes)
{
    private readonly RecordWriter _head = new();

    /// <summary>Fills the batch with the next head rows, and the deletes of their old values.</summary>
    /// <returns>The row to continue at; null at the end.</returns>
    /// <exception cref="StorageException">The store failed.</exception>
    public byte[]? Fill(byte[] from)
    {
        using IStoreScan scan = store.ScanOnce(from, [StorageKeys.LargeValues + 1]);
        while (scan.MoveNext())
        {
            Convert(scan.Key, scan.Value);
            if (batch.ByteCount + pager.Bytes >= batchBytes)
            {
                return [.. scan.Key, 0];
            }
        }

        return null;
    }

    private static bool TryReadHead(byte[]? row, out HeadRow head)
    {
        head = default;
        try
        {
            head = HeadRow.Read(row);
            return true;
        }
        catch (RecordFormatException)
        {
            // Only commands on that key fail.
            return false;
        }
    }

    private void Convert(ReadOnlySpan<byte> key, ReadOnlySpan<byte> cell)
    {
        byte[] headKey = [StorageKeys.Heads, .. key[1..]];
        if (TryReadHead(store.Get(headKey), out HeadRow head) && head is { HasLargeValue: true, PagedValues.IsEmpty: true } &&
            pager.Page(StorageKeys.HashIn(key), StorageKeys.NameIn(key), cell) is (byte[] stubs, byte[] paged))
        {
            bool isLarge = stubs.Length > KeyRows.InlineValueBytesMax;
            (head with { Value = isLarge ? default : stubs, HasLargeValue = isLarge, PagedValues = paged }).Write(_head);
            batch.Put(headKey, _head.Written);
            if (isLarge)
            {
                batch.Put(key, stubs);
            }
            else
            {
                batch.Delete(key);
            }
        }
    }
}
