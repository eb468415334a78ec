using System.Buffers.Binary;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>The first 16 bytes of a key as a number, padded with zeros. Keys with different prefixes are in the order of these.</summary>
internal static class KeyPrefix
{
    private const int Bytes = 16;

    public static UInt128 Of(ReadOnlySpan<byte> key) => key.Length >= Bytes ? BinaryPrimitives.ReadUInt128BigEndian(key) : OfShort(key);

    /// <summary>The least key with a prefix.</summary>
    public static byte[] FirstKey(UInt128 prefix)
    {
        Span<byte> key = stackalloc byte[Bytes];
        BinaryPrimitives.WriteUInt128BigEndian(key, prefix);
        return key.TrimEnd((byte)0).ToArray();
    }

    private static UInt128 OfShort(ReadOnlySpan<byte> key)
    {
        Span<byte> padded = stackalloc byte[Bytes];
        key.CopyTo(padded);
        return BinaryPrimitives.ReadUInt128BigEndian(padded);
    }
}
