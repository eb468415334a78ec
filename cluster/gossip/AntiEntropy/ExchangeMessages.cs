using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>
/// <c>kind u8 | round u32 | wants vectors u8 | n u16 x { partition u16 | root u64 | looks closer u8 }</c>
/// </summary>
internal sealed record RootsMessage(uint Round, bool WantsVectors, IReadOnlyList<RootRow> Rows)
{
    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.Roots);
        writer.WriteUInt32(Round);
        writer.WriteByte(WantsVectors ? (byte)1 : (byte)0);
        writer.WriteUInt16((ushort)Rows.Count);
        foreach (RootRow row in Rows)
        {
            writer.WriteUInt16(row.Partition);
            writer.WriteUInt64(row.Root);
            writer.WriteByte(row.LooksCloser ? (byte)1 : (byte)0);
        }
    }

    public static RootsMessage Read(ref RecordReader reader)
    {
        uint round = reader.ReadUInt32();
        bool wantsVectors = reader.ReadByte() != 0;
        var rows = new RootRow[reader.ReadUInt16()];
        for (int i = 0; i < rows.Length; i++)
        {
            rows[i] = new RootRow(PartitionCodec.Partition(ref reader), reader.ReadUInt64(), reader.ReadByte() != 0);
            if (i > 0 && rows[i].Partition <= rows[i - 1].Partition)
            {
                throw new RecordFormatException("roots are not in the order of partitions");
            }
        }

        return new RootsMessage(round, wantsVectors, rows);
    }
}

/// <summary>A digest root.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Root">A hash of its bucket sums.</param>
/// <param name="LooksCloser">Whether the bucket sums are wanted if it differs.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct RootRow(ushort Partition, ulong Root, bool LooksCloser);

/// <summary>
/// <code>
/// kind u8 | round u32 | n u16 x { length varint, delete of everything } | n u16 x partition u16 that differs
/// | n u16 x partition u16 that the sender has no copy of | m u16 x { vector | n u16 x partition u16 that does not differ } | known vector
/// </code>
/// </summary>
internal sealed record VerdictMessage(
    uint Round,
    IReadOnlyList<byte[]> Flushes,
    IReadOnlyList<ushort> Differing,
    IReadOnlyList<ushort> Refused,
    IReadOnlyList<(VersionVector Applied, IReadOnlyList<ushort> Partitions)> Same)
{
    /// <summary>Covers every vector that the sender states in this round.</summary>
    public VersionVector Known { get; init; } = new();

    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.Verdict);
        writer.WriteUInt32(Round);
        writer.WriteUInt16((ushort)Flushes.Count);
        foreach (byte[] flush in Flushes)
        {
            writer.WriteLength(flush.Length);
            writer.WriteBytes(flush);
        }

        PartitionCodec.WritePartitions(writer, Differing);
        PartitionCodec.WritePartitions(writer, Refused);
        writer.WriteUInt16((ushort)Same.Count);
        foreach ((VersionVector applied, IReadOnlyList<ushort> partitions) in Same)
        {
            Vectors.Write(writer, applied);
            PartitionCodec.WritePartitions(writer, partitions);
        }

        Vectors.Write(writer, Known);
    }

    public static VerdictMessage Read(ref RecordReader reader, ReadOnlySpan<byte> message)
    {
        uint round = reader.ReadUInt32();
        byte[][] flushes = new byte[reader.ReadUInt16()][];
        for (int i = 0; i < flushes.Length; i++)
        {
            flushes[i] = reader.ReadBytes(reader.ReadLength()).ToArray();
        }

        ushort[] differing = PartitionCodec.Partitions(ref reader);
        ushort[] refused = PartitionCodec.Partitions(ref reader);
        var same = new (VersionVector, IReadOnlyList<ushort>)[reader.ReadUInt16()];
        for (int i = 0; i < same.Length; i++)
        {
            VersionVector applied = Vectors.Read(ref reader, message);
            same[i] = (applied, PartitionCodec.Partitions(ref reader));
        }

        return new VerdictMessage(round, flushes, differing, refused, same) { Known = Vectors.Read(ref reader, message) };
    }
}

/// <summary><c>kind u8 | round u32 | partition u16 | has removals u8 | applied vector | 256 x sum u64</c>. A trailing byte 1
/// is <see cref="HasUncoveredWrites"/>.</summary>
/// <param name="Round">The round it belongs to.</param>
/// <param name="Partition">The partition.</param>
/// <param name="HasRemovals">Whether the first records will tell of removals that neither vector nor sums tell.</param>
/// <param name="Applied">What the node had applied when it read the sums.</param>
/// <param name="Sums">The digest.</param>
internal sealed record BucketsMessage(
    uint Round, ushort Partition, bool HasRemovals, VersionVector Applied, ulong[] Sums)
{
    /// <summary>Whether the node knows of writes in the partition that <see cref="Applied"/> does not cover.</summary>
    public bool HasUncoveredWrites { get; init; }

    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.Buckets);
        writer.WriteUInt32(Round);
        writer.WriteUInt16(Partition);
        writer.WriteByte(HasRemovals ? (byte)1 : (byte)0);
        Vectors.Write(writer, Applied);
        foreach (ulong sum in Sums)
        {
            writer.WriteUInt64(sum);
        }

        if (HasUncoveredWrites)
        {
            writer.WriteByte(1);
        }
    }

    public static BucketsMessage Read(ref RecordReader reader, ReadOnlySpan<byte> message)
    {
        uint round = reader.ReadUInt32();
        ushort partition = PartitionCodec.Partition(ref reader);
        bool hasRemovals = reader.ReadByte() != 0;
        VersionVector applied = Vectors.Read(ref reader, message);
        var sums = new ulong[Limits.DigestBuckets];
        for (int i = 0; i < sums.Length; i++)
        {
            sums[i] = reader.ReadUInt64();
        }

        return new BucketsMessage(round, partition, hasRemovals, applied, sums) { HasUncoveredWrites = reader.Remaining > 0 && reader.ReadByte() == 1 };
    }
}

/// <summary><c>kind u8 | round u32 | partition u16 | adds only u8 | buckets 32 | n varint x { length varint, name | hash u64 }</c>. A page of a
/// longer list ends with <c>page u32 | has more u8</c>.</summary>
internal sealed record KeysMessage(uint Round, ushort Partition, byte[] Buckets, IReadOnlyList<KeyDigest> Keys)
{
    /// <summary>Whether it belongs to an <see cref="AdditionsPass"/>, which has no use for tombstones.</summary>
    public bool AddsOnly { get; init; }

    /// <summary>From 0, without a gap.</summary>
    public uint Page { get; init; }

    /// <summary>Whether another page follows, once an empty last piece of records has acknowledged this one.</summary>
    public bool HasMore { get; init; }

    public bool IsWholeList => Page == 0 && !HasMore;

    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.Keys);
        writer.WriteUInt32(Round);
        writer.WriteUInt16(Partition);
        writer.WriteByte(AddsOnly ? (byte)1 : (byte)0);
        writer.WriteBytes(Buckets);
        writer.WriteLength(Keys.Count);
        foreach (KeyDigest key in Keys)
        {
            writer.WriteLength(key.Name.Length);
            writer.WriteBytes(key.Name);
            writer.WriteUInt64(key.Hash);
        }

        if (!IsWholeList)
        {
            writer.WriteUInt32(Page);
            writer.WriteByte(HasMore ? (byte)1 : (byte)0);
        }
    }

    public static KeysMessage Read(ref RecordReader reader)
    {
        uint round = reader.ReadUInt32();
        ushort partition = PartitionCodec.Partition(ref reader);
        bool addsOnly = reader.ReadByte() != 0;
        byte[] buckets = reader.ReadBytes(Limits.DigestBuckets / 8).ToArray();
        int count = reader.ReadLength();
        var keys = new List<KeyDigest>();
        for (int i = 0; i < count; i++)
        {
            keys.Add(new KeyDigest(reader.ReadBytes(reader.ReadLength()).ToArray(), reader.ReadUInt64()));
        }

        var message = new KeysMessage(round, partition, buckets, keys) { AddsOnly = addsOnly };
        return reader.Remaining == 0 ? message : message with { Page = reader.ReadUInt32(), HasMore = reader.ReadByte() != 0 };
    }
}

/// <summary>
/// One piece of a partition's records. Pieces are numbered, since a partition counts as brought up to date only when all
/// of them were joined.
/// <code>
/// kind u8 | round u32 | partition u16 | number u32 | is last u8 | seen vector | { length varint, chunk } to the end
/// </code>
/// </summary>
/// <remarks>Pieces are numbered: a node that joined the last piece but not all of them would adopt a vector that says
/// more than it has, and what it lacks would then count as deleted everywhere.</remarks>
/// <param name="Round">The round it belongs to.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Number">From 0, without a gap.</param>
/// <param name="IsLast">Whether none follows.</param>
internal readonly record struct RecordsMessage(uint Round, ushort Partition, uint Number, bool IsLast)
{
    private const int HeadBytes = 12;

    /// <summary>The responder's <see cref="IPartitionStore.SeenIn"/> after it read the records.</summary>
    public VersionVector Seen { get; init; } = new();

    /// <summary>Adds a chunk to those of a message.</summary>
    public static void Add(RecordWriter chunks, ReadOnlySpan<byte> chunk)
    {
        chunks.WriteLength(chunk.Length);
        chunks.WriteBytes(chunk);
    }

    public byte[] ToArray(ReadOnlySpan<byte> chunks)
    {
        byte[] message = GC.AllocateUninitializedArray<byte>(HeadBytes + Seen.EncodedLength + chunks.Length);
        message[0] = (byte)MessageKind.Records;
        BinaryPrimitives.WriteUInt32LittleEndian(message.AsSpan(1), Round);
        BinaryPrimitives.WriteUInt16LittleEndian(message.AsSpan(5), Partition);
        BinaryPrimitives.WriteUInt32LittleEndian(message.AsSpan(7), Number);
        message[11] = IsLast ? (byte)1 : (byte)0;
        Seen.Write(message.AsSpan(HeadBytes));
        chunks.CopyTo(message.AsSpan(message.Length - chunks.Length));
        return message;
    }

    public static RecordsMessage Read(ref RecordReader reader, ReadOnlySpan<byte> message, out ReadOnlySpan<byte> chunks)
    {
        var records = new RecordsMessage(reader.ReadUInt32(), PartitionCodec.Partition(ref reader), reader.ReadUInt32(), reader.ReadByte() != 0)
        {
            Seen = Vectors.Read(ref reader, message),
        };
        chunks = reader.ReadRest();
        return records;
    }
}

/// <summary><c>kind u8 | round u32 | partition u16 | is last u8</c></summary>
/// <param name="Round">The round it belongs to.</param>
/// <param name="Partition">The partition of which a piece was joined.</param>
/// <param name="IsLast">Whether that was the last one: all that was read of the partition has been joined.</param>
internal readonly record struct JoinedMessage(uint Round, ushort Partition, bool IsLast)
{
    public void Write(RecordWriter writer)
    {
        writer.WriteByte((byte)MessageKind.Joined);
        writer.WriteUInt32(Round);
        writer.WriteUInt16(Partition);
        writer.WriteByte(IsLast ? (byte)1 : (byte)0);
    }

    public static JoinedMessage Read(ref RecordReader reader) =>
        new(reader.ReadUInt32(), PartitionCodec.Partition(ref reader), reader.ReadByte() != 0);
}
