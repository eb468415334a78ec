using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>
/// Records of one key in a range of suffixes, as anti-entropy sends them.
/// <code>
/// length varint, name | length varint, from | isLast u8 | when it is not: length varint, to
/// | n varint | n x { length varint, suffix | length varint, record }
/// </code>
/// The range begins with <c>from</c> and ends before <c>to</c>. Every record of the key in the range is there: what is
/// not, the sender does not have. The suffix 'm' is the register's, the tag of the single-record type that of the value;
/// suffixes rise.
/// </summary>
internal sealed record KeyChunk(byte[] Name, byte[] From, byte[]? To, List<(byte[] Suffix, byte[] Record)> Records)
{
    [ThreadStatic]
    private static RecordWriter? _record;

    public static void Write(
        RecordWriter writer, ReadOnlySpan<byte> name, ReadOnlySpan<byte> from, byte[]? to, List<StoredElement> records)
    {
        WriteHead(writer, name, from, to, records.Count);
        RecordWriter record = _record ??= new RecordWriter();
        foreach ((byte[] suffix, RecordState state) in records)
        {
            record.Clear();
            state.Write(record);
            WriteBytes(writer, suffix);
            WriteBytes(writer, record.Written);
        }
    }

    public static void Write(
        RecordWriter writer, ReadOnlySpan<byte> name, ReadOnlySpan<byte> from, byte[]? to,
        List<(byte[] Suffix, byte[] Record)> records)
    {
        WriteHead(writer, name, from, to, records.Count);
        foreach ((byte[] suffix, byte[] record) in records)
        {
            WriteBytes(writer, suffix);
            WriteBytes(writer, record);
        }
    }

    /// <summary>The chunk of a key that has one record.</summary>
    public static byte[] OfOne(RecordWriter scratch, ReadOnlySpan<byte> name, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> record)
    {
        scratch.Clear();
        WriteHead(scratch, name, from: [], to: null, records: 1);
        WriteBytes(scratch, suffix);
        WriteBytes(scratch, record);
        return scratch.ToArray();
    }

    /// <exception cref="RecordFormatException">That is no chunk.</exception>
    public static KeyChunk Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        byte[] name = ReadBytes(ref reader);
        byte[] from = ReadBytes(ref reader);
        byte[]? to = reader.ReadByte() == 1 ? null : ReadBytes(ref reader);
        var records = new List<(byte[], byte[])>();
        byte[] before = [];
        for (int n = reader.ReadLength(); n > 0; n--)
        {
            byte[] suffix = ReadBytes(ref reader);
            RecordFormat.Require(
                suffix.AsSpan().SequenceCompareTo(before) > 0 && suffix.AsSpan().SequenceCompareTo(from) >= 0 &&
                (to is null || suffix.AsSpan().SequenceCompareTo(to) < 0),
                "a record lies outside its chunk");
            before = suffix;
            records.Add((suffix, ReadBytes(ref reader)));
        }

        RecordFormat.Require(reader.Remaining == 0, "bytes follow a chunk");
        return new KeyChunk(name, from, to, records);
    }

    private static void WriteHead(RecordWriter writer, ReadOnlySpan<byte> name, ReadOnlySpan<byte> from, byte[]? to, int records)
    {
        WriteBytes(writer, name);
        WriteBytes(writer, from);
        writer.WriteByte(to is null ? (byte)1 : (byte)0);
        if (to is not null)
        {
            WriteBytes(writer, to);
        }

        writer.WriteLength(records);
    }

    private static void WriteBytes(RecordWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.WriteLength(bytes.Length);
        writer.WriteBytes(bytes);
    }

    private static byte[] ReadBytes(ref RecordReader reader) => reader.ReadBytes(reader.ReadLength()).ToArray();
}
