using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Applies a redo frame that removes a range of elements.
/// <code>
/// content   tag u8 | length varint | first name | end, exclusive; empty for the end of the kind
/// </code>
/// </summary>
internal static class RedoRange
{
    /// <summary>Removes the first batch of the range.</summary>
    /// <returns>Whether the range is empty now.</returns>
    public static bool Apply(ReadOnlySpan<byte> content, EngineCall call, Key key, int batchBytes)
    {
        var reader = new RecordReader(content);
        RecordKind kind = RedoOperations.KindOf(call, reader.ReadByte());
        ReadOnlySpan<byte> from = reader.ReadBytes(reader.ReadLength());
        ReadOnlySpan<byte> to = reader.ReadRest();
        byte[]? rest = FindSecondBatch(key.Scan(kind, from), to, batchBytes);
        if (call.Needs.IsEmpty)
        {
            key.RemoveRange(kind, from, rest ?? to);
        }

        return rest is null;
    }

    private static byte[]? FindSecondBatch(ElementCursor walk, ReadOnlySpan<byte> to, int batchBytes)
    {
        for (long count = 0, bytes = 0; walk.MoveNext() && (to.IsEmpty || walk.Element.SequenceCompareTo(to) < 0); count++)
        {
            if (count == LargeKeyLimits.BatchRecordsMax || bytes > batchBytes)
            {
                return walk.Element.ToArray();
            }

            bytes += walk.Element.Length + walk.Value.Payload.Length;
        }

        return null;
    }
}
