namespace Marekvs.Abstractions.Records;

/// <summary>
/// Where a key lives: slot = CRC16(name or its hash tag) mod 16384, as Redis Cluster; partition = slot / 4.
/// </summary>
/// <remarks>Redis Cluster specification, "Keys distribution model" and "Hash tags".</remarks>
public static class KeyAddress
{
    private const int Slices = 4;

    // What each byte adds to the sum when none, one, two or three more follow.
    private static readonly ushort[] Table = BuildTable();

    /// <summary>The hash slot of a key, whatever its database.</summary>
    /// <param name="name">What clients call it, or its <see cref="StoredName"/>.</param>
    /// <returns>0 to 16383.</returns>
    public static ushort SlotOf(ReadOnlySpan<byte> name)
    {
        while (StoredName.IsMarked(name))
        {
            name = StoredName.ForClients(name);
        }

        int open = name.IndexOf((byte)'{');
        if (open >= 0)
        {
            int length = name[(open + 1)..].IndexOf((byte)'}');
            if (length > 0)
            {
                name = name.Slice(open + 1, length);
            }
        }

        ushort crc = 0;
        ushort[] table = Table;
        for (; name.Length >= Slices; name = name[Slices..])
        {
            // Four lookups that do not wait for each other (Kounavis and Berry, "slicing", 2005).
            crc = (ushort)(table[768 + ((crc >> 8) ^ name[0])] ^ table[512 + ((byte)crc ^ name[1])] ^
                table[256 + name[2]] ^ table[name[3]]);
        }

        foreach (byte b in name)
        {
            crc = (ushort)((crc << 8) ^ table[(crc >> 8) ^ b]);
        }

        return (ushort)(crc % Limits.Slots);
    }

    /// <summary>The partition of a slot.</summary>
    /// <param name="slot">The slot.</param>
    public static ushort PartitionOfSlot(ushort slot) => (ushort)(slot >> 2);

    /// <summary>The partition of a key.</summary>
    /// <param name="name">The key.</param>
    public static ushort PartitionOf(ReadOnlySpan<byte> name) => PartitionOfSlot(SlotOf(name));

    private static ushort[] BuildTable()
    {
        const ushort Polynomial = 0x1021;
        var table = new ushort[Slices * 256];
        for (int i = 0; i < table.Length; i++)
        {
            int crc = (i % 256) << 8;
            for (int bit = 0; bit < 8 * (1 + (i / 256)); bit++)
            {
                crc = (crc & 0x8000) != 0 ? (crc << 1) ^ Polynomial : crc << 1;
            }

            table[i] = (ushort)crc;
        }

        return table;
    }
}
