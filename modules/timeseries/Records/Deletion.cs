using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>A TS.DEL in a cluster. It hides a range in all chunks of a lane, also in those that were sealed concurrently.</summary>
/// <param name="Name">The name of its record.</param>
/// <param name="Lane">The lane.</param>
/// <param name="From">The first timestamp.</param>
/// <param name="To">The last.</param>
/// <param name="Written">The timestamp of its record.</param>
internal sealed record Deletion(byte[] Name, Dot Lane, long From, long To, Stamp Written)
{
    public bool IsValid => From >= 0 && From <= To;

    public static Deletion Read(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, Stamp written)
    {
        var reader = new RecordReader(payload);
        return new(name.ToArray(), SeriesRecords.ReadDot(name[1..]), reader.ReadInt64(), reader.ReadInt64(), written);
    }

    public static byte[] PayloadOf(long from, long to)
    {
        var writer = new RecordWriter(2 * sizeof(long));
        writer.WriteInt64(from);
        writer.WriteInt64(to);
        return writer.ToArray();
    }

    public bool Covers(long timestamp) => timestamp >= From && timestamp <= To;
}
