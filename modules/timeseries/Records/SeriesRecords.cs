using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>
/// The records of a series; DESIGN.md explains them. Numbers in names are big-endian, and a dot is <c>stamp u64 | origin u32</c>.
/// <code>
/// kind       name                       payload
/// Metadata   'h' lane                   none; a lane is the dot of the write that created the series
///            'o'                        SeriesOptions, unless they are the defaults
///            'r' destination            Rule
///            's'                        the name of the source
///            'z'                        LabelSet
/// Chunks     lane | first timestamp     Chunk
/// Writes     timestamp | dot            DuplicatePolicy u8 | value f64
/// Counter    'b' timestamp | dot        CounterBase: value f64 | lane, or nothing
///            'i' run | timestamp | dot  Increment: before f64 | total f64 | sum f64 | value f64
/// Markers    'd' lane | dot             from i64 | to i64, the range of a TS.DEL
///            'k'                        none; its writer is the node that seals
/// </code>
/// </summary>
internal static class SeriesRecords
{
    public const string TypeName = "TSDB-TYPE";
    public const byte Head = (byte)'h';
    public const byte Options = (byte)'o';
    public const byte Rule = (byte)'r';
    public const byte Source = (byte)'s';
    public const byte Labels = (byte)'z';
    public const byte Deletion = (byte)'d';
    public const byte Claim = (byte)'k';
    public const byte Base = (byte)'b';
    public const byte Increment = (byte)'i';
    public const int DotBytes = 12;

    private const int NameBytes = DotBytes + sizeof(long);

    public static readonly RecordKind Metadata = new((byte)'B', "series metadata") { IsScannedOften = true, Test = IsMetadata };

    public static readonly RecordKind Chunks = new((byte)'C', "series chunk", Chunk.Merge)
    {
        IsAmendment = Chunk.IsAmendment,
        IsDependent = true,
        IsRanked = true,
        Test = static (name, payload) => name.Length == NameBytes && FirstOfChunk(name) >= 0 && Chunk.IsValid(payload),
    };

    public static readonly RecordKind Writes = new((byte)'D', "series write")
    {
        IsQueued = true,
        IsRanked = true,
        Test = static (name, payload) => name.Length == NameBytes && TimestampOfWrite(name) >= 0 && payload.Length == 1 + sizeof(double) &&
            payload[0] is >= (byte)DuplicatePolicy.Block and <= (byte)DuplicatePolicy.Count,
    };

    public static readonly RecordKind Counter = new((byte)'T', "series counter") { IsRanked = true, Test = IsCounter };

    public static readonly RecordKind Markers = new((byte)'F', "series marker") { IsDependent = true, Test = IsMarker };

    /// <summary>Sorts after every dot of a write.</summary>
    public static Dot LastDot => new(Stamp.Latest, new Origin(uint.MaxValue));

    public static bool IsSeries(Key key) => key.Type?.Kind == Metadata;

    public static byte[] HeadName(Dot lane) => [Head, .. ChunkName(lane, 0).AsSpan(0, DotBytes)];

    public static byte[] DeletionName(Dot lane, Dot write) => [Deletion, .. HeadName(lane).AsSpan(1), .. HeadName(write).AsSpan(1)];

    public static byte[] ChunkName(Dot lane, long first)
    {
        byte[] name = new byte[NameBytes];
        WriteDot(name, lane);
        BinaryPrimitives.WriteInt64BigEndian(name.AsSpan(DotBytes), first);
        return name;
    }

    /// <summary>Sorts after every chunk of a lane.</summary>
    public static byte[] LaneEnd(Dot lane) => ChunkName(lane, -1);

    public static long FirstOfChunk(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadInt64BigEndian(name[DotBytes..]);

    public static byte[] WriteName(long timestamp, Dot write)
    {
        byte[] name = new byte[NameBytes];
        BinaryPrimitives.WriteInt64BigEndian(name, timestamp);
        WriteDot(name.AsSpan(sizeof(long)), write);
        return name;
    }

    public static long TimestampOfWrite(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadInt64BigEndian(name);

    public static Dot ReadDot(ReadOnlySpan<byte> bytes) =>
        new(new Stamp(BinaryPrimitives.ReadUInt64BigEndian(bytes)), new Origin(BinaryPrimitives.ReadUInt32BigEndian(bytes[sizeof(ulong)..])));

    private static void WriteDot(Span<byte> bytes, Dot dot)
    {
        BinaryPrimitives.WriteUInt64BigEndian(bytes, dot.Stamp.Value);
        BinaryPrimitives.WriteUInt32BigEndian(bytes[sizeof(ulong)..], dot.Origin.Value);
    }

    private static bool IsMetadata(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload) => name switch
    {
        [Head, ..] => name.Length == 1 + DotBytes,
        [Options] => SeriesOptions.Read(payload).IsValid,
        [Rule, ..] => Records.Rule.Read(name, payload).IsValid,
        [Source] => true,
        [Labels] => LabelSet.Read(payload).Count > 0,
        _ => false,
    };

    private static bool IsCounter(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload) => name switch
    {
        [Base, ..] => name.Length == 1 + NameBytes && payload.Length is sizeof(double) or sizeof(double) + DotBytes,
        [Increment, ..] => name.Length == 1 + DotBytes + NameBytes && payload.Length == Records.Increment.PayloadBytes,
        _ => false,
    } && WritePosition.In(name).Timestamp >= 0;

    private static bool IsMarker(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload) =>
        name is [Claim] || (name is [Deletion, ..] && name.Length == 1 + (2 * DotBytes) && Records.Deletion.Read(name, payload, default).IsValid);
}
