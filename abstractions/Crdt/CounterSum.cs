using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// The number a counter slot accumulates: an integer as long as only integers were added, then a decimal, and a
/// double once a decimal can no longer hold it. A slot has one writer, so its sum is one sequence of additions and
/// every replica holds the same bits.
/// </summary>
/// <remarks>
/// <code>
/// sum = 0 u8 | zigzag varint          integer, 128 bits
///     | 1 u8 | 4 x i32                decimal, as Decimal.GetBits
///     | 2 u8 | f64                    double
/// </code>
/// </remarks>
public readonly struct CounterSum : IEquatable<CounterSum>
{
    private const byte IntegerTag = 0;
    private const byte DecimalTag = 1;
    private const byte DoubleTag = 2;

    // The bits of whichever number it is: every value that is read carries a sum, and is copied with it.
    private readonly ulong _lower;
    private readonly ulong _upper;
    private readonly byte _tag;

    /// <summary>An integer.</summary>
    /// <param name="value">The value.</param>
    public CounterSum(Int128 value) => (_lower, _upper) = ((ulong)value, (ulong)(value >> 64));

    /// <summary>A decimal fraction.</summary>
    /// <param name="value">The value.</param>
    public CounterSum(decimal value)
        : this(Unsafe.BitCast<decimal, Int128>(value)) => _tag = DecimalTag;

    /// <summary>A binary floating point number.</summary>
    /// <param name="value">The value.</param>
    public CounterSum(double value) => (_tag, _lower) = (DoubleTag, Unsafe.BitCast<double, ulong>(value));

    /// <summary>Whether this is still an integer by construction.</summary>
    public bool IsInteger => _tag == IntegerTag;

    /// <summary>Whether this is a decimal.</summary>
    public bool IsDecimal => _tag == DecimalTag;

    /// <summary>The value as a double.</summary>
    public double AsDouble => _tag switch
    {
        IntegerTag => (double)IntegerValue,
        DecimalTag => (double)DecimalValue,
        _ => DoubleValue,
    };

    private Int128 IntegerValue => new(_upper, _lower);

    private decimal DecimalValue => Unsafe.BitCast<Int128, decimal>(IntegerValue);

    private double DoubleValue => Unsafe.BitCast<ulong, double>(_lower);

    /// <summary>The value as a decimal, when it is one or is an integer that fits.</summary>
    /// <param name="value">The decimal.</param>
    /// <returns>False for a double or a number out of a decimal's range.</returns>
    public bool TryGetDecimal(out decimal value)
    {
        value = 0;
        if (_tag == DoubleTag)
        {
            return false;
        }

        if (_tag == DecimalTag)
        {
            value = DecimalValue;
            return true;
        }

        if (IntegerValue > (Int128)decimal.MaxValue || IntegerValue < (Int128)decimal.MinValue)
        {
            return false;
        }

        value = (decimal)IntegerValue;
        return true;
    }

    /// <summary>The value as an integer, when it has no fraction.</summary>
    /// <param name="value">The integer.</param>
    /// <returns>False when it has a fraction or exceeds 128 bits.</returns>
    public bool TryGetInteger(out Int128 value)
    {
        switch (_tag)
        {
            case IntegerTag:
                value = IntegerValue;
                return true;
            case DecimalTag when decimal.Truncate(DecimalValue) == DecimalValue:
                value = (Int128)DecimalValue;
                return true;
            case DoubleTag when Math.Truncate(DoubleValue) == DoubleValue && Math.Abs(DoubleValue) < 1e38:
                value = (Int128)DoubleValue;
                return true;
            default:
                value = 0;
                return false;
        }
    }

    /// <summary>Adds two sums, in the narrower kind that holds both.</summary>
    public static CounterSum operator +(CounterSum left, CounterSum right)
    {
        if (left._tag == IntegerTag && right._tag == IntegerTag)
        {
            return new CounterSum(left.IntegerValue + right.IntegerValue);
        }

        if (left.TryGetDecimal(out decimal a) && right.TryGetDecimal(out decimal b))
        {
            decimal limit = decimal.MaxValue / 4;
            if (Math.Abs(a) < limit && Math.Abs(b) < limit)
            {
                return new CounterSum(a + b);
            }
        }

        return new CounterSum(left.AsDouble + right.AsDouble);
    }

    /// <summary>Subtracts.</summary>
    public static CounterSum operator -(CounterSum left, CounterSum right) => left + (-right);

    /// <summary>Negates.</summary>
    public static CounterSum operator -(CounterSum value) => value._tag switch
    {
        IntegerTag => new CounterSum(-value.IntegerValue),
        DecimalTag => new CounterSum(-value.DecimalValue),
        _ => new CounterSum(-value.DoubleValue),
    };

    /// <summary>Encodes.</summary>
    /// <param name="writer">Where to.</param>
    public void Write(RecordWriter writer)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteByte(_tag);
        if (IsInteger)
        {
            writer.WriteVarint((UInt128)((IntegerValue << 1) ^ (IntegerValue >> 127)));
        }
        else
        {
            WriteFraction(writer);
        }
    }

    /// <summary>Decodes.</summary>
    /// <param name="reader">Where from.</param>
    /// <returns>The sum.</returns>
    /// <exception cref="RecordFormatException">The bytes are not a sum.</exception>
    public static CounterSum Read(ref RecordReader reader)
    {
        switch (reader.ReadByte())
        {
            case IntegerTag:
                UInt128 zigzag = reader.ReadVarint();
                return new CounterSum((Int128)(zigzag >> 1) ^ -(Int128)(zigzag & 1));
            case DecimalTag:
                Span<int> bits = stackalloc int[4];
                for (int i = 0; i < 4; i++)
                {
                    bits[i] = (int)reader.ReadUInt32();
                }

                const int ReservedFlags = 0x7F00FFFF;
                if ((bits[3] & ReservedFlags) != 0 || ((bits[3] >> 16) & 0xFF) > 28)
                {
                    throw new RecordFormatException("decimal has invalid flags");
                }

                return new CounterSum(new decimal(bits));
            case DoubleTag:
                return new CounterSum(BinaryPrimitives.ReadDoubleLittleEndian(reader.ReadBytes(8)));
            default:
                throw new RecordFormatException("unknown kind of counter sum");
        }
    }

    /// <inheritdoc/>
    public bool Equals(CounterSum other) => _tag == other._tag && _tag switch
    {
        IntegerTag => IntegerValue == other.IntegerValue,
        DecimalTag => DecimalValue == other.DecimalValue,
        _ => DoubleValue.Equals(other.DoubleValue),
    };

    /// <inheritdoc/>
    public override bool Equals([NotNullWhen(true)] object? obj) => obj is CounterSum other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => AsDouble.GetHashCode();

    /// <summary>Equality by kind and value.</summary>
    public static bool operator ==(CounterSum left, CounterSum right) => left.Equals(right);

    /// <summary>Inequality.</summary>
    public static bool operator !=(CounterSum left, CounterSum right) => !left.Equals(right);

    /// <inheritdoc/>
    public override string ToString() => _tag switch
    {
        IntegerTag => IntegerValue.ToString(System.Globalization.CultureInfo.InvariantCulture),
        DecimalTag => DecimalValue.ToString(System.Globalization.CultureInfo.InvariantCulture),
        _ => DoubleValue.ToString("R", System.Globalization.CultureInfo.InvariantCulture),
    };

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void WriteFraction(RecordWriter writer)
    {
        if (!IsDecimal)
        {
            BinaryPrimitives.WriteDoubleLittleEndian(writer.Reserve(8), DoubleValue);
            return;
        }

        Span<int> bits = [0, 0, 0, 0];
        decimal.GetBits(DecimalValue, bits);
        foreach (int part in bits)
        {
            writer.WriteUInt32((uint)part);
        }
    }
}
