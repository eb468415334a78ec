using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary><c>kind u8 | id u32 | space u16 | partitions | from u64 | limit i64 | length, pattern | writes as in Update</c>
/// </summary>
/// <param name="Id">The same when the question is repeated.</param>
/// <param name="Query">What is asked.</param>
/// <param name="Writes">What the answer has to know of: places in the journals of nodes.</param>
internal sealed record SurveyMessage(uint Id, KeyQuery Query, IReadOnlyList<(ushort Node, long Position)> Writes)
{
    public byte[] Write()
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)MessageKind.Survey);
        writer.WriteUInt32(Id);
        writer.WriteUInt16((ushort)Query.Space);
        Query.Partitions.Write(writer);
        writer.WriteUInt64(Query.From);
        writer.WriteInt64(Query.Limit);
        writer.WriteLength(Query.Pattern.Length);
        writer.WriteBytes(Query.Pattern);
        JournalPositions.Write(writer, Writes);
        return writer.ToArray();
    }

    public static SurveyMessage Read(ref RecordReader reader)
    {
        uint id = reader.ReadUInt32();
        var query = new KeyQuery(
            reader.ReadUInt16(), PartitionSet.Read(ref reader), reader.ReadUInt64(), reader.ReadInt64(),
            reader.ReadBytes(reader.ReadLength()).ToArray());
        return query is { From: < KeyQuery.End, Limit: >= 0 }
            ? new SurveyMessage(id, query, JournalPositions.Read(ref reader))
            : throw new RecordFormatException("invalid scatter-gather query");
    }
}

/// <summary>How far a holder is with a survey.</summary>
internal enum SurveyState : byte
{
    Refused = 0,
    Working = 1,
    Listed = 2,
}

/// <summary><c>kind u8 | id u32 | state u8 | if listed: count i64 | next u64 | { position u64 | type u8 | length, name }</c>
/// </summary>
internal sealed record SurveyedMessage(uint Id, SurveyState State, KeyListing? Listing = null)
{
    public byte[] Write()
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)MessageKind.Surveyed);
        writer.WriteUInt32(Id);
        writer.WriteByte((byte)State);
        if (Listing is not null)
        {
            writer.WriteInt64(Listing.Count);
            writer.WriteUInt64(Listing.Next);
            foreach (ListedKey key in Listing.Keys)
            {
                writer.WriteUInt64(key.Position);
                writer.WriteByte(key.TypeOrder);
                writer.WriteLength(key.Name.Length);
                writer.WriteBytes(key.Name);
            }
        }

        return writer.ToArray();
    }

    public static SurveyedMessage Read(ref RecordReader reader)
    {
        (uint id, var state) = (reader.ReadUInt32(), (SurveyState)reader.ReadByte());
        if (state < SurveyState.Listed)
        {
            return new SurveyedMessage(id, state);
        }

        List<ListedKey> keys = [];
        var listing = new KeyListing(reader.ReadInt64(), reader.ReadUInt64(), keys);
        while (reader.Remaining > 0)
        {
            keys.Add(new ListedKey(reader.ReadUInt64(), reader.ReadByte(), reader.ReadBytes(reader.ReadLength()).ToArray()));
        }

        return state == SurveyState.Listed && listing is { Count: >= 0, Next: <= KeyQuery.End }
            ? new SurveyedMessage(id, state, listing)
            : throw new RecordFormatException("invalid scatter-gather result");
    }
}
