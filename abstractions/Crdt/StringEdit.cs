using Marekvs.Abstractions.Sketches;

namespace Marekvs.Abstractions.Crdt;

/// <summary>A change of a part of a string, which applies to any string. Zeros fill a gap behind its end.</summary>
/// <remarks>
/// <code>
/// kind u8 | width u8 | overflow u8, + 0x80 if signed | offset varint | number varint | data to the end
/// </code>
/// </remarks>
public readonly ref struct StringEdit
{
    private const byte SignedFlag = 0x80;

    internal EditKind Kind { get; private init; }

    internal BitFieldType Type { get; private init; }

    internal BitFieldOverflow Overflow { get; private init; }

    /// <summary>In bits for a field, else in bytes.</summary>
    internal long Offset { get; private init; }

    internal long Number { get; private init; }

    internal ReadOnlySpan<byte> Data { get; private init; }

    /// <summary>Where it ends, if that does not depend on the string; else 0.</summary>
    internal long End => Kind switch
    {
        EditKind.Write => Offset + Data.Length,
        EditKind.SetField or EditKind.AddToField => (Offset / 8) + Type.BytesAt(Offset),
        _ => 0,
    };

    /// <summary>About how much it adds to the length of any string.</summary>
    internal int Growth => Kind is EditKind.Write ? 0 : Data.Length;

    /// <summary>Appends bytes, unless the string would exceed <see cref="Limits.ValueBytesMax"/>.</summary>
    /// <param name="bytes">The bytes.</param>
    public static StringEdit Append(ReadOnlySpan<byte> bytes) => new() { Kind = EditKind.Append, Data = bytes };

    /// <summary>Overwrites bytes.</summary>
    /// <param name="offset">The first byte.</param>
    /// <param name="bytes">The bytes. With none, the string only grows to that offset.</param>
    public static StringEdit Write(int offset, ReadOnlySpan<byte> bytes) =>
        new() { Kind = EditKind.Write, Offset = offset, Data = bytes };

    /// <summary>Overwrites a bit field.</summary>
    /// <param name="offset">The first bit.</param>
    /// <param name="width">The number of bits, 1 to 64.</param>
    /// <param name="value">Its low bits are written.</param>
    public static StringEdit SetField(long offset, int width, long value) =>
        new() { Kind = EditKind.SetField, Offset = offset, Type = new(width, IsSigned: false), Number = value };

    /// <summary>Adds to a bit field.</summary>
    /// <param name="offset">The first bit.</param>
    /// <param name="type">The field.</param>
    /// <param name="amount">What is added.</param>
    /// <param name="overflow">What becomes of a sum that does not fit.</param>
    public static StringEdit AddToField(long offset, BitFieldType type, long amount, BitFieldOverflow overflow) =>
        new() { Kind = EditKind.AddToField, Offset = offset, Type = type, Number = amount, Overflow = overflow };

    /// <summary>See <see cref="SketchAdditions"/>.</summary>
    internal static StringEdit AddToSketch(ReadOnlySpan<byte> additions, long lastCount) =>
        new() { Kind = EditKind.AddToSketch, Data = additions, Number = lastCount };

    /// <exception cref="RecordFormatException">The bytes are no valid edit.</exception>
    internal static StringEdit Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        (var kind, byte width, byte mode) = ((EditKind)reader.ReadByte(), reader.ReadByte(), reader.ReadByte());
        (UInt128 offset, UInt128 number) = (reader.ReadVarint(), reader.ReadVarint());
        var edit = new StringEdit
        {
            Kind = kind,
            Type = new BitFieldType(width, IsSigned: mode >= SignedFlag),
            Overflow = (BitFieldOverflow)(mode & ~SignedFlag),
            Offset = (uint)offset,
            Number = (long)(ulong)number,
            Data = reader.ReadRest(),
        };
        bool isValid = offset <= uint.MaxValue && number <= ulong.MaxValue && edit.End <= Limits.ValueBytesMax &&
            edit.Overflow <= BitFieldOverflow.Fail && kind switch
            {
                EditKind.Append or EditKind.Write => true,
                EditKind.SetField or EditKind.AddToField => width is >= 1 and <= 64 && edit.Data.IsEmpty,
                EditKind.AddToSketch => SketchAdditions.IsValid(edit.Data),
                _ => false,
            };
        return isValid ? edit : throw new RecordFormatException("an edit of a string is malformed");
    }

    internal byte[] Encode()
    {
        var head = new RecordWriter(capacity: 32);
        head.WriteByte((byte)Kind);
        head.WriteByte((byte)Type.Width);
        head.WriteByte((byte)((byte)Overflow | (Type.IsSigned ? SignedFlag : 0)));
        head.WriteVarint((ulong)Offset);
        head.WriteVarint((ulong)Number);
        return [.. head.Written, .. Data];
    }
}

/// <summary>The kinds of <see cref="StringEdit"/>. The numbers are stored.</summary>
internal enum EditKind : byte
{
    Append = 1,
    Write = 2,
    SetField = 3,
    AddToField = 4,
    AddToSketch = 5,
}
