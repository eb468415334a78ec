using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The journal record that publishes a large result. It stands for writing all content of a hidden key to a client's key
/// under one new dot, and deleting the hidden key. The delete of the key's old content precedes it in its entry.
/// <code>key: the client's | element: the hidden key | delta: vector | stamp u64 | digest u64 | expiry time i64</code>
/// </summary>
/// <param name="Partition">That of both keys.</param>
/// <param name="Key">The client's key.</param>
/// <param name="Result">The hidden key.</param>
/// <param name="Deleted">The vector of the delete, which also covers the writes to the hidden key.</param>
/// <param name="Dot">The new dot of the value or the elements.</param>
/// <param name="Digest">The digest of the hidden key before this entry, which may still write to it.</param>
/// <param name="Deadline">The key's new expiry time.</param>
internal sealed record PublishRecord(
    ushort Partition, byte[] Key, byte[] Result, VersionVector Deleted, Dot Dot, ulong Digest, long Deadline)
{
    /// <summary>Its tag in the journal.</summary>
    public const byte Tag = 29;

    /// <param name="record">A record with <see cref="Tag"/>.</param>
    /// <param name="writer">The origin of its entry.</param>
    /// <exception cref="RecordFormatException">It is no valid publication.</exception>
    public static PublishRecord Read(in JournalEntry.RecordEnumerator record, Origin writer)
    {
        VersionVector deleted = VersionVector.Read(record.Delta, out int length);
        var reader = new RecordReader(record.Delta[length..]);
        var dot = new Dot(new Stamp(reader.ReadUInt64()), writer);
        var read = new PublishRecord(
            record.Partition, record.Name.ToArray(), record.Element.ToArray(), deleted, dot, reader.ReadUInt64(), reader.ReadInt64());
        RecordFormat.Require(
            reader.Remaining == 0 && !deleted.Covers(dot) && read.Deadline >= 0 &&
            HiddenName.RoleOf(read.Result) == KeyRole.Result && record.Name.SequenceEqual(HiddenName.KeyOf(read.Result)),
            "a publication is malformed");
        return read;
    }

    public void WriteDelta(RecordWriter writer)
    {
        Deleted.Write(writer.Reserve(Deleted.EncodedLength));
        writer.WriteUInt64(Dot.Stamp.Value);
        writer.WriteUInt64(Digest);
        writer.WriteInt64(Deadline);
    }
}
