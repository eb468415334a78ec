using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Arrays;

/// <summary>
/// An array in the RDB format. All numbers but those in values are lengths.
/// <code>
/// count | 0, or 1 and the index inserted last | count * { index | form | value }
/// form 0, 3   a string; 3 of seven bytes at most
/// form 1, 2   i64, f64: little-endian, standing for their text
/// </code>
/// </summary>
internal static class ArrayDump
{
    private const ushort Version = 14;
    private const ulong LongText = 0;
    private const ulong Integer = 1;
    private const ulong Fraction = 2;
    private const ulong ShortText = 3;
    private const int ShortBytesMax = 7;

    /// <summary>Redis keeps larger integers as texts.</summary>
    private const long IntegerBound = 1L << 61;

    internal static void Write(Key key, RdbWriter writer)
    {
        var array = new SparseArray(key);
        if (array.Count == 0 && writer.IsStreamed)
        {
            // Concurrent removals have left the cursor alone; Redis would take the whole file for damaged.
            return;
        }

        ulong cursor = array.Cursor;
        writer.BeginValue(RdbValueType.Array, Version);
        writer.WriteLength((ulong)array.Count);
        writer.WriteLength(cursor > 0 ? 1u : 0);
        if (cursor > 0)
        {
            writer.WriteLength(cursor - 1);
        }

        ElementWalk walk = array.Walk(SlotRange.All);
        while (walk.MoveNext())
        {
            writer.WriteLength(walk.Index);
            WriteValue(writer, walk.Value);
        }
    }

    internal static void Read(byte valueType, ref RdbReader reader, Key key)
    {
        var array = new SparseArray(key);
        int count = reader.ReadCount();
        array.Seek(reader.ReadLength() switch
        {
            0 => 0,
            1 => ReadIndex(ref reader) + 1,
            _ => throw new RecordFormatException("an array has one cursor at most"),
        });
        for (; count > 0; count--)
        {
            array.Set(ReadIndex(ref reader), ReadValue(ref reader));
        }
    }

    private static void WriteValue(RdbWriter writer, ReadOnlySpan<byte> value)
    {
        if (RedisNumber.TryParseInt64(value, out long integer) && integer is >= -IntegerBound and < IntegerBound)
        {
            writer.WriteLength(Integer);
            writer.WriteInt64(integer);
        }
        else
        {
            writer.WriteLength(value.Length <= ShortBytesMax ? ShortText : LongText);
            writer.WriteString(value);
        }
    }

    private static ulong ReadIndex(ref RdbReader reader) => reader.ReadLength() is <= ArrayIndex.Max and var index
        ? index
        : throw new RecordFormatException("no array has such an index");

    private static ReadOnlySpan<byte> ReadValue(ref RdbReader reader) => reader.ReadLength() switch
    {
        LongText or ShortText => reader.ReadString(),
        Integer => Encoding.ASCII.GetBytes(FormattableString.Invariant($"{reader.ReadInt64()}")),
        Fraction => Encoding.ASCII.GetBytes(
            TextOf(BinaryPrimitives.ReadDoubleLittleEndian(reader.ReadBytes(sizeof(double))))),
        _ => throw new RecordFormatException("unknown form of an array element"),
    };

    /// <summary>A whole number in this form was written with a point, or it would be an integer.</summary>
    private static string TextOf(double value)
    {
        string text = double.IsFinite(value)
            ? RedisNumber.Format(value)
            : throw new RecordFormatException("an array element that is a number is finite");
        return text.AsSpan().ContainsAny('.', 'e') ? text : text + ".0";
    }
}
