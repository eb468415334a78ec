using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Wire;

/// <summary><c>kind u8 | id u32 | origin u32 | after u64 | position i64 | set (see PartitionSet)</c></summary>
/// <param name="Id">Identifies the request. It replaces the sender's previous one.</param>
/// <param name="Origin">The writer of the entries.</param>
/// <param name="After">Only later entries are wanted.</param>
/// <param name="Position">The end of the last batch applied for this origin and set, on this connection; 0 if there is none.</param>
/// <param name="Wanted">The partitions.</param>
internal readonly record struct RelayRequestMessage(uint Id, Origin Origin, Stamp After, long Position, PartitionSet Wanted)
{
    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.RelayRequest);
        writer.WriteUInt32(Id);
        writer.WriteUInt32(Origin.Value);
        writer.WriteUInt64(After.Value);
        writer.WriteInt64(Position);
        Wanted.Write(writer);
    }

    public static RelayRequestMessage Read(ref RecordReader reader) => new(
        reader.ReadUInt32(), new Origin(reader.ReadUInt32()), new Stamp(reader.ReadUInt64()), reader.ReadInt64(), PartitionSet.Read(ref reader));
}

/// <summary><c>kind u8 | id u32 | from i64 | to i64 | closed u64 | end u8 | entries to the end</c></summary>
/// <param name="Id">That of the request.</param>
/// <param name="Range">It begins at the request's position, or where the previous batch ended.</param>
/// <param name="End">Whether and why it is the last one.</param>
internal readonly record struct RelayBatchMessage(uint Id, JournalRange Range, RelayEnd End)
{
    /// <summary>Writes all but the entries.</summary>
    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.RelayBatch);
        writer.WriteUInt32(Id);
        writer.WriteInt64(Range.From);
        writer.WriteInt64(Range.To);
        writer.WriteUInt64(Range.Closed.Value);
        writer.WriteByte((byte)End);
    }

    public static RelayBatchMessage Read(ref RecordReader reader, out ReadOnlySpan<byte> entries)
    {
        var batch = new RelayBatchMessage(
            reader.ReadUInt32(), new JournalRange(reader.ReadInt64(), reader.ReadInt64(), new Stamp(reader.ReadUInt64())),
            (RelayEnd)reader.ReadByte());
        entries = reader.ReadBytes(reader.Remaining);
        return Enum.IsDefined(batch.End) ? batch : throw new RecordFormatException("invalid end of a relayed batch");
    }
}

/// <summary>The reason why the answer to a relay request ends with a batch.</summary>
internal enum RelayEnd : byte
{
    /// <summary>More batches follow.</summary>
    None = 0,

    /// <summary>One window has been sent.</summary>
    Window = 1,

    /// <summary>The journal ends here.</summary>
    Journal = 2,

    /// <summary>The journal may lack a requested entry. The batch is empty.</summary>
    Refused = 3,
}
