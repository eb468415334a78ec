using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>
/// A window that moves over an RDB file, with the verbs of <see cref="RdbReader"/>. It grows for a long string only once
/// the file is known to have that many bytes. What is read is good until the next read.
/// </summary>
/// <param name="file">One that can seek.</param>
internal sealed class RdbInput(Stream file)
{
    private const int WindowBytes = Limits.ScratchBytesKept;
    private const byte Length14 = 0x40;
    private const byte Length32 = 0x80;
    private const byte Length64 = 0x81;
    private const byte Number8 = 0xC0;
    private const byte Packed = 0xC3;

    private byte[] _window = [];
    private long _from;
    private long _to;

    public long Length { get; } = file.Length;

    /// <summary>Where the next read begins.</summary>
    public long Position { get; set; }

    public byte ReadByte() => ReadBytes(1)[0];

    public long ReadInt64() => BinaryPrimitives.ReadInt64LittleEndian(ReadBytes(sizeof(long)));

    public ReadOnlySpan<byte> ReadBytes(int count)
    {
        long at = Position;
        Skip((ulong)count);
        if (at < _from || Position > _to)
        {
            MoveWindow(at, count);
        }

        return _window.AsSpan((int)(at - _from), count);
    }

    /// <summary>Reads what was skipped from a position on.</summary>
    public ReadOnlySpan<byte> ReadSince(long position)
    {
        int count = checked((int)(Position - position));
        Position = position;
        return ReadBytes(count);
    }

    public ulong ReadLength() => ReadLength(ReadByte());

    public ReadOnlySpan<byte> ReadString()
    {
        long start = Position;
        byte first = ReadByte();
        if (first < Length14)
        {
            return ReadBytes(first);
        }

        SkipString(first);
        return new RdbReader(ReadSince(start)).ReadString();
    }

    public void Skip(ulong count) => Position += count <= (ulong)(Length - Position)
        ? (long)count
        : throw new RecordFormatException("it ends too early");

    public void SkipLengths(int count)
    {
        for (; count > 0; count--)
        {
            ReadLength();
        }
    }

    public void SkipStrings(ulong count)
    {
        for (; count > 0; count--)
        {
            SkipString(ReadByte());
        }
    }

    /// <summary>The checksum of all before a position, behind which it then stands.</summary>
    public ulong SumUpTo(long end)
    {
        ulong crc = 0;
        for (Position = 0; Position < end;)
        {
            crc = Crc64.Append(crc, ReadBytes((int)Math.Min(WindowBytes, end - Position)));
        }

        return crc;
    }

    private void SkipString(byte first)
    {
        ulong stored = first switch
        {
            >= Number8 and < Packed => 1UL << (first - Number8),
            Packed => ReadLength(),
            _ => ReadLength(first),
        };
        if (Math.Max(stored, first == Packed ? ReadLength() : 0) > Limits.ValueBytesMax)
        {
            throw new RecordFormatException("a string exceeds the maximum length");
        }

        Skip(stored);
    }

    private ulong ReadLength(byte first) => first switch
    {
        < Length14 => first,
        < Length32 => (ulong)(((first - Length14) << 8) | ReadByte()),
        Length32 => BinaryPrimitives.ReadUInt32BigEndian(ReadBytes(sizeof(uint))),
        Length64 => BinaryPrimitives.ReadUInt64BigEndian(ReadBytes(sizeof(ulong))),
        _ => throw new RecordFormatException("unknown length encoding"),
    };

    private void MoveWindow(long from, int count)
    {
        int size = Math.Max(count, (int)Math.Min(Length, WindowBytes));
        if (size != _window.Length)
        {
            _window = HeapRoom.OfProcess.Allocate(size);
        }

        (_from, _to) = (from, Math.Min(from + size, Length));
        file.Position = from;
        file.ReadExactly(_window, 0, (int)(_to - from));
    }
}
