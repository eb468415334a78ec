using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Json.Values;

/// <summary>Converts CBOR (RFC 8949) with definite lengths and typed arrays (RFC 8746) to the <see cref="Packed"/> form.</summary>
internal static class CborParser
{
    private const ulong BFloatArrayTag = 65536;

    private enum Major
    {
        Unsigned,
        Negative,
        Bytes,
        Text,
        Array,
        Map,
        Tag,
        Simple,
    }

    /// <exception cref="RecordFormatException">The bytes are not exactly one value that JSON can express.</exception>
    public static ReadOnlyMemory<byte> Parse(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        var writer = new RecordWriter { Room = HeapRoom.OfProcess };
        ReadValue(ref reader, writer, depth: 0);
        return reader.Remaining == 0 && Packed.IsValid(writer.Written) ? writer.WrittenMemory : throw Invalid();
    }

    private static RecordFormatException Invalid() => new("the CBOR data is not a JSON value");

    private static (Major Major, int Info, ulong Argument) ReadHead(ref RecordReader reader)
    {
        byte first = reader.ReadByte();
        int info = first & 0x1F;
        ulong argument = info < 24 ? (ulong)info : info < 28 ? Bits(reader.ReadBytes(1 << (info - 24)), isLittleEndian: false) : throw Invalid();
        return ((Major)(first >> 5), info, argument);
    }

    private static ulong Bits(ReadOnlySpan<byte> bytes, bool isLittleEndian)
    {
        ulong bits = 0;
        for (int i = 0; i < bytes.Length; i++)
        {
            bits = (bits << 8) | bytes[isLittleEndian ? bytes.Length - 1 - i : i];
        }

        return bits;
    }

    private static ReadOnlySpan<byte> ReadString(ref RecordReader reader, Major expected) =>
        ReadHead(ref reader) is var (major, _, length) && major == expected ? reader.ReadBytes(int.CreateSaturating(length)) : throw Invalid();

    private static double FloatOf(ulong bits, int width) => width switch
    {
        2 => (double)Unsafe.BitCast<ushort, Half>((ushort)bits),
        4 => Unsafe.BitCast<uint, float>((uint)bits),
        8 => Unsafe.BitCast<ulong, double>(bits),
        _ => throw Invalid(),
    };

    private static void ReadValue(ref RecordReader reader, RecordWriter writer, int depth)
    {
        (Major major, int info, ulong argument) = ReadHead(ref reader);
        switch (major)
        {
            case Major.Unsigned or Major.Negative:
                JsonNumber.Of(major == Major.Unsigned ? (Int128)argument : -1 - (Int128)argument).Saturated().Write(writer);
                break;
            case Major.Text:
                Packed.WriteString(writer, reader.ReadBytes(int.CreateSaturating(argument)));
                break;
            case Major.Array when depth < Limits.JsonDepthMax:
                int array = Packed.BeginContainer(writer, JsonType.Array);
                for (; argument > 0; argument--)
                {
                    ReadValue(ref reader, writer, depth + 1);
                }

                Packed.EndContainer(writer, array);
                break;
            case Major.Map when depth < Limits.JsonDepthMax:
                int map = Packed.BeginContainer(writer, JsonType.Object);
                for (; argument > 0; argument--)
                {
                    Packed.WriteString(writer, ReadString(ref reader, Major.Text));
                    ReadValue(ref reader, writer, depth + 1);
                }

                JsonParser.EndObject(writer, map);
                break;
            case Major.Tag when argument is (>= 64 and <= 87) or BFloatArrayTag:
                ReadTypedArray(ReadString(ref reader, Major.Bytes), argument, writer);
                break;
            case Major.Simple when info is >= 20 and <= 22:
                writer.WriteBytes(info == 22 ? [(byte)JsonType.Null] : Packed.Boolean(info == 21));
                break;
            case Major.Simple when info >= 25:
                JsonNumber.Of(FloatOf(argument, 1 << (info - 24))).Write(writer);
                break;
            default:
                throw Invalid();
        }
    }

    /// <summary>The low bits of the tag are: float, signed, little-endian, and two for the width.</summary>
    private static void ReadTypedArray(ReadOnlySpan<byte> bytes, ulong tag, RecordWriter writer)
    {
        bool isBFloat = tag == BFloatArrayTag;
        (bool isFloat, bool isSigned) = (isBFloat || (tag & 16) != 0, (tag & 8) != 0);
        int width = (isFloat ? 2 : 1) << (int)(tag & 3);
        int start = Packed.BeginContainer(writer, JsonType.Array);
        for (var reader = new RecordReader(bytes); reader.Remaining > 0;)
        {
            ulong bits = Bits(reader.ReadBytes(width), isLittleEndian: isBFloat || (tag & 4) != 0);
            if (isFloat)
            {
                double value = isBFloat ? FloatOf(bits << 16, 4) : FloatOf(bits, width);
                JsonNumber.Of(width < sizeof(double) ? FloatPrecision.Widen((float)value) : value).Write(writer);
            }
            else
            {
                int unused = 64 - (8 * width);
                JsonNumber.Of(isSigned ? (Int128)((long)(bits << unused) >> unused) : (Int128)bits).Write(writer);
            }
        }

        Packed.EndContainer(writer, start);
    }
}
