using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Records of one key in a range of suffixes, as anti-entropy sends them.
/// <code>
/// length varint, name | length varint, from | isLast u8 | when it is not: length varint, to
/// | n varint | n x { length varint, suffix | length varint, record }
/// </code>
/// The range begins with <c>from</c> and ends before <c>to</c>. Every record of the key in the range is there: what is
/// not, the sender does not have. The suffix 'm' is the register's, the tag of the single-record type that of the value;
/// suffixes rise. A large value is sent as a <see cref="LargeValueRecord"/>.
/// </summary>
internal readonly ref struct KeyChunk
{
    private readonly ReadOnlySpan<byte> _records;

    private KeyChunk(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        Name = ReadBytes(ref reader);
        From = ReadBytes(ref reader);
        IsLast = reader.ReadByte() == 1;
        To = IsLast ? default : ReadBytes(ref reader);
        Count = reader.ReadLength();
        _records = reader.ReadRest();
    }

    public ReadOnlySpan<byte> Name { get; }

    public ReadOnlySpan<byte> From { get; }

    /// <summary>Whether the range has no end.</summary>
    public bool IsLast { get; }

    public ReadOnlySpan<byte> To { get; }

    public int Count { get; }

    /// <summary>Looks at a chunk in its place.</summary>
    /// <exception cref="RecordFormatException">That is no chunk.</exception>
    public static KeyChunk Read(ReadOnlySpan<byte> bytes)
    {
        var chunk = new KeyChunk(bytes);
        var reader = new RecordReader(chunk._records);
        ReadOnlySpan<byte> before = [];
        for (int n = chunk.Count; n > 0; n--)
        {
            ReadOnlySpan<byte> suffix = ReadBytes(ref reader);
            RecordFormat.Require(suffix.SequenceCompareTo(before) > 0 && chunk.Covers(suffix), "a record lies outside its chunk");
            before = suffix;
            ReadBytes(ref reader);
        }

        RecordFormat.Require(reader.Remaining == 0, "bytes follow a chunk");
        return chunk;
    }

    public static void Write(
        RecordWriter writer, ReadOnlySpan<byte> name, ReadOnlySpan<byte> from, byte[]? to, List<StoredElement> records,
        Action<StoredElement, RecordWriter>? writeRecord = null)
    {
        WriteHead(writer, name, from, to, records.Count);
        writeRecord ??= static (record, into) => record.State.Write(into);
        foreach (StoredElement record in records)
        {
            int token = BeginRecord(writer, record.Suffix);
            writeRecord(record, writer);
            EndRecord(writer, token);
        }
    }

    /// <summary>Writes what comes before the records.</summary>
    public static void WriteHead(RecordWriter writer, ReadOnlySpan<byte> name, ReadOnlySpan<byte> from, byte[]? to, int records)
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

    public static void WriteRecord(RecordWriter writer, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> record)
    {
        WriteBytes(writer, suffix);
        WriteBytes(writer, record);
    }

    /// <summary>Begins a record, whose bytes are written next.</summary>
    /// <returns>A token for <see cref="EndRecord"/>.</returns>
    public static int BeginRecord(RecordWriter writer, ReadOnlySpan<byte> suffix)
    {
        WriteBytes(writer, suffix);
        return JournalEntry.BeginDelta(writer);
    }

    public static void EndRecord(RecordWriter writer, int token) => JournalEntry.EndRecord(writer, token);

    /// <summary>Whether a suffix is in the range.</summary>
    public bool Covers(ReadOnlySpan<byte> suffix) => suffix.SequenceCompareTo(From) >= 0 && (IsLast || suffix.SequenceCompareTo(To) < 0);

    public Records Walk() => new(_records);

    /// <summary>Encodes the chunk of a part of its range.</summary>
    public byte[] Slice(byte[] from, byte[]? to)
    {
        var records = new RecordWriter();
        int count = 0;
        for (Records at = Walk(); at.MoveNext();)
        {
            if (at.Suffix.SequenceCompareTo(from) >= 0 && (to is null || at.Suffix.SequenceCompareTo(to) < 0))
            {
                WriteRecord(records, at.Suffix, at.Record);
                count++;
            }
        }

        var chunk = new RecordWriter();
        WriteHead(chunk, Name, from, to, count);
        chunk.WriteBytes(records.Written);
        return chunk.ToArray();
    }

    private static void WriteBytes(RecordWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.WriteLength(bytes.Length);
        writer.WriteBytes(bytes);
    }

    private static ReadOnlySpan<byte> ReadBytes(scoped ref RecordReader reader) => reader.ReadBytes(reader.ReadLength());

    /// <summary>Walks the records.</summary>
    public ref struct Records(ReadOnlySpan<byte> bytes)
    {
        private RecordReader _reader = new(bytes);

        public ReadOnlySpan<byte> Suffix { get; private set; }

        public ReadOnlySpan<byte> Record { get; private set; }

        public bool MoveNext()
        {
            if (_reader.Remaining == 0)
            {
                return false;
            }

            Suffix = ReadBytes(ref _reader);
            Record = ReadBytes(ref _reader);
            return true;
        }
    }
}
