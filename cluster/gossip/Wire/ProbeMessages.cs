using System.Text;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Wire;

/// <summary>
/// Asks a peer in another region what it has applied, and reports to every peer how far behind the sender is.
/// <code>
/// kind u8 | sent i64 | is serving u8 | lag i64 | backlog i64 | regions to the end
/// region = length varint, name | is confirmed u8 | lag i64 | staleness i64 | backlog i64
/// </code>
/// Times are milliseconds, and -1 stands for null.
/// </summary>
/// <param name="SentAt">The sender's monotonic time.</param>
/// <param name="IsServing">Whether clients can be sent to the sender.</param>
/// <param name="Lag">How far its whole region is behind the reachable ones; null while it is returning.</param>
/// <param name="Backlog">The journal bytes that its region lacked when it returned.</param>
/// <param name="Regions">The sender's own progress with each region that it reaches.</param>
internal sealed record ProbeMessage(long SentAt, bool IsServing, long? Lag, long Backlog, ProbedRegion[] Regions)
{
    /// <summary>Keeps sums of these numbers from overflowing.</summary>
    private const long NumberMax = long.MaxValue / 4;

    public static ProbeMessage Read(ref RecordReader reader)
    {
        (long sentAt, bool isServing) = (ReadNumber(ref reader), reader.ReadByte() == 1);
        (long? lag, long backlog) = (ReadOptional(ref reader), ReadNumber(ref reader));
        List<ProbedRegion> regions = [];
        while (reader.Remaining > 0)
        {
            int length = reader.ReadLength();
            regions.Add(new ProbedRegion(
                Encoding.UTF8.GetString(reader.ReadBytes(length)), reader.ReadByte() == 1, ReadNumber(ref reader),
                ReadOptional(ref reader), ReadNumber(ref reader)));
        }

        return new ProbeMessage(sentAt, isServing, lag, backlog, [.. regions]);
    }

    public byte[] Write()
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)MessageKind.Probe);
        writer.WriteInt64(SentAt);
        writer.WriteByte(IsServing ? (byte)1 : (byte)0);
        writer.WriteInt64(Lag ?? -1);
        writer.WriteInt64(Backlog);
        foreach (ProbedRegion region in Regions)
        {
            byte[] name = Encoding.UTF8.GetBytes(region.Name);
            writer.WriteLength(name.Length);
            writer.WriteBytes(name);
            writer.WriteByte(region.IsConfirmed ? (byte)1 : (byte)0);
            writer.WriteInt64(region.Lag);
            writer.WriteInt64(region.Staleness ?? -1);
            writer.WriteInt64(region.Backlog);
        }

        return writer.ToArray();
    }

    public ProbedRegion? Find(string region) => Array.Find(Regions, progress => progress.Name == region);

    private static long ReadNumber(ref RecordReader reader) =>
        ReadOptional(ref reader) ?? throw new RecordFormatException("a number is missing in a probe");

    private static long? ReadOptional(ref RecordReader reader) => reader.ReadInt64() switch
    {
        -1 => null,
        >= 0 and <= NumberMax and var number => number,
        _ => throw new RecordFormatException("a number in a probe is out of range"),
    };
}

/// <summary>One node's progress with the members of another region that have answered its probes.</summary>
/// <param name="Name">That region.</param>
/// <param name="IsConfirmed">Whether it has applied an answer of each of them.</param>
/// <param name="Lag">The greatest lag behind one of them.</param>
/// <param name="Staleness">It has all that the region had this long ago; null unless that is confirmed for every member.</param>
/// <param name="Backlog">The most journal bytes that it lacked of one of them when they connected.</param>
internal sealed record ProbedRegion(string Name, bool IsConfirmed, long Lag, long? Staleness, long Backlog);

/// <summary><c>kind u8 | probe i64 | applied vector</c></summary>
/// <param name="ProbedAt">The probe's <see cref="ProbeMessage.SentAt"/>.</param>
/// <param name="Applied">What the sender had applied when the probe arrived.</param>
internal sealed record ProbeAnswerMessage(long ProbedAt, VersionVector Applied)
{
    public static ProbeAnswerMessage Read(ref RecordReader reader, ReadOnlySpan<byte> message) =>
        new(reader.ReadInt64(), Vectors.Read(ref reader, message));

    public byte[] Write()
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)MessageKind.ProbeAnswer);
        writer.WriteInt64(ProbedAt);
        Vectors.Write(writer, Applied);
        return writer.ToArray();
    }
}
