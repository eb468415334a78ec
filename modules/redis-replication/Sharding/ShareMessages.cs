using System.Text;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.RedisReplication.Sharding;

/// <summary>What the exporting node asks of a source. Every request can be repeated.</summary>
internal enum ShareOperation : byte
{
    /// <summary>Answered with the <see cref="Share"/> that the query has given the node.</summary>
    Assign = 0,

    /// <summary>Opens a stream of commands, which is empty until a snapshot names it.</summary>
    OpenFeed = 1,

    /// <summary>Opens a stream of <c>offset in the feed i64 | RDB fragment</c>.</summary>
    OpenSnapshot = 2,

    /// <summary>Reads a part: the next one, or the last one again.</summary>
    Read = 3,

    /// <summary>Keeps a stream open.</summary>
    Renew = 4,

    /// <summary>Frees a stream before its lease ends.</summary>
    Close = 5,
}

/// <summary><c>operation u8 | length, stream | part i64 | length, feed | Valkey u8</c></summary>
/// <param name="Operation">What to do.</param>
/// <param name="Stream">The stream's ID.</param>
/// <param name="Part">The number of the part to read, from 1.</param>
/// <param name="Feed">The ID of the feed that gets the changes after a snapshot, or empty.</param>
/// <param name="IsForValkey">Whether a Valkey reads the snapshot.</param>
internal sealed record ShareRequest(ShareOperation Operation, string Stream = "", long Part = 0, string Feed = "", bool IsForValkey = false)
{
    public const string Handler = "redis-export";

    public static ShareRequest Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        return new((ShareOperation)reader.ReadByte(), ReadText(ref reader), reader.ReadInt64(), ReadText(ref reader), reader.ReadByte() != 0);
    }

    public byte[] Write()
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)Operation);
        WriteText(writer, Stream);
        writer.WriteInt64(Part);
        WriteText(writer, Feed);
        writer.WriteByte(IsForValkey ? (byte)1 : (byte)0);
        return writer.ToArray();
    }

    private static string ReadText(ref RecordReader reader) => Encoding.ASCII.GetString(reader.ReadBytes(reader.ReadLength()));

    private static void WriteText(RecordWriter writer, string text)
    {
        writer.WriteLength(text.Length);
        writer.WriteBytes(Encoding.ASCII.GetBytes(text));
    }
}

/// <summary>The answer to a request about a stream: <c>last u8 | progress i64 | bytes</c></summary>
/// <param name="IsLast">Whether the stream is complete.</param>
/// <param name="Progress">The offset at which a feed ends now, or the number of keys written to a snapshot.</param>
/// <param name="Bytes">What was read; may be empty.</param>
internal readonly record struct SharePart(bool IsLast, long Progress, ReadOnlyMemory<byte> Bytes = default)
{
    public static SharePart Read(byte[] answer)
    {
        var reader = new RecordReader(answer);
        return new(reader.ReadByte() != 0, reader.ReadInt64(), answer.AsMemory(reader.Position));
    }

    public byte[] Write()
    {
        var header = new RecordWriter(capacity: 16);
        header.WriteByte(IsLast ? (byte)1 : (byte)0);
        header.WriteInt64(Progress);
        return [.. header.Written, .. Bytes.Span];
    }
}
