using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary><c>kind u8 | id u32 | space u16 | partitions | from u64 | limit i64 | length, pattern | writes as in Update</c>.
/// A <see cref="MessageKind.ModuleSurvey"/> has <c>length, handler | length, request</c> in place of position, limit and pattern.</summary>
/// <param name="Id">The same when the question is repeated.</param>
/// <param name="Query">What is asked.</param>
/// <param name="Writes">What the answer has to know of: places in the journals of nodes.</param>
internal sealed record SurveyMessage(uint Id, KeyQuery Query, IReadOnlyList<(ushort Node, long Position)> Writes)
{
    public byte[] Write()
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)(Query.Module is null ? MessageKind.Survey : MessageKind.ModuleSurvey));
        writer.WriteUInt32(Id);
        writer.WriteUInt16((ushort)Query.Space);
        Query.Partitions.Write(writer);
        if (Query.Module is { } module)
        {
            WriteBytes(writer, Encoding.UTF8.GetBytes(module.Handler));
            WriteBytes(writer, module.Request);
        }
        else
        {
            writer.WriteUInt64(Query.From);
            writer.WriteInt64(Query.Limit);
            WriteBytes(writer, Query.Pattern);
        }

        JournalPositions.Write(writer, Writes);
        return writer.ToArray();
    }

    public static SurveyMessage Read(MessageKind kind, ref RecordReader reader)
    {
        uint id = reader.ReadUInt32();
        (int space, PartitionSet partitions) = (reader.ReadUInt16(), PartitionSet.Read(ref reader));
        KeyQuery query = kind == MessageKind.Survey
            ? new KeyQuery(space, partitions, reader.ReadUInt64(), reader.ReadInt64(), ReadBytes(ref reader))
            : new KeyQuery(space, partitions, From: 0, Limit: 1, Pattern: [])
            {
                Module = new ModuleQuery(Encoding.UTF8.GetString(ReadBytes(ref reader)), ReadBytes(ref reader)),
            };
        return query is { From: < KeyQuery.End, Limit: >= 0, Module: null or { Request.Length: <= Limits.QueryRequestBytesMax } }
            ? new SurveyMessage(id, query, JournalPositions.Read(ref reader))
            : throw new RecordFormatException("invalid scatter-gather query");
    }

    private static void WriteBytes(RecordWriter writer, byte[] bytes)
    {
        writer.WriteLength(bytes.Length);
        writer.WriteBytes(bytes);
    }

    private static byte[] ReadBytes(ref RecordReader reader) => reader.ReadBytes(reader.ReadLength()).ToArray();
}

/// <summary>How far a holder is with a survey.</summary>
internal enum SurveyState : byte
{
    Refused = 0,
    Working = 1,
    Listed = 2,

    /// <summary>A module has answered.</summary>
    Answered = 3,

    /// <summary>A module's query has failed.</summary>
    Failed = 4,
}

/// <summary><c>kind u8 | id u32 | state u8 | if listed: count i64 | next u64 | { position u64 | type u8 | length, name }</c>.
/// The rest of the message is a module's answer or its error.</summary>
internal sealed record SurveyedMessage(uint Id, SurveyState State, KeyListing? Listing = null)
{
    /// <summary>The end of a share; a refusal if there is no result.</summary>
    public static SurveyedMessage Of(uint id, KeyListing? result) => new(
        id,
        result switch
        {
            null => SurveyState.Refused,
            { Error: not null } => SurveyState.Failed,
            { Answers: not null } => SurveyState.Answered,
            _ => SurveyState.Listed,
        },
        result);

    public byte[] Write()
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)MessageKind.Surveyed);
        writer.WriteUInt32(Id);
        writer.WriteByte((byte)State);
        if (State > SurveyState.Listed)
        {
            writer.WriteBytes(Listing!.Answers?[0] ?? Encoding.UTF8.GetBytes(Listing.Error!));
        }
        else if (Listing is not null)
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

        if (state is SurveyState.Answered or SurveyState.Failed)
        {
            ReadOnlySpan<byte> rest = reader.ReadRest();
            return Of(id, state == SurveyState.Failed ? KeyListing.Failed(Encoding.UTF8.GetString(rest)) : KeyListing.Answered([rest.ToArray()]));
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
