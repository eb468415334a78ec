using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>The keys that a subscriber has chosen to follow. It is stored as <c>space u16 | { length, prefix }</c>.</summary>
internal sealed class KeyFilter(int space, byte[][] prefixes)
{
    public static KeyFilter None { get; } = new(space: 0, []);

    /// <summary>The one space that it covers, if any.</summary>
    public int? Space => prefixes.Length > 0 ? space : null;

    public static KeyFilter Read(ReadOnlySpan<byte> stored)
    {
        var reader = new RecordReader(stored);
        int space = reader.ReadUInt16();
        List<byte[]> prefixes = [];
        while (reader.Remaining > 0)
        {
            prefixes.Add(reader.ReadBytes(reader.ReadLength()).ToArray());
        }

        return new KeyFilter(space, [.. prefixes]);
    }

    public byte[] ToBytes()
    {
        var writer = new RecordWriter();
        writer.WriteUInt16((ushort)space);
        foreach (byte[] prefix in prefixes)
        {
            writer.WriteLength(prefix.Length);
            writer.WriteBytes(prefix);
        }

        return writer.ToArray();
    }

    public bool Matches(ReadOnlySpan<byte> storedName)
    {
        foreach (byte[] prefix in prefixes)
        {
            if (StoredName.ForClients(storedName).StartsWith(prefix))
            {
                return StoredName.SpaceOf(storedName) == space;
            }
        }

        return false;
    }
}
