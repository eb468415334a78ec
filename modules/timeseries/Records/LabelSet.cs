using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.TimeSeries.Records;

internal readonly record struct Label(byte[] Name, byte[] Value);

/// <summary>The payload of a series' labels, in the client's order: <c>{ length | name | length | value }</c>.</summary>
internal static class LabelSet
{
    public static ReadOnlySpan<byte> PayloadOf(Key key) =>
        key.TryGet(SeriesRecords.Metadata, [SeriesRecords.Labels], out ElementValue value) ? value.Payload : default;

    public static List<Label> Read(ReadOnlySpan<byte> payload)
    {
        List<Label> labels = [];
        for (var reader = new RecordReader(payload); reader.Remaining > 0;)
        {
            labels.Add(new Label(reader.ReadBytes(reader.ReadLength()).ToArray(), reader.ReadBytes(reader.ReadLength()).ToArray()));
        }

        return labels;
    }

    /// <summary>Adds a label to a payload.</summary>
    /// <returns>False if the payload would be too long.</returns>
    public static bool TryAdd(RecordWriter payload, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if ((long)payload.Length + name.Length + value.Length > Limits.TimeSeriesLabelBytesMax)
        {
            return false;
        }

        payload.WriteLength(name.Length);
        payload.WriteBytes(name);
        payload.WriteLength(value.Length);
        payload.WriteBytes(value);
        return true;
    }

    public static void Put(Key key, ReadOnlySpan<byte> payload) =>
        _ = payload.IsEmpty ? key.Remove(SeriesRecords.Metadata, [SeriesRecords.Labels]) : key.Put(SeriesRecords.Metadata, [SeriesRecords.Labels], payload);
}
