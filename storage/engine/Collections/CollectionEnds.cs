using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Copies of the first and last record of each kind that <see cref="RecordKind.KeepsEnds"/>, for the <see cref="CollectionRow"/>. An end
/// is left out if it is long, removed or not in memory, and is then read like any other record.
/// <code>{ sides u8 (1: no record precedes it, 2: none follows) | length varint | suffix | length varint | cell }</code>
/// </summary>
internal static class CollectionEnds
{
    /// <summary>Writing longer ones with every change would cost more than reading them.</summary>
    private const int RecordBytesMax = 512;

    private const byte First = 1;
    private const byte Last = 2;

    public static byte[] Encode(KeyTypeCatalog types, Collection elements)
    {
        RecordWriter? ends = null;
        foreach (RecordKind kind in types.ElementKinds)
        {
            if (kind.KeepsEnds && elements.CountOf(kind.Tag) > 0 && !elements.HasMoved)
            {
                Write(ends ??= new RecordWriter(), elements, kind.Tag, First);
                Write(ends, elements, kind.Tag, Last);
            }
        }

        return ends?.ToArray() ?? [];
    }

    /// <summary>Loads them into a paged collection that has no other records in memory.</summary>
    /// <exception cref="RecordFormatException">The bytes are damaged.</exception>
    public static void Load(Collection paged, ReadOnlySpan<byte> ends)
    {
        for (var reader = new RecordReader(ends); reader.Remaining > 0;)
        {
            (byte sides, byte[] suffix) = (reader.ReadByte(), reader.ReadBytes(reader.ReadLength()).ToArray());
            var record = new StoredElement(suffix, RecordState.Read(reader.ReadBytes(reader.ReadLength())));
            paged.Adopt(new ElementPage(sides == First ? [suffix[0]] : suffix, sides == Last ? [(byte)(suffix[0] + 1)] : [.. suffix, 0], [record]));
        }
    }

    private static void Write(RecordWriter ends, Collection elements, byte tag, byte side)
    {
        ElementTree.Position at = side == First ? elements.Tree.FirstOf(tag) : elements.Tree.LastOf(tag);
        for (int passed = 0; at.IsValid && at.IsEmpty && passed < ElementNode.Fanout; passed++)
        {
            at = side == First ? at.Next() : at.Previous();
        }

        if (!at.IsValid || at.Tag != tag || !at.IsVisible || at.Length + at.State.SiblingBytes > RecordBytesMax)
        {
            return;
        }

        // The only record of a kind is usually looked up, which says nothing about its neighbours.
        byte[] suffix = at.Suffix;
        bool isEnd = !elements.IsPaged ||
            (side == First ? elements.ResidentRanges.HasAllRecordsIn([tag], suffix) : elements.ResidentRanges.HasAllRecordsIn(suffix, [(byte)(tag + 1)]));
        if (isEnd || (side == First && elements.CountOf(tag) == 1))
        {
            var cell = new RecordWriter();
            at.State.Write(cell);
            ends.WriteByte(isEnd ? side : (byte)0);
            ends.WriteLength(suffix.Length);
            ends.WriteBytes(suffix);
            ends.WriteLength(cell.Length);
            ends.WriteBytes(cell.Written);
        }
    }
}
