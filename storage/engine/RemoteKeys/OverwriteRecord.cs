using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The journal record that follows a blind write to a remote key. It makes each owner remove what the write replaces: the writes of
/// each node up to a timestamp, called the horizon. It is an empty clear vector with this element:
/// <code>
/// stamp u64 | n u16 x { node varint | (stamp - horizon) varint } | { tag u8 | length varint, name } to the end
/// </code>
/// The names are the elements that were written. Without any, the whole key is replaced.
/// </summary>
internal readonly ref struct OverwriteRecord
{
    private readonly ReadOnlySpan<byte> _horizons;

    /// <exception cref="RecordFormatException">The horizons do not decode.</exception>
    public OverwriteRecord(ReadOnlySpan<byte> element)
    {
        var reader = new RecordReader(element);
        Stamp = new Stamp(reader.ReadUInt64());
        int nodes = reader.ReadUInt16();
        int from = reader.Position;
        for (; nodes > 0; nodes--)
        {
            RecordFormat.Require(reader.ReadVarint() <= ushort.MaxValue && reader.ReadVarint() <= Stamp.Value, "invalid horizon");
        }

        _horizons = element[from..reader.Position];
        Elements = element[reader.Position..];
    }

    /// <summary>The latest horizon: the timestamp just before the write.</summary>
    public Stamp Stamp { get; }

    /// <summary>The encoded tags and names.</summary>
    public ReadOnlySpan<byte> Elements { get; }

    public static bool Is(byte tag, ReadOnlySpan<byte> element) => tag == JournalEntry.ClearTag && element.Length > sizeof(long);

    /// <summary>Whether a record is one that concerns only elements; their own records precede it in the entry.</summary>
    public static bool IsOfElements(in JournalEntry.RecordEnumerator record) =>
        Is(record.Tag, record.Element) && !new OverwriteRecord(record.Element).Elements.IsEmpty;

    /// <summary>Writes everything but the names.</summary>
    public static void WriteHorizons(RecordWriter writer, Stamp stamp, VersionVector horizon)
    {
        writer.WriteUInt64(stamp.Value);
        writer.WriteUInt16((ushort)horizon.Count);
        foreach ((Origin origin, Stamp through) in horizon.Entries)
        {
            writer.WriteVarint(origin.Node);
            writer.WriteVarint(stamp.Value - Stamp.Min(stamp, through).Value);
        }
    }

    public static void WriteElement(RecordWriter writer, byte tag, ReadOnlySpan<byte> name)
    {
        writer.WriteByte(tag);
        writer.WriteLength(name.Length);
        writer.WriteBytes(name);
    }

    /// <summary>The horizon of an origin, which all incarnations of a node share.</summary>
    public Stamp HorizonOf(Origin origin)
    {
        for (var reader = new RecordReader(_horizons); reader.Remaining > 0;)
        {
            (UInt128 node, ulong behind) = (reader.ReadVarint(), (ulong)reader.ReadVarint());
            if (node == origin.Node)
            {
                return new Stamp(Stamp.Value - behind);
            }
        }

        return Stamp.Zero;
    }
}
