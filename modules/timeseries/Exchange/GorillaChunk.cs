using System.Numerics;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Exchange;

/// <summary>
/// A compressed chunk of Redis's RDB format, after Pelkonen et al., "Gorilla" (2015). Bits are numbered from the lowest of each byte.
/// <code>
/// chunk      bytes | samples | bits | first value | first timestamp | last timestamp | last interval | last value | leading | trailing | data
/// timestamp  0 for the same interval; or 1 to 6 ones, a zero unless they are 6, and the change in 5, 8, 11, 15, 32 or 64 bits
/// value      0 for the same; 10 and the XOR in the previous window; or 11, leading zeros in 5 bits, length - 1 in 6, and the XOR
/// </code>
/// </summary>
internal static class GorillaChunk
{
    private const int LeadingBits = 5;
    private const int LengthBits = 6;
    private const int LeadingMax = (1 << LeadingBits) - 1;

    /// <summary>The leading and trailing zeros before the first window.</summary>
    private const int NoWindow = 32;

    private static ReadOnlySpan<byte> ChangeBits => [0, 5, 8, 11, 15, 32, 64];

    /// <summary>Writes a chunk. An empty one has room for so many bytes.</summary>
    public static void Write(RdbModuleWriter writer, ReadOnlySpan<Sample> samples, long emptyBytes)
    {
        var bits = new BitWriter();
        (Sample first, Sample last) = samples.IsEmpty ? default : (samples[0], samples[0]);
        (long interval, int leading, int trailing) = (0, NoWindow, NoWindow);
        foreach (Sample sample in samples.IsEmpty ? samples : samples[1..])
        {
            WriteChange(bits, sample.Timestamp - last.Timestamp - interval);
            WriteDifference(bits, Sample.BitsOf(sample.Value) ^ Sample.BitsOf(last.Value), ref leading, ref trailing);
            (interval, last) = (sample.Timestamp - last.Timestamp, sample);
        }

        byte[] data = new byte[samples.IsEmpty ? emptyBytes : ((bits.Count / 64) + 1) * sizeof(ulong)];
        bits.Bytes.Written.CopyTo(data);
        foreach (long field in (ReadOnlySpan<long>)[
            data.Length, samples.Length, bits.Count, (long)Sample.BitsOf(first.Value), first.Timestamp, last.Timestamp, interval, (long)Sample.BitsOf(last.Value), leading, trailing])
        {
            writer.WriteInt64(field);
        }

        writer.WriteString(data);
    }

    /// <exception cref="RecordFormatException">The fields are no chunk.</exception>
    public static void Read(ref RdbModuleReader reader, Action<Sample> add)
    {
        Span<long> fields = stackalloc long[10];
        foreach (ref long field in fields)
        {
            field = reader.ReadInt64();
        }

        (long count, ulong value, long timestamp, long interval) = (fields[1], (ulong)fields[3], fields[4], 0);
        var bits = new BitReader(reader.ReadString(), fields[2]);
        if (count < 0 || fields[0] != bits.Bytes)
        {
            throw new RecordFormatException("a chunk has a wrong size");
        }

        (int length, int trailing) = (0, NoWindow);
        for (long i = 0; i < count; i++)
        {
            if (i > 0)
            {
                timestamp += interval += ReadChange(ref bits);
                value ^= ReadDifference(ref bits, ref length, ref trailing);
            }

            add(new Sample(timestamp, Sample.ValueOf(value)));
        }
    }

    private static long SignExtend(long number, int bits) => number << (64 - bits) >> (64 - bits);

    private static void WriteChange(BitWriter bits, long change)
    {
        int ones = change == 0 ? 0 : 1;
        while (ones > 0 && SignExtend(change, ChangeBits[ones]) != change)
        {
            ones++;
        }

        bits.Write((1UL << ones) - 1, Math.Min(ones + 1, ChangeBits.Length - 1));
        bits.Write((ulong)change, ChangeBits[ones]);
    }

    private static long ReadChange(ref BitReader bits)
    {
        int ones = 0;
        while (ones < ChangeBits.Length - 1 && bits.Read(1) == 1)
        {
            ones++;
        }

        return SignExtend((long)bits.Read(ChangeBits[ones]), ChangeBits[ones]);
    }

    private static void WriteDifference(BitWriter bits, ulong difference, ref int leading, ref int trailing)
    {
        bits.Write(difference == 0 ? 0UL : 1, 1);
        if (difference == 0)
        {
            return;
        }

        (int high, int low) = (Math.Min(LeadingMax, BitOperations.LeadingZeroCount(difference)), BitOperations.TrailingZeroCount(difference));
        bool fits = high >= leading && low >= trailing && high + low - leading - trailing < LeadingBits + LengthBits;
        bits.Write(fits ? 0UL : 1, 1);
        if (!fits)
        {
            (leading, trailing) = (high, low);
            bits.Write((ulong)leading, LeadingBits);
            bits.Write((ulong)(63 - leading - trailing), LengthBits);
        }

        bits.Write(difference >> trailing, 64 - leading - trailing);
    }

    private static ulong ReadDifference(ref BitReader bits, ref int length, ref int trailing)
    {
        if (bits.Read(1) == 0)
        {
            return 0;
        }

        if (bits.Read(1) == 1)
        {
            int leading = (int)bits.Read(LeadingBits);
            length = (int)bits.Read(LengthBits) + 1;
            trailing = leading + length <= 64 ? 64 - leading - length : throw new RecordFormatException("a value of a chunk exceeds 64 bits");
        }

        return bits.Read(length) << trailing;
    }

    private sealed class BitWriter
    {
        public RecordWriter Bytes { get; } = new();

        public int Count { get; private set; }

        public void Write(ulong value, int bits)
        {
            for (int taken; bits > 0; bits -= taken, Count += taken, value >>= taken)
            {
                if (Count % 8 == 0)
                {
                    Bytes.WriteByte(0);
                }

                taken = Math.Min(bits, 8 - (Count % 8));
                Bytes.At(Count / 8, 1)[0] |= (byte)((value & ((1UL << taken) - 1)) << (Count % 8));
            }
        }
    }

    private ref struct BitReader(ReadOnlySpan<byte> data, long end)
    {
        private readonly ReadOnlySpan<byte> _data = data;
        private long _position;

        public readonly int Bytes => _data.Length;

        public ulong Read(int bits)
        {
            if (_position + bits > Math.Min(end, 8L * _data.Length))
            {
                throw new RecordFormatException("a chunk ends too early");
            }

            ulong value = 0;
            for (int done = 0, taken; done < bits; done += taken, _position += taken)
            {
                taken = Math.Min(bits - done, 8 - (int)(_position % 8));
                value |= (((ulong)_data[(int)(_position / 8)] >> (int)(_position % 8)) & ((1UL << taken) - 1)) << done;
            }

            return value;
        }
    }
}
