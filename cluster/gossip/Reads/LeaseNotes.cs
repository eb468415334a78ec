using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// The trailer of every message to a subscriber.
/// <code>
/// clock u64 | writable through u64 | has progress u8 [position i64 | vector] | { position i64 | vector } | length of all that u32
/// </code>
/// </summary>
/// <param name="Clock">The replica's clock. The subscriber's writes are later, and so behind every barrier that has passed there.</param>
/// <param name="WritableThrough">The end of the write permit for a fetched key; zero for none.</param>
/// <param name="Progress">What all of the subscriber's keys include after this message; null if not stated.</param>
/// <param name="Groups">One for each partition in the message, in order.</param>
internal sealed record LeaseNotes(Stamp Clock, Stamp WritableThrough, PushProgress? Progress, IReadOnlyList<KeyGroupNote> Groups)
{
    public void Write(RecordWriter message)
    {
        int start = message.Length;
        message.WriteUInt64(Clock.Value);
        message.WriteUInt64(WritableThrough.Value);
        message.WriteByte(Progress is null ? (byte)0 : (byte)1);
        if (Progress is not null)
        {
            message.WriteInt64(Progress.Position);
            Vectors.Write(message, Progress.Applied);
        }

        foreach (KeyGroupNote group in Groups)
        {
            message.WriteInt64(group.Position);
            Vectors.Write(message, group.Transactions);
        }

        message.WriteUInt32((uint)(message.Length - start));
    }

    /// <summary>Reads the trailer and removes it from a message.</summary>
    public static LeaseNotes Split(ref ReadOnlySpan<byte> message)
    {
        int end = message.Length - sizeof(uint);
        if (end < 0 || BinaryPrimitives.ReadUInt32LittleEndian(message[end..]) is var length && length >= end)
        {
            throw new RecordFormatException("a lease message has no trailer");
        }

        ReadOnlySpan<byte> trailer = message[(end - (int)length)..end];
        message = message[..(end - (int)length)];
        var reader = new RecordReader(trailer);
        (var clock, var writable) = (new Stamp(reader.ReadUInt64()), new Stamp(reader.ReadUInt64()));
        PushProgress? progress = reader.ReadByte() == 0 ? null : new PushProgress(reader.ReadInt64(), Vectors.Read(ref reader, trailer));
        List<KeyGroupNote> groups = [];
        while (reader.Remaining > 0)
        {
            groups.Add(new KeyGroupNote(reader.ReadInt64(), Vectors.Read(ref reader, trailer)));
        }

        return new LeaseNotes(clock, writable, progress, groups);
    }
}

/// <summary>How far a replica has pushed its changes.</summary>
/// <param name="Position">In its journal.</param>
/// <param name="Applied">Writes that lie before that position.</param>
internal sealed record PushProgress(long Position, VersionVector Applied);

/// <summary>Describes keys of one partition that a replica read at one moment.</summary>
/// <param name="Position">The end of its journal then.</param>
/// <param name="Transactions">Covers the multi-key writes that are visible in them.</param>
internal readonly record struct KeyGroupNote(long Position, VersionVector Transactions);
