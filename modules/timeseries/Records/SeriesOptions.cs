using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>What TS.CREATE sets besides labels. The chunk size and the encoding are only reported and exported.</summary>
internal readonly record struct SeriesOptions(
    long Retention, long ChunkSize, bool IsUncompressed, DuplicatePolicy Policy, long IgnoredInterval, double IgnoredDifference)
{
    public const int ChunkSizeMin = 48;
    public const int ChunkSizeMax = 1024 * 1024;

    public static SeriesOptions Default => new(0, 4096, false, DuplicatePolicy.Block, 0, 0);

    public bool IsValid => Retention >= 0 && ChunkSize is > 0 and <= ChunkSizeMax && ChunkSize % 8 == 0 &&
        Policy is >= DuplicatePolicy.Block and <= DuplicatePolicy.Sum && IgnoredInterval >= 0 && IgnoredDifference >= 0;

    public static SeriesOptions Read(ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        return new(
            reader.ReadInt64(), reader.ReadUInt32(), reader.ReadByte() != 0, (DuplicatePolicy)reader.ReadByte(), reader.ReadInt64(), Sample.ValueOf(reader.ReadUInt64()));
    }

    public byte[] ToPayload()
    {
        var writer = new RecordWriter(32);
        writer.WriteInt64(Retention);
        writer.WriteUInt32((uint)ChunkSize);
        writer.WriteByte(IsUncompressed ? (byte)1 : (byte)0);
        writer.WriteByte((byte)Policy);
        writer.WriteInt64(IgnoredInterval);
        writer.WriteUInt64(Sample.BitsOf(IgnoredDifference));
        return writer.ToArray();
    }

    /// <summary>The oldest timestamp within the retention period.</summary>
    public long FloorAt(long lastTimestamp) => Retention > 0 && lastTimestamp > Retention ? lastTimestamp - Retention : 0;
}
