using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>
/// Encodes and applies the frame of a <see cref="Key.ClearRange"/>.
/// <code>
/// content   tag u8 | length varint | first name | end, exclusive; empty for the end of the kind
/// </code>
/// </summary>
internal static class RedoRange
{
    public static byte[] Encode(RecordKind kind, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        var content = new RecordWriter();
        content.WriteByte(kind.Tag);
        content.WriteLength(from.Length);
        content.WriteBytes(from);
        content.WriteBytes(to);
        return content.ToArray();
    }

    /// <summary>Writes a range tombstone if that is possible, and otherwise removes the first slice of the range.</summary>
    /// <returns>Whether the range is empty now.</returns>
    public static bool Apply(ReadOnlySpan<byte> content, EngineCall call, Key key, int sliceBytes)
    {
        var reader = new RecordReader(content);
        RecordKind kind = RedoOperations.KindOf(call, reader.ReadByte());
        ReadOnlySpan<byte> from = reader.ReadBytes(reader.ReadLength());
        ReadOnlySpan<byte> to = reader.ReadRest();
        bool hasTombstones = key.CountOf(kind) > 0 && call.Ranges.ThresholdOf(EngineCall.Find(key)!, kind) < long.MaxValue;
        byte[]? rest = hasTombstones ? null : FindSecondSlice(key.Scan(kind, from), to, sliceBytes);
        if (call.Needs.IsEmpty)
        {
            key.RemoveRange(kind, from, rest ?? to);
        }

        return rest is null;
    }

    private static byte[]? FindSecondSlice(ElementCursor walk, ReadOnlySpan<byte> to, int sliceBytes)
    {
        for (long count = 0, bytes = 0; walk.MoveNext() && (to.IsEmpty || walk.Element.SequenceCompareTo(to) < 0); count++)
        {
            if (count == LargeKeyLimits.SliceRecordsMax || bytes > sliceBytes)
            {
                return walk.Element.ToArray();
            }

            bytes += walk.Element.Length + walk.Value.Payload.Length;
        }

        return null;
    }
}
