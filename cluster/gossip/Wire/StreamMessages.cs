using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Wire;

/// <summary><c>kind u8 | journal 16 | incarnation u16 | position i64 | version u32 | set (see PartitionSet)</c></summary>
/// <param name="Cursor">Where the reader is.</param>
/// <param name="Version">Tells the sets of one connection apart; a later one is greater.</param>
/// <param name="Wanted">The partitions the reader wants.</param>
internal readonly record struct ResumeMessage(JournalCursor Cursor, uint Version, PartitionSet Wanted)
{
    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.Resume);
        Cursors.Write(writer, Cursor);
        writer.WriteUInt32(Version);
        Wanted.Write(writer);
    }

    public static ResumeMessage Read(ref RecordReader reader) =>
        new(Cursors.Read(ref reader), reader.ReadUInt32(), PartitionSet.Read(ref reader));
}

/// <summary>
/// <c>kind u8 | origin u32 | journal 16 | incarnation u16 | position i64 | floor u64 | version u32 | left out u64</c>
/// </summary>
/// <param name="Origin">Who writes.</param>
/// <param name="Cursor">Where the stream begins.</param>
/// <param name="Floor">What is missing before is stamped up to this; zero when nothing is.</param>
/// <param name="Version">The set the stream is filtered by.</param>
/// <param name="LeftOut">What was ever left out before, because the reader did not want it, is stamped up to this.</param>
internal readonly record struct BeginMessage(Origin Origin, JournalCursor Cursor, Stamp Floor, uint Version, Stamp LeftOut)
{
    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.Begin);
        writer.WriteUInt32(Origin.Value);
        Cursors.Write(writer, Cursor);
        writer.WriteUInt64(Floor.Value);
        writer.WriteUInt32(Version);
        writer.WriteUInt64(LeftOut.Value);
    }

    public static BeginMessage Read(ref RecordReader reader) => new(
        new Origin(reader.ReadUInt32()), Cursors.Read(ref reader), new Stamp(reader.ReadUInt64()), reader.ReadUInt32(),
        new Stamp(reader.ReadUInt64()));
}

/// <summary><c>kind u8 | origin u32 | version u32 | from i64 | to i64 | closed u64 | awaited u8 | entries to the end</c>:
/// awaited is 1 when somebody waits for the acknowledgement.</summary>
internal static class BatchMessage
{
    public static void Write(
        RecordWriter writer, Origin origin, uint version, JournalRange range, bool isAwaited, ReadOnlySpan<byte> entries)
    {
        writer.WriteByte((byte)MessageKind.Batch);
        writer.WriteUInt32(origin.Value);
        writer.WriteUInt32(version);
        writer.WriteInt64(range.From);
        writer.WriteInt64(range.To);
        writer.WriteUInt64(range.Closed.Value);
        writer.WriteByte(isAwaited ? (byte)1 : (byte)0);
        writer.WriteBytes(entries);
    }

    public static ReadOnlySpan<byte> Read(
        ref RecordReader reader, out Origin origin, out uint version, out JournalRange range, out bool isAwaited)
    {
        origin = new Origin(reader.ReadUInt32());
        version = reader.ReadUInt32();
        range = new JournalRange(reader.ReadInt64(), reader.ReadInt64(), new Stamp(reader.ReadUInt64()));
        isAwaited = reader.ReadByte() != 0;
        return reader.ReadBytes(reader.Remaining);
    }
}

/// <summary><c>kind u8 | journal 16 | incarnation u16 | position i64 | synced i64 | kept i64</c></summary>
/// <param name="Cursor">Up to where the journal was taken in.</param>
/// <param name="Synced">Up to where what was taken in is on disk.</param>
/// <param name="Kept">From where the reader would go on after a crash.</param>
internal readonly record struct AcknowledgeMessage(JournalCursor Cursor, long Synced, long Kept)
{
    /// <summary>See <see cref="IStreamTarget.CompleteThrough"/>. It is sent only after a skipped publication.</summary>
    public long Complete { get; init; } = long.MaxValue;

    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.Acknowledge);
        Cursors.Write(writer, Cursor);
        writer.WriteInt64(Synced);
        writer.WriteInt64(Kept);
        if (Complete != long.MaxValue)
        {
            writer.WriteInt64(Complete);
        }
    }

    public static AcknowledgeMessage Read(ref RecordReader reader) =>
        new(Cursors.Read(ref reader), reader.ReadInt64(), reader.ReadInt64())
        {
            Complete = reader.Remaining >= sizeof(long) ? reader.ReadInt64() : long.MaxValue,
        };
}

/// <summary><c>kind u8 | origin u32 | journal 16 | incarnation u16 | end i64 | holding u32 | applied vector |
/// expired through u64 | sync asked u64 | sync done u64 | has unmet members u8 | is full u8 | has gap u8 | contacts | damaged partitions</c></summary>
/// <param name="Origin">Who writes.</param>
/// <param name="End">Where its journal ends.</param>
/// <param name="Holding">The version of what it holds (see HoldingMessage).</param>
/// <param name="Applied">What it has applied in every attached partition.</param>
internal readonly record struct StatusMessage(Origin Origin, JournalCursor End, uint Holding, VersionVector Applied)
{
    /// <summary>See <see cref="IReplica.ExpiredThrough"/>; what it wrote before that time is in the vector.</summary>
    public Stamp ExpiredThrough { get; init; } = Stamp.Latest;

    /// <summary>Its last request that the receiver sync.</summary>
    public ulong SyncAsked { get; init; }

    /// <summary>The last such request of the receiver that it has done.</summary>
    public ulong SyncDone { get; init; } = ulong.MaxValue;

    /// <summary>Whether it remembers members that it has not seen since its start, and so cannot gossip about.</summary>
    public bool HasUnmetMembers { get; init; }

    /// <summary>Whether its journal refuses writes, so that its peers' streams stall.</summary>
    public bool IsFull { get; init; }

    /// <summary>Whether it lacks writes that a peer has and only repair can bring.</summary>
    public bool HasGap { get; init; }

    /// <summary>Bounds what absent members can know. It is read after <see cref="Applied"/>.</summary>
    public ContactReport Contacts { get; init; } = ContactReport.Empty;

    /// <summary>See <see cref="IPartitionHoldings.Damaged"/>.</summary>
    public PartitionSet Damaged { get; init; } = PartitionSet.None;

    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.Status);
        writer.WriteUInt32(Origin.Value);
        Cursors.Write(writer, End);
        writer.WriteUInt32(Holding);
        Vectors.Write(writer, Applied);
        writer.WriteUInt64(ExpiredThrough.Value);
        writer.WriteUInt64(SyncAsked);
        writer.WriteUInt64(SyncDone);
        writer.WriteByte(HasUnmetMembers ? (byte)1 : (byte)0);
        writer.WriteByte(IsFull ? (byte)1 : (byte)0);
        writer.WriteByte(HasGap ? (byte)1 : (byte)0);
        Contacts.Write(writer);
        Damaged.Write(writer);
    }

    public static StatusMessage Read(ref RecordReader reader, ReadOnlySpan<byte> message) =>
        new(new Origin(reader.ReadUInt32()), Cursors.Read(ref reader), reader.ReadUInt32(), Vectors.Read(ref reader, message))
        {
            ExpiredThrough = new Stamp(reader.ReadUInt64()),
            SyncAsked = reader.ReadUInt64(),
            SyncDone = reader.ReadUInt64(),
            HasUnmetMembers = reader.ReadByte() == 1,
            IsFull = reader.ReadByte() == 1,
            HasGap = reader.ReadByte() == 1,
            Contacts = ContactReport.Read(ref reader),
            Damaged = PartitionSet.Read(ref reader),
        };
}

/// <summary>How a cursor is written.</summary>
internal static class Cursors
{
    public static void Write(RecordWriter writer, JournalCursor cursor)
    {
        cursor.Journal.TryWriteBytes(writer.Reserve(16));
        writer.WriteUInt16(cursor.Incarnation);
        writer.WriteInt64(cursor.Position);
    }

    public static JournalCursor Read(ref RecordReader reader) =>
        new(new Guid(reader.ReadBytes(16)), reader.ReadUInt16(), reader.ReadInt64());
}

/// <summary>How a vector is written.</summary>
internal static class Vectors
{
    public static void Write(RecordWriter writer, VersionVector vector) =>
        vector.Write(writer.Reserve(vector.EncodedLength));

    public static VersionVector Read(ref RecordReader reader, ReadOnlySpan<byte> message)
    {
        VersionVector vector = VersionVector.Read(message[reader.Position..], out int consumed);
        reader.ReadBytes(consumed);
        return vector;
    }
}
