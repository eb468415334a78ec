using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb.Native;

namespace Marekvs.Storage.RocksDb;

/// <summary>Estimates the bytes that deletes have made obsolete in one table (the rows with the same first byte), and where they lie.
/// </summary>
/// <remarks>A delete does not say how large its row was, so a sample of the old rows is read: at first all, then ever fewer.</remarks>
internal sealed class GarbageEstimate(Database db)
{
    /// <summary>A value up to this size may be the caller's own tombstone for a much larger one.</summary>
    private const int TombstoneBytesMax = 96;

    private const int SamplesPerStride = 32;
    private const int StrideMax = 256;

    private long _rows;
    private int _unsampled;

    /// <summary>The garbage of the batches that were committed.</summary>
    public long Bytes { get; private set; }

    /// <summary>The garbage of the current batch.</summary>
    public long BatchBytes { get; private set; }

    /// <summary>The smallest key concerned, without the prefix of <see cref="RowKey"/>.</summary>
    public byte[]? First { get; private set; }

    /// <summary>The largest.</summary>
    public byte[] Last { get; private set; } = [];

    /// <summary>Whether a put or delete is of interest.</summary>
    public static bool MayShrink(in BatchRow row) => row.Value.Length <= TombstoneBytesMax;

    /// <summary>Counts a put or delete before it is written.</summary>
    public void Add(in BatchRow row)
    {
        if (++_unsampled <= Math.Min(StrideMax, _rows++ / SamplesPerStride))
        {
            return;
        }

        long before = db.RowLength(RowKey.ToArray(row.Key));
        long after = row.Operation == BatchOperation.Put ? row.Key.Length + row.Value.Length : 0;
        if (after < before / 2)
        {
            Add(row.Key, row.Key, (before - after) * _unsampled);
        }

        _unsampled = 0;
    }

    /// <summary>Counts the bytes of a deleted range.</summary>
    public void Add(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last, long bytes)
    {
        BatchBytes += bytes;
        First = First is null || first.SequenceCompareTo(First) < 0 ? first.ToArray() : First;
        Last = last.SequenceCompareTo(Last) > 0 ? last.ToArray() : Last;
    }

    /// <summary>Ends what was counted for a batch. One that has failed is counted again when it is retried.</summary>
    public void EndBatch(bool isCommitted) => (Bytes, BatchBytes) = (Bytes + (isCommitted ? BatchBytes : 0), 0);

    /// <summary>Samples densely again, so that a few large rows are not missed after many small ones.</summary>
    public void RestartSampling() => (_rows, _unsampled) = (0, 0);
}
