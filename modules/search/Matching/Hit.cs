using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Matching;

/// <summary>A matching document, before its row is loaded.</summary>
internal readonly record struct Hit(ulong Document, double Score, double Distance = 0, Value SortKey = default) : ISortItem<Hit>
{
    public long Bytes => SortKey.Bytes;

    public static int ByDistance(Hit left, Hit right) => (left.Distance, left.Document).CompareTo((right.Distance, right.Document));

    public static Hit Read(ref RecordReader reader) => new(reader.ReadUInt64(), reader.ReadDouble(), reader.ReadDouble(), Value.Read(ref reader));

    public void Write(RecordWriter writer)
    {
        writer.WriteUInt64(Document);
        writer.WriteDouble(Score);
        writer.WriteDouble(Distance);
        SortKey.Write(writer);
    }
}
