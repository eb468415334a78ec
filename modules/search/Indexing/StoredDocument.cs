using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>The row of an indexed document. With its columns it yields the document's terms, so they can be removed again.</summary>
/// <param name="Name">Its key.</param>
/// <param name="Deadline">When the key or a field that was read expires.</param>
/// <param name="Score">From SCORE or SCORE_FIELD.</param>
/// <param name="Language">Of its stems.</param>
/// <param name="Fields">The length of the schema when it was indexed.</param>
/// <param name="Length">Its number of words.</param>
/// <param name="FrequencyMax">How often its most frequent word occurs.</param>
internal sealed record StoredDocument(string Name, long Deadline, double Score, string Language, int Fields, long Length, long FrequencyMax)
{
    public static StoredDocument? Read(byte[]? row)
    {
        var reader = new RecordReader(row);
        return row is null ? null
            : new(reader.ReadText(), reader.ReadInt64(), reader.ReadDouble(), reader.ReadText(), reader.ReadUInt16(), (long)reader.ReadVarint(), (long)reader.ReadVarint());
    }

    /// <summary>A document's values of one field; null if it lacks the field.</summary>
    public static Value[]? ReadColumn(byte[]? row)
    {
        var reader = new RecordReader(row);
        return row is null ? null : Value.Read(ref reader).List;
    }

    public static byte[]? EncodeColumn(Value[]? values)
    {
        if (values is null)
        {
            return null;
        }

        var row = new RecordWriter();
        Value.Of(values).Write(row);
        return row.ToArray();
    }

    public byte[] Encode()
    {
        var row = new RecordWriter();
        row.WriteText(Name);
        row.WriteInt64(Deadline);
        row.WriteDouble(Score);
        row.WriteText(Language);
        row.WriteUInt16((ushort)Fields);
        row.WriteVarint((ulong)Length);
        row.WriteVarint((ulong)FrequencyMax);
        return row.ToArray();
    }
}
