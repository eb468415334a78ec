using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Causality;

/// <summary>
/// The journal record of a rename within a partition of a cluster. It stands for a delete of the destination, a copy of the source
/// under one new dot, and a delete of the source. It carries no values, so only a replica with the writer's content can apply it.
/// <code>key: the source | element: the destination | delta: vector | stamp u64 | source digest u64 | destination digest u64</code>
/// </summary>
/// <param name="Partition">That of both keys.</param>
/// <param name="Source">The old name.</param>
/// <param name="Destination">The new name. It is the old one if a node takes over a value to patch it.</param>
/// <param name="Deleted">What the writer had applied, which is deleted of both keys.</param>
/// <param name="Dot">The new dot of the value or the elements.</param>
internal sealed record RenameRecord(ushort Partition, byte[] Source, byte[] Destination, VersionVector Deleted, Dot Dot)
{
    /// <summary>Its tag in the journal.</summary>
    public const byte Tag = 27;

    /// <summary>The writer's digest of the source before the entry, which may have other records too.</summary>
    public required ulong SourceDigest { get; init; }

    /// <summary>The same for the destination.</summary>
    public required ulong DestinationDigest { get; init; }

    /// <param name="record">A record with <see cref="Tag"/>.</param>
    /// <param name="writer">The origin of its entry.</param>
    /// <exception cref="RecordFormatException">It is no valid rename.</exception>
    public static RenameRecord Read(in JournalEntry.RecordEnumerator record, Origin writer)
    {
        VersionVector deleted = VersionVector.Read(record.Delta, out int length);
        var reader = new RecordReader(record.Delta[length..]);
        var dot = new Dot(new Stamp(reader.ReadUInt64()), writer);
        var rename = new RenameRecord(record.Partition, record.Name.ToArray(), record.Element.ToArray(), deleted, dot)
        {
            SourceDigest = reader.ReadUInt64(),
            DestinationDigest = reader.ReadUInt64(),
        };
        RecordFormat.Require(reader.Remaining == 0 && !deleted.Covers(dot), "a rename is malformed");
        RecordFormat.Require(
            KeyspaceData.PartitionOf(record.Element) == record.Partition && StoredName.SpaceOf(record.Name) == StoredName.SpaceOf(record.Element),
            "a rename needs keys of one database and partition");
        return rename;
    }

    public void WriteDelta(RecordWriter writer)
    {
        Deleted.Write(writer.Reserve(Deleted.EncodedLength));
        writer.WriteUInt64(Dot.Stamp.Value);
        writer.WriteUInt64(SourceDigest);
        writer.WriteUInt64(DestinationDigest);
    }
}
