using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Json.Values;

/// <summary>An integer or a floating-point number. JSON keeps them apart: 1 and 1.0 have different types.</summary>
internal readonly record struct JsonNumber(bool IsInteger, Int128 Integer, double Float)
{
    public const int TextBytesMax = 48;

    private const int PlainDigitsMax = 16;
    private const int LeadingZerosMax = 4;

    /// <summary>Whether a document can hold it: a signed or unsigned integer of 64 bits, or a finite double.</summary>
    public bool IsStorable => IsInteger ? Integer >= long.MinValue && Integer <= ulong.MaxValue : double.IsFinite(Float);

    public static JsonNumber Of(Int128 value) => new(IsInteger: true, value, (double)value);

    public static JsonNumber Of(long value) => new(IsInteger: true, value, value);

    public static JsonNumber Of(double value) => new(IsInteger: false, 0, value);

    public static JsonNumber operator +(JsonNumber left, JsonNumber right) =>
        left.IsInteger && right.IsInteger ? Of(left.Integer + right.Integer) : Of(left.Float + right.Float);

    public static JsonNumber operator -(JsonNumber left, JsonNumber right) =>
        left.IsInteger && right.IsInteger ? Of(left.Integer - right.Integer) : Of(left.Float - right.Float);

    /// <summary>An integer product far beyond 64 bits is clamped, and stays not <see cref="IsStorable"/>.</summary>
    public static JsonNumber operator *(JsonNumber left, JsonNumber right) =>
        !left.IsInteger || !right.IsInteger ? Of(left.Float * right.Float)
        : Math.Abs(left.Float * right.Float) < 1e30 ? Of(left.Integer * right.Integer)
        : Of((Int128)1e30);

    public static JsonNumber Read(ReadOnlySpan<byte> value)
    {
        if (Packed.TypeOf(value) == JsonType.Float)
        {
            return Of(BinaryPrimitives.ReadDoubleLittleEndian(value[1..]));
        }

        ReadOnlySpan<byte> varint = Packed.TextOf(value);
        if (varint is [< 0x80 and byte only])
        {
            return Of((only >> 1) ^ -(only & 1L));
        }

        UInt128 zigzag = new RecordReader(varint).ReadVarint();
        return Of((Int128)(zigzag >> 1) ^ -(Int128)(zigzag & 1));
    }

    public int CompareTo(JsonNumber other) =>
        IsInteger && other.IsInteger ? Integer.CompareTo(other.Integer) : Float.CompareTo(other.Float);

    /// <summary>The nearest number that <see cref="IsStorable"/>.</summary>
    public JsonNumber Saturated() => IsStorable ? this : Of(double.IsNaN(Float) ? 0 : Math.Clamp(Float, double.MinValue, double.MaxValue));

    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)(IsInteger ? JsonType.Integer : JsonType.Float));
        if (!IsInteger)
        {
            BinaryPrimitives.WriteDoubleLittleEndian(writer.Reserve(sizeof(double)), Float);
            return;
        }

        writer.WriteByte(0);
        int start = writer.Length;
        writer.WriteVarint((UInt128)((Integer << 1) ^ (Integer >> 127)));
        writer.At(start - 1, 1)[0] = (byte)(writer.Length - start);
    }

    public byte[] Pack()
    {
        var writer = new RecordWriter(24);
        Write(writer);
        return writer.ToArray();
    }

    /// <summary>Writes the text of <see cref="ToString"/>, without allocating unless it may need an exponent.</summary>
    /// <returns>Its length.</returns>
    public int Format(Span<byte> text)
    {
        const long Million = 1_000_000;
        int length;
        if (IsInteger ? Integer > long.MaxValue || Integer < long.MinValue : Math.Abs(Float) is < 1e-4 or >= 1e15)
        {
            return Encoding.ASCII.GetBytes(ToString(), text);
        }

        if (IsInteger)
        {
            ((long)Integer).TryFormat(text, out length, provider: CultureInfo.InvariantCulture);
            return length;
        }

        // No two decimals of up to 15 digits are the same double, so one that reads back is the shortest.
        if (Float is >= 1 and < 1e9 && (long)Math.Round(Float * Million) is long millionths && millionths / (double)Million == Float)
        {
            (millionths / Million).TryFormat(text, out int point, provider: CultureInfo.InvariantCulture);
            (Million + (millionths % Million)).TryFormat(text[point..], out length, provider: CultureInfo.InvariantCulture);
            text[point] = (byte)'.';
            return Math.Max(point + 2, text[..(point + length)].TrimEnd((byte)'0').Length);
        }

        Float.TryFormat(text, out length, provider: CultureInfo.InvariantCulture);
        ".0"u8.CopyTo(text[length..]);
        return text[..length].Contains((byte)'.') ? length : length + 2;
    }

    /// <summary>The shortest text that reads back as this number. A float always has a fraction or an exponent.</summary>
    public override string ToString()
    {
        if (IsInteger)
        {
            return Integer.ToString(CultureInfo.InvariantCulture);
        }

        string[] parts = Math.Abs(Float).ToString("R", CultureInfo.InvariantCulture).Split('E');
        int dot = parts[0].IndexOf('.', StringComparison.Ordinal);
        string all = dot < 0 ? parts[0] : parts[0].Remove(dot, 1);
        string digits = all.Trim('0');
        int point = (dot < 0 ? all.Length : dot) - (all.Length - all.TrimStart('0').Length) +
            (parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : 0);
        string text = point switch
        {
            _ when digits.Length == 0 => "0.0",
            > PlainDigitsMax or < -LeadingZerosMax =>
                string.Create(CultureInfo.InvariantCulture, $"{(digits.Length > 1 ? digits.Insert(1, ".") : digits)}e{point - 1}"),
            <= 0 => $"0.{new string('0', -point)}{digits}",
            _ => point < digits.Length ? digits.Insert(point, ".") : $"{digits.PadRight(point, '0')}.0",
        };
        return double.IsNegative(Float) ? $"-{text}" : text;
    }
}
