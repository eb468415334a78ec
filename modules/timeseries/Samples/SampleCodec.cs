using System.Numerics;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.TimeSeries.Samples;

/// <summary>
/// Encodes each sample relative to the previous one; the fields are the state between two samples. A value is kept as a decimal
/// <c>mantissa / 10^scale</c> if that is exact, because the bits of consecutive decimal fractions have little in common.
/// <code>
/// sample   code u8 | change of the interval, if code has bit 7 | value      signed numbers are zigzag varints
/// code &amp; 0x7F
///   0..111     the change of the mantissa, as a zigzag number
///   112        the change of the mantissa follows
///   113        scale u8 | mantissa
///   114..122   the 0 to 8 low bytes of the XOR with the previous value
///   123..127   1 to 5 bytes of that XOR, from its fourth byte on
/// </code>
/// </summary>
internal struct SampleCodec
{
    public const int StateBytes = 29;

    private const byte IntervalChanges = 0x80;
    private const byte LongChange = 112;
    private const byte NewScale = 113;
    private const byte LowBytes = 114;
    private const byte HighBytes = 123;
    private const int SkippedBits = 24;
    private const double MantissaMax = 1L << 53;

    private int _count;
    private long _timestamp;
    private long _interval;
    private double _value;
    private byte _scale;
    private long _mantissa;

    public readonly int Count => _count;

    public readonly Sample Last => new(_timestamp, _value);

    private static ReadOnlySpan<double> Powers => [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];

    /// <summary>Reads <c>count u32 | timestamp i64 | interval i64 | value f64 | scale u8</c>.</summary>
    public static SampleCodec ReadState(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        var codec = new SampleCodec
        {
            _count = (int)reader.ReadUInt32(),
            _timestamp = reader.ReadInt64(),
            _interval = reader.ReadInt64(),
            _value = Sample.ValueOf(reader.ReadUInt64()),
            _scale = CheckScale(reader.ReadByte()),
        };
        codec._mantissa = MantissaOf(codec._value, codec._scale);
        return codec;
    }

    public readonly void WriteState(RecordWriter writer)
    {
        writer.WriteUInt32((uint)_count);
        writer.WriteInt64(_timestamp);
        writer.WriteInt64(_interval);
        writer.WriteUInt64(Sample.BitsOf(_value));
        writer.WriteByte(_scale);
    }

    public void Write(Sample sample, RecordWriter writer)
    {
        int at = writer.Length;
        long change = sample.Timestamp - _timestamp - _interval;
        writer.WriteByte(0);
        if (change != 0)
        {
            writer.WriteVarint(Zigzag(change));
        }

        byte code = WriteValue(sample.Value, writer);
        writer.At(at, 1)[0] = (byte)(code | (change == 0 ? 0 : IntervalChanges));
        (_interval, _timestamp, _value) = (_count++ == 0 ? 0 : sample.Timestamp - _timestamp, sample.Timestamp, sample.Value);
    }

    /// <exception cref="RecordFormatException">The bytes are no sample, or not a later one.</exception>
    public Sample Read(ref RecordReader reader)
    {
        byte code = reader.ReadByte();
        long interval = _interval + (code >= IntervalChanges ? ReadSigned(ref reader) : 0);
        if (interval < (_count == 0 ? 0 : 1) || interval > long.MaxValue - _timestamp)
        {
            throw new RecordFormatException("the timestamps of a chunk do not ascend");
        }

        (_timestamp, _interval) = (_timestamp + interval, _count++ == 0 ? 0 : interval);
        ReadValue(code & (IntervalChanges - 1), ref reader);
        return Last;
    }

    private static ulong Zigzag(long number) => (ulong)((number << 1) ^ (number >> 63));

    private static long Unzigzag(ulong number) => (long)(number >> 1) ^ -(long)(number & 1);

    private static long ReadSigned(ref RecordReader reader)
    {
        ulong number = 0;
        for (int shift = 0; shift < 64; shift += 7)
        {
            byte next = reader.ReadByte();
            number |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return Unzigzag(number);
            }
        }

        throw new RecordFormatException("a number in a chunk exceeds 64 bits");
    }

    private static byte CheckScale(byte scale) => scale < Powers.Length ? scale : throw new RecordFormatException("a chunk has an unknown scale");

    private static long MantissaOf(double value, int scale) => Math.Round(value * Powers[scale]) is > -MantissaMax and < MantissaMax and var whole ? (long)whole : 0;

    private static bool IsDecimal(double value, int scale, out long mantissa)
    {
        mantissa = MantissaOf(value, scale);
        return Sample.BitsOf(mantissa / Powers[scale]) == Sample.BitsOf(value);
    }

    private byte WriteValue(double value, RecordWriter writer)
    {
        long previous = _mantissa;
        if (IsDecimal(value, _scale, out _mantissa))
        {
            ulong change = Zigzag(_mantissa - previous);
            if (change < LongChange)
            {
                return (byte)change;
            }

            writer.WriteVarint(change);
            return LongChange;
        }

        for (byte scale = 0; scale < Powers.Length; scale++)
        {
            if (IsDecimal(value, scale, out long mantissa))
            {
                (_scale, _mantissa) = (scale, mantissa);
                writer.WriteByte(scale);
                writer.WriteVarint(Zigzag(mantissa));
                return NewScale;
            }
        }

        ulong difference = Sample.BitsOf(value) ^ Sample.BitsOf(_value);
        bool isHigh = difference != 0 && BitOperations.TrailingZeroCount(difference) >= SkippedBits;
        int code = isHigh ? HighBytes - 1 : LowBytes;
        for (difference >>= isHigh ? SkippedBits : 0; difference != 0; difference >>= 8, code++)
        {
            writer.WriteByte((byte)difference);
        }

        return (byte)code;
    }

    private void ReadValue(int code, ref RecordReader reader)
    {
        if (code < LowBytes)
        {
            if (code == NewScale)
            {
                (_scale, _mantissa) = (CheckScale(reader.ReadByte()), 0);
            }

            _mantissa += code < LongChange ? Unzigzag((ulong)code) : ReadSigned(ref reader);
            _value = _mantissa / Powers[_scale];
            return;
        }

        (ulong bits, int shift) = (Sample.BitsOf(_value), code < HighBytes ? 0 : SkippedBits);
        foreach (byte next in reader.ReadBytes(code < HighBytes ? code - LowBytes : code - HighBytes + 1))
        {
            bits ^= (ulong)next << shift;
            shift += 8;
        }

        _value = Sample.ValueOf(bits);
        _mantissa = MantissaOf(_value, _scale);
    }
}
