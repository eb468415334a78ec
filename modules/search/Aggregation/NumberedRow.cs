using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Aggregation;

/// <summary>A row that is being sorted.</summary>
/// <param name="Row">The row.</param>
/// <param name="Arrival">Its place in the input, which makes the sort stable.</param>
/// <param name="Group">The key of its group, if it is sorted by that.</param>
internal readonly record struct NumberedRow(Row Row, long Arrival, Value Group = default) : ISortItem<NumberedRow>
{
    public long Bytes => Row.Bytes + Group.Bytes;

    public static Comparison<NumberedRow> Stable(Comparison<NumberedRow> order) =>
        (left, right) => order(left, right) is not 0 and int result ? result : ByArrival(left, right);

    public static int ByArrival(NumberedRow left, NumberedRow right) => left.Arrival.CompareTo(right.Arrival);

    public static NumberedRow Read(ref RecordReader reader) => new(Row.Read(ref reader), reader.ReadInt64(), Value.Read(ref reader));

    public void Write(RecordWriter writer)
    {
        Row.Write(writer);
        writer.WriteInt64(Arrival);
        Group.Write(writer);
    }
}
