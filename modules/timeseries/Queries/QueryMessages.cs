using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Queries;

/// <summary>Where a node's answer continues: after a series, or within it. The node keeps no state in between.</summary>
internal sealed record QueryCursor(ushort Node, PartitionSet Partitions, int Space, byte[] Name, RangePosition? Rest);

/// <summary>
/// The messages of label queries. Strings are preceded by their length, and lists by their count as a u32.
/// <code>
/// request   cursor | LabelCommand u8 | 1 if there are key patterns | key patterns | arguments
/// answer    cursor | { SeriesResult: name | labels | rows }
/// cursor    0, or 1 | node u16 | partitions | space u16 | name | rows so far i64, 0 after the series | edge i64
/// </code>
/// </summary>
internal static class QueryMessages
{
    /// <summary>A request without its cursor.</summary>
    public static byte[] Describe(LabelQuery query, CommandArgs args)
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)query.Command);
        writer.WriteByte(query.AllowedKeys is null ? (byte)0 : (byte)1);
        writer.WriteUInt32((uint)(query.AllowedKeys?.Count ?? 0));
        foreach (byte[] pattern in query.AllowedKeys ?? [])
        {
            WriteString(writer, pattern);
        }

        writer.WriteUInt32((uint)args.Count);
        for (int i = 0; i < args.Count; i++)
        {
            WriteString(writer, args[i]);
        }

        return writer.ToArray();
    }

    /// <summary>Refuses a long query before it is parsed.</summary>
    public static void CheckLength(CommandArgs args)
    {
        long bytes = 0;
        foreach (ArgumentRange argument in args.Ranges)
        {
            bytes += 1 + argument.Length;
        }

        if (bytes > Limits.QueryRequestBytesMax)
        {
            throw Errors.Of($"a query may have at most {Limits.QueryRequestBytesMax} bytes");
        }
    }

    /// <summary>A request or an answer.</summary>
    public static byte[] Write(QueryCursor? cursor, ReadOnlySpan<byte> body)
    {
        var writer = new RecordWriter();
        writer.WriteByte(cursor is null ? (byte)0 : (byte)1);
        if (cursor is not null)
        {
            writer.WriteUInt16(cursor.Node);
            cursor.Partitions.Write(writer);
            writer.WriteUInt16((ushort)cursor.Space);
            WriteString(writer, cursor.Name);
            writer.WriteInt64(cursor.Rest?.Rows ?? 0);
            writer.WriteInt64(cursor.Rest?.Edge ?? 0);
        }

        return [.. writer.Written, .. body];
    }

    public static (LabelQuery Query, QueryCursor? Cursor) ReadRequest(ReadOnlySpan<byte> request)
    {
        var reader = new RecordReader(request);
        QueryCursor? cursor = ReadCursor(ref reader);
        (var command, bool hasPatterns) = ((LabelCommand)reader.ReadByte(), reader.ReadByte() != 0);
        List<byte[]> patterns = [];
        foreach ((int offset, int length) in ReadStrings(ref reader))
        {
            patterns.Add(request.Slice(offset, length).ToArray());
        }

        return (new LabelQuery(command, new CommandArgs(request, ReadStrings(ref reader)), hasPatterns ? patterns : null), cursor);
    }

    /// <returns>Null if it was the node's last answer.</returns>
    public static QueryCursor? ReadAnswer(ReadOnlySpan<byte> answer, LabelResults results)
    {
        var reader = new RecordReader(answer);
        QueryCursor? cursor = ReadCursor(ref reader);
        while (reader.Remaining > 0)
        {
            results.Add(SeriesResult.Read(ref reader));
        }

        return cursor;
    }

    private static QueryCursor? ReadCursor(ref RecordReader reader) => reader.ReadByte() == 0 ? null : new(
        reader.ReadUInt16(), PartitionSet.Read(ref reader), reader.ReadUInt16(), reader.ReadBytes(reader.ReadLength()).ToArray(),
        (reader.ReadInt64(), reader.ReadInt64()) is ( > 0 and long rows, long edge) ? new RangePosition(edge, rows) : null);

    private static void WriteString(RecordWriter writer, ReadOnlySpan<byte> text)
    {
        writer.WriteLength(text.Length);
        writer.WriteBytes(text);
    }

    private static ArgumentRange[] ReadStrings(ref RecordReader reader)
    {
        List<ArgumentRange> strings = [];
        for (uint left = reader.ReadUInt32(); left > 0; left--)
        {
            int length = reader.ReadBytes(reader.ReadLength()).Length;
            strings.Add(new ArgumentRange(reader.Position - length, length));
        }

        return [.. strings];
    }
}
