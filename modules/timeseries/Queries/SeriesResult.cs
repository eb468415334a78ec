using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Queries;

/// <summary>What one series contributes to a label query, or a part of that.</summary>
/// <param name="Name">Its key.</param>
/// <param name="Labels">Those that the reply needs, as a <see cref="LabelSet"/>.</param>
/// <param name="Rows"><c>{ timestamp i64 | { value f64 } }</c></param>
internal sealed record SeriesResult(byte[] Name, byte[] Labels, byte[] Rows)
{
    /// <summary>Where further rows may follow; null if these are the last.</summary>
    public RangePosition? Rest { get; private init; }

    /// <summary>Evaluates a query on a key, with about so many bytes of rows.</summary>
    /// <returns>Null if the key does not match.</returns>
    public static SeriesResult? Of(LabelQuery query, Key key, RangePosition? resumed, int bytes)
    {
        List<Label> labels = SeriesRecords.IsSeries(key) ? LabelSet.Read(LabelSet.PayloadOf(key)) : [];
        if (labels.Count == 0 || query.Filter?.Matches(labels) == false)
        {
            return null;
        }

        byte[] name = key.Name.ToArray();
        if (query.AllowedKeys?.Any(pattern => GlobPattern.Matches(pattern, name)) == false)
        {
            return query.Command is LabelCommand.QueryIndex or LabelCommand.QueryLabels ? null : throw Errors.NoPermission;
        }

        var needed = new RecordWriter(32);
        labels.FindAll(label => IsNeeded(query, label)).ForEach(label => LabelSet.TryAdd(needed, label.Name, label.Value));
        if (query.Grouping is not null && needed.Length == 0)
        {
            return null;
        }

        var rows = new RecordWriter(32) { Room = HeapRoom.OfProcess };
        RangePosition? rest = null;
        if (query.Range is { } range)
        {
            for (var reader = new RangeReader(new Series(key), range, range.Aggregators[0], resumed); rest is null && reader.MoveNext();)
            {
                WriteRow(rows, reader.Timestamp, reader.Values);
                rest = rows.Length >= bytes ? reader.Position : null;
            }
        }
        else if (query.Command == LabelCommand.Get && RuleBucket.LastOf(new Series(key), query.Latest) is var (timestamp, value))
        {
            WriteRow(rows, timestamp, value);
        }

        return query.ExcludesEmpty && rows.Length == 0 ? null : new SeriesResult(name, needed.ToArray(), rows.ToArray()) { Rest = rest };
    }

    public static SeriesResult Read(ref RecordReader reader) =>
        new(reader.ReadBytes(reader.ReadLength()).ToArray(), reader.ReadBytes(reader.ReadLength()).ToArray(), reader.ReadBytes(reader.ReadLength()).ToArray());

    public void Write(RecordWriter writer)
    {
        foreach (byte[] part in (ReadOnlySpan<byte[]>)[Name, Labels, Rows])
        {
            writer.WriteLength(part.Length);
            writer.WriteBytes(part);
        }
    }

    /// <summary>Yields the timestamp of each row, and fills in its values.</summary>
    public IEnumerable<long> ReadRows(double[] values)
    {
        for (int at = 0; at < Rows.Length; at += sizeof(long) * (1 + values.Length))
        {
            for (int i = 0; i < values.Length; i++)
            {
                values[i] = BinaryPrimitives.ReadDoubleLittleEndian(Rows.AsSpan(at + (sizeof(long) * (1 + i))));
            }

            yield return BinaryPrimitives.ReadInt64LittleEndian(Rows.AsSpan(at));
        }
    }

    /// <summary>Redis compares SELECTED_LABELS without regard to case.</summary>
    public static bool IsSelected(Label label, byte[] name) => label.Name.AsSpan().SequenceEqual(name) || Ascii.EqualsIgnoreCase(label.Name, name);

    private static bool IsNeeded(LabelQuery query, Label label) => (query.Grouping?.Label ?? query.ValuesOf) is { } only
        ? label.Name.AsSpan().SequenceEqual(only)
        : query.WithLabels || query.Command == LabelCommand.QueryLabels || query.SelectedLabels.Exists(name => IsSelected(label, name));

    private static void WriteRow(RecordWriter rows, long timestamp, params ReadOnlySpan<double> values)
    {
        rows.WriteInt64(timestamp);
        foreach (double value in values)
        {
            rows.WriteUInt64(Sample.BitsOf(value));
        }
    }
}
