using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Rdb;

/// <summary>Writes the parts of values in the RDB format, which <see cref="RdbReader"/> draws.</summary>
public sealed class RdbWriter
{
    /// <summary>What Redis 7.0 writes and every later one reads.</summary>
    private const ushort VersionAtLeast = 10;

    /// <summary>Redis packs longer strings only.</summary>
    private const int UnpackedMax = 20;

    /// <summary>Longer texts are never written as numbers, since those have 32 bits at most.</summary>
    private const int NumberDigitsMax = 11;

    /// <summary>The last version that Redis and Valkey have in common.</summary>
    private const ushort SharedVersion = 11;

    /// <summary>A file is handed on in parts of about so many bytes.</summary>
    private const int PartBytes = 64 * 1024;

    private readonly RecordWriter _bytes = new();

    /// <summary>Whether the value goes into a file as it is written: it may be larger than memory, and a key whose value
    /// is not begun is left out.</summary>
    public bool IsStreamed { get; internal init; }

    /// <summary>Whether Valkey from 9.0 on reads it, which has its own encodings for what came after Redis 7.2.</summary>
    public bool IsForValkey { get; internal init; }

    /// <summary>Whether the output is only hashed or measured, so that a value leaves out what each node derives in its own way.</summary>
    public bool OmitsDerivedData { get; init; }

    /// <summary>Takes the output part by part; <see cref="Written"/> is only the rest then.</summary>
    public Action<ReadOnlySpan<byte>>? Sink { get; init; }

    /// <summary>The next key of a file: its deadline stands before the type of its value, and its name behind.</summary>
    internal (byte[] Name, long Deadline)? NextKey { get; set; }

    /// <summary>The version of the format that reading takes.</summary>
    public ushort Version { get; private set; } = VersionAtLeast;

    /// <summary>What was written; valid until the next write.</summary>
    public ReadOnlySpan<byte> Written => _bytes.Written;

    /// <summary>Begins the value.</summary>
    /// <param name="valueType">See <see cref="RdbValueType"/>.</param>
    /// <param name="version">The version of the format that brought the encoding.</param>
    public void BeginValue(byte valueType, ushort version = VersionAtLeast)
    {
        if (IsForValkey && version > SharedVersion)
        {
            throw new NotSupportedException($"Valkey has no encoding for what '{Encoding.UTF8.GetString(NextKey!.Value.Name)}' holds");
        }

        Version = Math.Max(Version, version);
        if (NextKey is (_, not Cell.NoDeadline and long deadline))
        {
            _bytes.WriteByte(RdbOpcode.Deadline);
            _bytes.WriteInt64(deadline);
        }

        _bytes.WriteByte(valueType);
        if (NextKey is (byte[] name, _))
        {
            NextKey = null;
            WriteString(name);
        }
    }

    /// <summary>Writes 8 bytes, little-endian, as times are.</summary>
    /// <param name="value">The number.</param>
    public void WriteInt64(long value) => _bytes.WriteInt64(value);

    /// <summary>Writes bytes without a length, as ids of pending stream entries are.</summary>
    /// <param name="bytes">The bytes.</param>
    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        DrainPart();
        _bytes.WriteBytes(bytes);
    }

    /// <summary>Writes a length, a count, or another number in that form.</summary>
    /// <param name="length">The number.</param>
    public void WriteLength(ulong length)
    {
        DrainPart();
        if (length < 1 << 6)
        {
            _bytes.WriteByte((byte)length);
        }
        else if (length < 1 << 14)
        {
            BinaryPrimitives.WriteUInt16BigEndian(_bytes.Reserve(sizeof(ushort)), (ushort)(0x4000 | length));
        }
        else if (length <= uint.MaxValue)
        {
            _bytes.WriteByte(0x80);
            BinaryPrimitives.WriteUInt32BigEndian(_bytes.Reserve(sizeof(uint)), (uint)length);
        }
        else
        {
            _bytes.WriteByte(0x81);
            BinaryPrimitives.WriteUInt64BigEndian(_bytes.Reserve(sizeof(ulong)), length);
        }
    }

    /// <summary>Writes a string: as a number, packed, or as it is.</summary>
    /// <param name="text">The bytes.</param>
    public void WriteString(ReadOnlySpan<byte> text)
    {
        bool isNumber = text.Length <= NumberDigitsMax & RedisNumber.TryParseInt64(text, out long number)
            && number is >= int.MinValue and <= int.MaxValue;
        if (isNumber)
        {
            WriteNumber((int)number);
        }
        else if (text.Length <= UnpackedMax || !TryWritePacked(text))
        {
            WriteLength((ulong)text.Length);
            _bytes.WriteBytes(text);
        }
    }

    /// <summary>Writes a key's value as a string, page by page. It is read twice, because the packed length comes first.</summary>
    /// <param name="key">The key. The result is the same whether its value is in memory or not.</param>
    /// <param name="kind">The record kind of a single-record type.</param>
    /// <param name="length">The length of the value.</param>
    public void WriteLongString(Key key, RecordKind kind, int length)
    {
        byte[] buffer = new byte[2 * Limits.ValuePageBytes];
        int packedLength = 0;
        for (int offset = 0; offset < length; offset += Limits.ValuePageBytes)
        {
            if (PageAt(key, kind, offset, length) is not { IsEmpty: false } page)
            {
                // It has to be loaded, and the call runs again.
                return;
            }

            packedLength += Lzf.PackPart(page, buffer).Length;
        }

        bool isPacked = packedLength < length;
        if (isPacked)
        {
            _bytes.WriteByte(0xC3);
            WriteLength((ulong)packedLength);
        }

        WriteLength((ulong)length);
        for (int offset = 0; offset < length; offset += Limits.ValuePageBytes)
        {
            ReadOnlySpan<byte> page = PageAt(key, kind, offset, length);
            WriteBytes(isPacked ? Lzf.PackPart(page, buffer) : page);
        }
    }

    /// <summary>See <see cref="RdbModuleWriter.WriteString(Key, long, RdbPartSource)"/>.</summary>
    internal void WriteString(Key key, long length, RdbPartSource source) => WriteParts(key, keepsSingle: false, (key, sink) =>
    {
        byte[] part = new byte[Math.Min(length, PartBytes / 2)];
        for (long offset = 0; offset < length; offset += part.Length)
        {
            Span<byte> bytes = part.AsSpan(0, (int)Math.Min(part.Length, length - offset));
            bytes.Clear();
            source(key, offset, bytes);
            sink(bytes);
        }
    });

    /// <summary>Writes a string from parts, which are produced twice because the lengths come first.</summary>
    /// <param name="key">Is passed to the producer.</param>
    /// <param name="keepsSingle">Whether a single part is written as an ordinary string, without a second pass.</param>
    /// <param name="produce">Gives the parts to a sink.</param>
    internal void WriteParts(Key key, bool keepsSingle, Action<Key, Action<ReadOnlySpan<byte>>> produce)
    {
        byte[] buffer = [];
        byte[]? first = null;
        (long length, long packedLength) = (0, 0);
        produce(key, part =>
        {
            packedLength += first is null ? 0 : pack(part).Length;
            length += part.Length;
            first ??= part.ToArray();
        });
        if (first is null || (keepsSingle && first.Length == length))
        {
            WriteString(first);
            return;
        }

        packedLength += pack(first).Length;
        bool isPacked = length > UnpackedMax && packedLength < length;
        if (isPacked)
        {
            _bytes.WriteByte(0xC3);
            WriteLength((ulong)packedLength);
        }

        WriteLength((ulong)length);
        produce(key, part => WriteBytes(isPacked ? pack(part) : part));

        ReadOnlySpan<byte> pack(ReadOnlySpan<byte> part)
        {
            int room = checked(2 * Math.Max(part.Length, UnpackedMax));
            return Lzf.PackPart(part, (buffer = buffer.Length < room ? new byte[room] : buffer).AsSpan(0, room));
        }
    }

    /// <summary>Hands on what was written of a file.</summary>
    internal void Drain()
    {
        Sink!(_bytes.Written);
        _bytes.Clear();
    }

    /// <summary>Asks for the rest of the value, so that a miss reads ahead.</summary>
    private static ReadOnlySpan<byte> PageAt(Key key, RecordKind kind, int offset, int length)
    {
        ReadOnlySpan<byte> rest = key.ReadPart(kind, offset, length);
        return rest[..Math.Min(rest.Length, Limits.ValuePageBytes)];
    }

    private void DrainPart()
    {
        if (_bytes.Length >= PartBytes && Sink is not null)
        {
            Drain();
        }
    }

    private void WriteNumber(int number)
    {
        DrainPart();
        if (number is >= sbyte.MinValue and <= sbyte.MaxValue)
        {
            _bytes.WriteByte(0xC0);
            _bytes.WriteByte((byte)number);
        }
        else if (number is >= short.MinValue and <= short.MaxValue)
        {
            _bytes.WriteByte(0xC1);
            _bytes.WriteUInt16((ushort)number);
        }
        else
        {
            _bytes.WriteByte(0xC2);
            _bytes.WriteUInt32((uint)number);
        }
    }

    private bool TryWritePacked(ReadOnlySpan<byte> text)
    {
        byte[]? packed = Lzf.TryPack(text, out int length);
        if (packed is null)
        {
            return false;
        }

        _bytes.WriteByte(0xC3);
        WriteLength((ulong)length);
        WriteLength((ulong)text.Length);
        _bytes.WriteBytes(packed.AsSpan(0, length));
        return true;
    }
}
