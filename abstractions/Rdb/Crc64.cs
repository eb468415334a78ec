using System.Buffers.Binary;

namespace Marekvs.Abstractions.Rdb;

/// <summary>The checksum of the RDB format: CRC-64 with the polynomial of David T. Jones, bits reflected, starting at 0,
/// nothing added at the end.</summary>
public static class Crc64
{
    /// <summary>0xad93d23594c935a9 with its bits reflected.</summary>
    private const ulong Polynomial = 0x95AC9329AC4BC9B5;

    private const int Row = 256;

    /// <summary>Row n says what a byte does to the checksum when n more follow it, so that eight are taken at once.
    /// </summary>
    private static readonly ulong[] Table = BuildTable();

    /// <summary>The checksum of some bytes.</summary>
    /// <param name="bytes">The bytes.</param>
    public static ulong Of(ReadOnlySpan<byte> bytes) => Append(0, bytes);

    /// <summary>The checksum of bytes that come in pieces.</summary>
    /// <param name="crc">That of the pieces before; 0 at first.</param>
    /// <param name="bytes">The next piece.</param>
    public static ulong Append(ulong crc, ReadOnlySpan<byte> bytes)
    {
        ulong[] table = Table;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            crc ^= BinaryPrimitives.ReadUInt64LittleEndian(bytes);
            crc = table[(7 * Row) + (byte)crc] ^ table[(6 * Row) + (byte)(crc >> 8)]
                ^ table[(5 * Row) + (byte)(crc >> 16)] ^ table[(4 * Row) + (byte)(crc >> 24)]
                ^ table[(3 * Row) + (byte)(crc >> 32)] ^ table[(2 * Row) + (byte)(crc >> 40)]
                ^ table[Row + (byte)(crc >> 48)] ^ table[(byte)(crc >> 56)];
        }

        foreach (byte b in bytes)
        {
            crc = table[(byte)(crc ^ b)] ^ (crc >> 8);
        }

        return crc;
    }

    private static ulong[] BuildTable()
    {
        var table = new ulong[sizeof(ulong) * Row];
        for (int i = 0; i < Row; i++)
        {
            ulong crc = (ulong)i;
            for (int bit = 0; bit < 8; bit++)
            {
                crc = (crc & 1) != 0 ? (crc >> 1) ^ Polynomial : crc >> 1;
            }

            table[i] = crc;
        }

        for (int i = Row; i < table.Length; i++)
        {
            table[i] = table[(byte)table[i - Row]] ^ (table[i - Row] >> 8);
        }

        return table;
    }
}
