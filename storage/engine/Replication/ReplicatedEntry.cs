using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// An entry as it travels: that of the journal without what belongs to its place there. The records are the very bytes
/// their origin wrote.
/// <code>
///   0  length   4   header and body
///   4  stamp    8   the newest stamp in the entry
///  12  closed   8   every write of this origin stamped up to here is in this entry or before it
///  20  origin   4   who wrote
///  24  records  4   how many follow; the highest bit says that records of other partitions were left out
///  28  body         see JournalEntry
/// </code>
/// </summary>
internal readonly ref struct ReplicatedEntry
{
    private const int HeaderBytes = 28;
    private const uint PartialFlag = 1u << 31;

    private readonly ReadOnlySpan<byte> _bytes;

    private ReplicatedEntry(ReadOnlySpan<byte> bytes) => _bytes = bytes;

    public int Length => _bytes.Length;

    public Stamp Stamp => new(BinaryPrimitives.ReadUInt64LittleEndian(_bytes[4..]));

    public Stamp Closed => new(BinaryPrimitives.ReadUInt64LittleEndian(_bytes[12..]));

    public Origin Origin => new(BinaryPrimitives.ReadUInt32LittleEndian(_bytes[20..]));

    public int Count => (int)(BinaryPrimitives.ReadUInt32LittleEndian(_bytes[24..]) & ~PartialFlag);

    /// <summary>Whether the write has more records: of keys that this node does not store, or in other parts.</summary>
    public bool IsPartial => (BinaryPrimitives.ReadUInt32LittleEndian(_bytes[24..]) & PartialFlag) != 0;

    public ReadOnlySpan<byte> Body => _bytes[HeaderBytes..];

    public JournalEntry.RecordEnumerator Records => new(Body, (uint)Count);

    /// <summary>The key of the first record; empty if there is none.</summary>
    public ReadOnlySpan<byte> FirstKey => Records is var records && records.MoveNext() ? records.Name : default;

    /// <inheritdoc cref="JournalLog.TryAppend" path="/returns"/>
    public long AppendTo(JournalLog journal, bool mayWait) => journal.TryAppend(Body, Count, Stamp, Closed, Origin, mayWait: mayWait);

    /// <summary>Writes what an entry of the journal says of some partitions, and of all; nothing when that is nothing.
    /// It stays one unit. An entry without records says something of all: what is closed.</summary>
    public static void Write(RecordWriter writer, ReadOnlySpan<byte> entry, PartitionSet wanted)
    {
        if (wanted.IsAll)
        {
            Write(writer, entry);
            return;
        }

        int kept = 0;
        int bodyBytes = 0;
        JournalEntry.RecordEnumerator records = JournalEntry.Records(entry);
        while (records.MoveNext())
        {
            if (IsWanted(records, wanted))
            {
                kept++;
                bodyBytes += records.Whole.Length;
            }
        }

        if (kept == 0 && CountOf(entry) > 0)
        {
            return;
        }

        WriteHeader(writer, entry, bodyBytes, (uint)kept | (kept < CountOf(entry) ? PartialFlag : 0));
        records = JournalEntry.Records(entry);
        while (records.MoveNext())
        {
            if (IsWanted(records, wanted))
            {
                writer.WriteBytes(records.Whole);
            }
        }
    }

    /// <summary>Writes an entry of the journal.</summary>
    public static void Write(RecordWriter writer, ReadOnlySpan<byte> entry)
    {
        ReadOnlySpan<byte> body = entry[JournalEntry.HeaderBytes..];
        WriteHeader(writer, entry, body.Length, CountOf(entry));
        writer.WriteBytes(body);
    }

    /// <summary>Begins an entry whose records the caller selects.</summary>
    /// <returns>Its start, for <see cref="End"/>.</returns>
    public static int Begin(RecordWriter writer, ReadOnlySpan<byte> entry)
    {
        WriteHeader(writer, entry, bodyBytes: 0, records: 0);
        return writer.Length - HeaderBytes;
    }

    /// <summary>Completes such an entry, or discards it if it has no records.</summary>
    public static void End(RecordWriter writer, int start, uint records)
    {
        Span<byte> header = writer.At(start, HeaderBytes);
        BinaryPrimitives.WriteInt32LittleEndian(header, writer.Length - start);
        BinaryPrimitives.WriteUInt32LittleEndian(header[24..], records);
        writer.Truncate(records == 0 ? start : writer.Length);
    }

    /// <summary>Sets <see cref="IsPartial"/> in an entry that has been written.</summary>
    public static void MarkPartial(RecordWriter writer, int start)
    {
        Span<byte> records = writer.At(start + 24, sizeof(uint));
        BinaryPrimitives.WriteUInt32LittleEndian(records, BinaryPrimitives.ReadUInt32LittleEndian(records) | PartialFlag);
    }

    /// <summary>Begins one of the <see cref="EntryParts"/> in an empty writer.</summary>
    public void BeginPart(RecordWriter part) => part.WriteBytes(_bytes[..HeaderBytes]);

    /// <summary>Completes it. Only the last part closes anything.</summary>
    public static void EndPart(RecordWriter part, int records, bool isLast)
    {
        End(part, start: 0, (uint)records | PartialFlag);
        if (!isLast)
        {
            part.At(12, sizeof(ulong)).Clear();
        }
    }

    private static uint CountOf(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadUInt32LittleEndian(entry[36..]);

    private static bool IsWanted(in JournalEntry.RecordEnumerator record, PartitionSet wanted) =>
        record.Partition == JournalEntry.EveryPartition || wanted.Contains(record.Partition);

    private static void WriteHeader(RecordWriter writer, ReadOnlySpan<byte> entry, int bodyBytes, uint records)
    {
        writer.WriteUInt32((uint)(HeaderBytes + bodyBytes));
        writer.WriteUInt64(JournalEntry.StampOf(entry).Value);
        writer.WriteUInt64(JournalEntry.ClosedOf(entry).Value);
        writer.WriteUInt32(JournalEntry.OriginOf(entry).Value);
        writer.WriteUInt32(records);
    }

    /// <summary>Reads the first of many entries.</summary>
    /// <exception cref="RecordFormatException">That is no entry.</exception>
    public static ReplicatedEntry Read(ReadOnlySpan<byte> entries)
    {
        if (entries.Length < HeaderBytes)
        {
            throw new RecordFormatException("an entry is cut short");
        }

        uint length = BinaryPrimitives.ReadUInt32LittleEndian(entries);
        if (length < HeaderBytes || length > entries.Length)
        {
            throw new RecordFormatException("an entry is longer than its message");
        }

        var entry = new ReplicatedEntry(entries[..(int)length]);
        return entry.Count <= Limits.RecordsPerEntryMax
            ? entry
            : throw new RecordFormatException("an entry claims too many records");
    }
}
