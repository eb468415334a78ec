using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Hashes;

/// <summary>
/// A hash in the RDB format: a listpack of few and short fields, else its fields one after another. With times to live,
/// which Redis reads from 7.4 on:
/// <code>
/// earliest deadline i64 | listpack of field, value, deadline (0: none) in turn, the earliest first
/// earliest deadline i64 | count | count x { deadline - earliest + 1 (0: none), field, value }
/// </code>
/// </summary>
internal static class HashDump
{
    /// <summary>The version of the format that knows times to live of fields.</summary>
    private const ushort VersionOfDeadlines = 12;

    private const long NoDeadlineOfValkey = -1;

    internal static void Write(Key key, RdbWriter writer)
    {
        HashShape shape = HashShape.Of(key);
        switch (shape)
        {
            case { HasDeadlines: true } when writer.IsForValkey:
                writer.BeginValue(RdbValueType.ValkeyHash);
                writer.WriteLength((ulong)shape.Count);
                WriteFieldsForValkey(key, writer);
                break;
            case { IsPacked: true, HasDeadlines: false }:
                writer.BeginValue(RdbValueType.HashListpack);
                WriteListpack(key, writer, hasDeadlines: false);
                break;
            case { IsPacked: true } when AreDeadlinesAscending(key):
                writer.BeginValue(RdbValueType.HashListpackMetadata, VersionOfDeadlines);
                writer.WriteInt64(shape.Earliest);
                WriteListpack(key, writer, hasDeadlines: true);
                break;
            case { HasDeadlines: false }:
                writer.BeginValue(RdbValueType.Hash);
                writer.WriteLength((ulong)shape.Count);
                WriteFields(key, writer, deadlinesFrom: null);
                break;
            default:
                writer.BeginValue(RdbValueType.HashMetadata, VersionOfDeadlines);
                writer.WriteInt64(shape.Earliest);
                writer.WriteLength((ulong)shape.Count);
                WriteFields(key, writer, shape.Earliest);
                break;
        }
    }

    internal static void Read(byte valueType, ref RdbReader reader, Key key)
    {
        switch (valueType)
        {
            case RdbValueType.HashListpack:
                ReadListpack(reader.ReadString(), hasDeadlines: false, key);
                break;
            case RdbValueType.HashListpackMetadata:
                reader.ReadInt64();
                ReadListpack(reader.ReadString(), hasDeadlines: true, key);
                break;
            case RdbValueType.HashTemplateListpack:
                ReadPackedValues(ReadTemplate(ref reader), reader.ReadString(), key);
                break;
            case RdbValueType.HashTemplateArray:
                foreach (byte[] field in ReadTemplate(ref reader))
                {
                    Add(key, field, reader.ReadString());
                }

                break;
            case RdbValueType.HashZiplist:
                ReadZiplist(reader.ReadString(), key);
                break;
            case RdbValueType.HashZipmap:
                ReadZipmap(reader.ReadString(), key);
                break;
            case RdbValueType.ValkeyHash:
                ReadFieldsOfValkey(ref reader, key);
                break;
            case RdbValueType.HashMetadata:
                ReadFieldsWithDeadlines(ref reader, key);
                break;
            default:
                ReadFields(ref reader, key);
                break;
        }
    }

    private static ElementCursor Fields(Key key) => key.ScanInserted(HashRecord.Kind) ?? key.Scan(HashRecord.Kind);

    private static void WriteListpack(Key key, RdbWriter writer, bool hasDeadlines)
    {
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var pack = new ListpackWriter();
        ElementCursor walk = Fields(key);
        while (walk.MoveNext())
        {
            pack.Add(walk.Element);
            pack.Add(CountedValue.Read(walk.Value, scratch));
            if (hasDeadlines)
            {
                pack.Add(RedisNumber.Format(walk.Value.Deadline == Cell.NoDeadline ? 0 : walk.Value.Deadline, scratch));
            }
        }

        writer.WriteString(pack.Complete());
    }

    /// <summary>A listpack must be sorted by deadline. Where that would lose the insertion order, the other form is written.</summary>
    private static bool AreDeadlinesAscending(Key key)
    {
        long previous = 0;
        for (ElementCursor walk = Fields(key); walk.MoveNext(); previous = walk.Value.Deadline)
        {
            if (walk.Value.Deadline < previous)
            {
                return false;
            }
        }

        return true;
    }

    private static void WriteFields(Key key, RdbWriter writer, long? deadlinesFrom)
    {
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        ElementCursor walk = Fields(key);
        while (walk.MoveNext())
        {
            ElementValue value = walk.Value;
            if (deadlinesFrom is long earliest)
            {
                writer.WriteLength(
                    value.Deadline == Cell.NoDeadline ? 0 : (ulong)(value.Deadline - earliest) + 1);
            }

            writer.WriteString(walk.Element);
            writer.WriteString(CountedValue.Read(value, scratch));
        }
    }

    private static void WriteFieldsForValkey(Key key, RdbWriter writer)
    {
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        for (ElementCursor walk = Fields(key); walk.MoveNext();)
        {
            writer.WriteString(walk.Element);
            writer.WriteString(CountedValue.Read(walk.Value, scratch));
            writer.WriteInt64(walk.Value.Deadline == Cell.NoDeadline ? NoDeadlineOfValkey : walk.Value.Deadline);
        }
    }

    private static void ReadFields(ref RdbReader reader, Key key)
    {
        const int PairBytesMin = 2;
        for (int left = reader.ReadCount(PairBytesMin); left > 0; left--)
        {
            ReadOnlySpan<byte> field = reader.ReadString();
            Add(key, field, reader.ReadString());
        }
    }

    private static void ReadFieldsWithDeadlines(ref RdbReader reader, Key key)
    {
        const int FieldBytesMin = 3;
        long earliest = CheckedDeadline(reader.ReadInt64());
        for (int left = reader.ReadCount(FieldBytesMin); left > 0; left--)
        {
            ulong after = reader.ReadLength();
            long deadline = after == 0 ? Cell.NoDeadline
                : after <= FieldDeadline.Max ? CheckedDeadline(earliest + (long)after - 1)
                : throw DeadlineOutOfRange();
            ReadOnlySpan<byte> field = reader.ReadString();
            Add(key, field, reader.ReadString(), deadline);
        }
    }

    /// <summary>Valkey allows deadlines beyond ours, which lies in the year 4199.</summary>
    private static void ReadFieldsOfValkey(ref RdbReader reader, Key key)
    {
        const int FieldBytesMin = 2 + sizeof(long);
        for (int left = reader.ReadCount(FieldBytesMin); left > 0; left--)
        {
            ReadOnlySpan<byte> field = reader.ReadString();
            ReadOnlySpan<byte> value = reader.ReadString();
            long deadline = Math.Min(reader.ReadInt64(), FieldDeadline.Max);
            Add(key, field, value, deadline == NoDeadlineOfValkey ? Cell.NoDeadline : CheckedDeadline(deadline));
        }
    }

    private static void ReadListpack(ReadOnlySpan<byte> bytes, bool hasDeadlines, Key key)
    {
        var pack = new ListpackReader(bytes);
        while (pack.MoveNext())
        {
            byte[] field = pack.Current.ToArray();
            byte[] value = pack.MoveNext() ? pack.Current.ToArray() : throw EndsWithin();
            Add(key, field, value, hasDeadlines ? ReadDeadline(ref pack) : Cell.NoDeadline);
        }
    }

    private static long ReadDeadline(ref ListpackReader pack)
    {
        if (!pack.MoveNext() || !RedisNumber.TryParseInt64(pack.Current, out long deadline))
        {
            throw EndsWithin();
        }

        return deadline == 0 ? Cell.NoDeadline : CheckedDeadline(deadline);
    }

    /// <summary>The names of all fields: 0 and a listpack, or 1, a count and strings.</summary>
    private static List<byte[]> ReadTemplate(ref RdbReader reader)
    {
        List<byte[]> fields = [];
        switch (reader.ReadLength())
        {
            case 0:
                for (var pack = new ListpackReader(reader.ReadString()); pack.MoveNext();)
                {
                    fields.Add(pack.Current.ToArray());
                }

                return fields;
            case 1:
                for (int left = reader.ReadCount(); left > 0; left--)
                {
                    fields.Add(reader.ReadString().ToArray());
                }

                return fields;
            default:
                throw new RecordFormatException("unknown form of a template");
        }
    }

    private static void ReadPackedValues(List<byte[]> fields, ReadOnlySpan<byte> bytes, Key key)
    {
        // The first is the number that the template had where the hash comes from.
        var pack = new ListpackReader(bytes);
        bool hasNumber = pack.MoveNext();
        foreach (byte[] field in fields)
        {
            Add(key, field, hasNumber && pack.MoveNext() ? pack.Current : throw EndsWithin());
        }

        if (pack.MoveNext())
        {
            throw new RecordFormatException("a hash has more values than fields");
        }
    }

    private static void ReadZiplist(ReadOnlySpan<byte> bytes, Key key)
    {
        var list = new ZiplistReader(bytes);
        while (list.MoveNext())
        {
            byte[] field = list.Current.ToArray();
            Add(key, field, list.MoveNext() ? list.Current : throw EndsWithin());
        }
    }

    private static void ReadZipmap(ReadOnlySpan<byte> bytes, Key key)
    {
        var map = new ZipmapReader(bytes);
        while (map.MoveNext())
        {
            Add(key, map.Field, map.Value);
        }
    }

    private static void Add(
        Key key, ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, long deadline = Cell.NoDeadline)
    {
        if (!key.Put(HashRecord.Kind, field, value, new PutOptions(deadline)))
        {
            throw new RecordFormatException("a hash has a field twice");
        }
    }

    private static long CheckedDeadline(long deadline) =>
        deadline is >= 0 and <= FieldDeadline.Max ? deadline : throw DeadlineOutOfRange();

    private static RecordFormatException DeadlineOutOfRange() => new("the deadline of a field is out of range");

    private static RecordFormatException EndsWithin() => new("a hash ends within a field");
}
