using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.Diagnostics.Conflicts;

/// <summary>
/// Encodes entries, for the log's file and for other nodes. Numbers are little-endian.
/// <code>
/// list   = version u8 (1) | entries to the end
/// entry  = id u64 | kind u8 | flags u8 (1 local, 2 late) | key | type | loser | winner | element | value | length u32 | deadline i64
/// side   = stamp u64 | origin u32 | region
/// string = length + 1 varint (0 for none) | bytes
/// </code>
/// </summary>
internal static class ConflictCodec
{
    private const byte Version = 1;
    private const byte LocalFlag = 1;
    private const byte LateFlag = 2;

    public static byte[] Encode(IEnumerable<LoggedConflict> entries)
    {
        var writer = new RecordWriter();
        writer.WriteByte(Version);
        foreach (LoggedConflict entry in entries)
        {
            writer.WriteUInt64(entry.Id);
            writer.WriteByte((byte)entry.Kind);
            writer.WriteByte((byte)((entry.IsLocal ? LocalFlag : 0) | (entry.IsLate ? LateFlag : 0)));
            Write(writer, entry.Key);
            Write(writer, Encoding.UTF8.GetBytes(entry.Type));
            Write(writer, entry.Loser);
            Write(writer, entry.Winner);
            Write(writer, entry.Element);
            Write(writer, entry.Value);
            writer.WriteUInt32((uint)entry.Length);
            writer.WriteInt64(entry.Deadline);
        }

        return writer.ToArray();
    }

    /// <exception cref="RecordFormatException">The bytes are not a list.</exception>
    public static List<LoggedConflict> Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        if (reader.ReadByte() != Version)
        {
            throw new RecordFormatException("unknown version of the conflict log");
        }

        List<LoggedConflict> entries = [];
        while (reader.Remaining > 0)
        {
            (ulong id, var kind, byte flags) = (reader.ReadUInt64(), (ConflictKind)reader.ReadByte(), reader.ReadByte());
            if (!Enum.IsDefined(kind))
            {
                throw new RecordFormatException("unknown kind of conflict");
            }

            entries.Add(new LoggedConflict(id, kind, ReadBytes(ref reader) ?? [], ReadText(ref reader), ReadSide(ref reader), ReadSide(ref reader))
            {
                Element = ReadBytes(ref reader),
                Value = ReadBytes(ref reader),
                Length = (int)reader.ReadUInt32(),
                Deadline = reader.ReadInt64(),
                IsLocal = (flags & LocalFlag) != 0,
                IsLate = (flags & LateFlag) != 0,
            });
        }

        return entries;
    }

    private static void Write(RecordWriter writer, ConflictSide side)
    {
        writer.WriteUInt64(side.Dot.Stamp.Value);
        writer.WriteUInt32(side.Dot.Origin.Value);
        Write(writer, Encoding.UTF8.GetBytes(side.Region));
    }

    private static void Write(RecordWriter writer, byte[]? bytes)
    {
        writer.WriteLength(bytes is null ? 0 : bytes.Length + 1);
        writer.WriteBytes(bytes);
    }

    private static ConflictSide ReadSide(ref RecordReader reader) =>
        new(new Dot(new Stamp(reader.ReadUInt64()), new Origin(reader.ReadUInt32())), ReadText(ref reader));

    private static string ReadText(ref RecordReader reader) => Encoding.UTF8.GetString(ReadBytes(ref reader) ?? []);

    private static byte[]? ReadBytes(ref RecordReader reader) => reader.ReadVarint() is var length && length == 0
        ? null
        : reader.ReadBytes((int)UInt128.Min(length - 1, int.MaxValue)).ToArray();
}
