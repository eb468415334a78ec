using System.Buffers.Binary;

namespace Marekvs.Abstractions.Rdb;

/// <summary>
/// What DUMP answers and RESTORE takes.
/// <code>
/// value type u8 | value | version u16 | checksum u64      little-endian; Crc64 of everything before it
/// </code>
/// </summary>
public static class RdbPayload
{
    /// <summary>The newest version that is read: the one after Redis 8.8's. A version only adds value types, and
    /// unknown ones are refused.</summary>
    private const ushort VersionMax = 15;

    /// <summary>Valkey 9 counts its versions from here, and has value types of its own from 22 on.</summary>
    private const ushort ValkeyVersion = 80;

    private const int FooterBytes = sizeof(ushort) + sizeof(ulong);

    /// <summary>Completes a written value.</summary>
    /// <param name="value">The value.</param>
    public static byte[] Seal(RdbWriter value) => SealRest(value, checksum: 0);

    /// <summary>Completes a value whose beginning has gone to its <see cref="RdbWriter.Sink"/>.</summary>
    /// <param name="value">The value.</param>
    /// <param name="checksum">The <see cref="Crc64"/> of that beginning.</param>
    /// <returns>The rest of the payload.</returns>
    public static byte[] SealRest(RdbWriter value, ulong checksum)
    {
        ArgumentNullException.ThrowIfNull(value);
        ReadOnlySpan<byte> written = value.Written;
        byte[] payload = new byte[written.Length + FooterBytes];
        written.CopyTo(payload);
        WriteFooter(payload, value.Version, checksum);
        return payload;
    }

    /// <summary>How long the payload of a value of a file is.</summary>
    /// <param name="valueBytes">The length of the value, without its type.</param>
    public static int SealedLength(int valueBytes) => 1 + valueBytes + FooterBytes;

    /// <summary>Completes a value as it stands in a file.</summary>
    /// <param name="valueType">An encoding that <see cref="RdbValueType"/> knows.</param>
    /// <param name="value">The value.</param>
    /// <param name="fileVersion">The version of the file.</param>
    /// <param name="payload">Receives <see cref="SealedLength"/> bytes, and is no longer.</param>
    public static void Seal(byte valueType, ReadOnlySpan<byte> value, int fileVersion, Span<byte> payload)
    {
        payload[0] = valueType;
        value.CopyTo(payload[1..]);
        WriteFooter(payload, valueType == RdbValueType.ValkeyHash ? ValkeyVersion : (ushort)Math.Min(fileVersion, VersionMax));
    }

    /// <summary>Checks version and checksum.</summary>
    /// <param name="payload">The bytes, which may be hostile.</param>
    /// <param name="value">Value type and value.</param>
    /// <returns>False when they do not fit.</returns>
    public static bool TryOpen(ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (payload.Length < FooterBytes)
        {
            return false;
        }

        value = payload[..^FooterBytes];
        ReadOnlySpan<byte> footer = payload[^FooterBytes..];
        ulong checksum = BinaryPrimitives.ReadUInt64LittleEndian(footer[sizeof(ushort)..]);

        // Redis tells its replicas of HIMPORT by such values, for which it spares itself the checksum.
        bool mayLackChecksum = value is [RdbValueType.HashTemplateListpack or RdbValueType.HashTemplateArray, ..];
        return BinaryPrimitives.ReadUInt16LittleEndian(footer) is <= VersionMax or ValkeyVersion
            && ((mayLackChecksum && checksum == 0) || checksum == Crc64.Of(payload[..^sizeof(ulong)]));
    }

    /// <summary>Whether the value type means something else than <see cref="RdbValueType"/> says: Redis and Valkey
    /// have given the same numbers to different encodings.</summary>
    /// <param name="payload">What <see cref="TryOpen"/> has accepted.</param>
    public static bool HasForeignType(ReadOnlySpan<byte> payload) =>
        BinaryPrimitives.ReadUInt16LittleEndian(payload[^FooterBytes..]) == ValkeyVersion
            ? payload[0] > RdbValueType.ValkeyHash
            : payload[0] == RdbValueType.ValkeyHash;

    private static void WriteFooter(Span<byte> payload, ushort version, ulong checksum = 0)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(payload[^FooterBytes..], version);
        BinaryPrimitives.WriteUInt64LittleEndian(payload[^sizeof(ulong)..], Crc64.Append(checksum, payload[..^sizeof(ulong)]));
    }
}
