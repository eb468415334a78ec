using System.Text;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Queries;

/// <summary>Collects the results of a label query's series, and writes its reply.</summary>
internal sealed class LabelResults(LabelQuery query)
{
    private readonly SortedSet<byte[]> _words = new(LabelFilter.ByteOrder);
    private readonly SortedDictionary<byte[], List<SeriesResult>> _series = new(LabelFilter.ByteOrder);
    private readonly SortedDictionary<byte[], SeriesGroup> _groups = new(LabelFilter.ByteOrder);

    /// <summary>The parts of one series must come in order.</summary>
    public void Add(SeriesResult series)
    {
        if (query.Command == LabelCommand.QueryIndex)
        {
            _words.Add(series.Name);
        }
        else if (query.Command == LabelCommand.QueryLabels)
        {
            _words.UnionWith(query.WordsIn(series.Labels));
        }
        else if (query.Grouping is not null)
        {
            byte[] value = LabelSet.Read(series.Labels)[0].Value;
            (_groups[value] = _groups.GetValueOrDefault(value) ?? new SeriesGroup(query.Range!)).Add(series);
        }
        else
        {
            (_series[series.Name] = _series.GetValueOrDefault(series.Name) ?? []).Add(series);
        }
    }

    public void Write(RespWriter reply)
    {
        if (query.Command is LabelCommand.QueryIndex or LabelCommand.QueryLabels)
        {
            reply.Set(_words.Count);
            WriteAll(reply, _words);
            return;
        }

        reply.Entries(_series.Count + _groups.Count);
        foreach (List<SeriesResult> parts in _series.Values)
        {
            WriteSeries(reply, parts);
        }

        foreach ((byte[] value, SeriesGroup group) in _groups)
        {
            WriteGroup(reply, new Label(query.Grouping!.Value.Label, value), query.Grouping.Value.Reducer, group);
        }
    }

    private static void WriteAll(RespWriter reply, IEnumerable<byte[]> words)
    {
        foreach (byte[] word in words)
        {
            reply.Bulk(word);
        }
    }

    /// <summary>RESP3 describes a result with maps of one list each.</summary>
    private static void WriteDescription(RespWriter reply, string name, IReadOnlyCollection<byte[]> words)
    {
        if (reply.IsResp3)
        {
            reply.Map(1);
            reply.Bulk(name);
            reply.Array(words.Count);
            WriteAll(reply, words);
        }
    }

    private static byte[] BytesOf(Aggregator aggregator) => Encoding.ASCII.GetBytes(aggregator.Name());

    private void WriteHead(RespWriter reply, byte[] name, int descriptions, List<Label> labels)
    {
        if (!reply.IsResp3)
        {
            reply.Array(3);
        }

        reply.Bulk(name);
        if (reply.IsResp3)
        {
            reply.Array(2 + descriptions);
        }

        reply.Labels(query.WithLabels ? labels : query.SelectedLabels.ConvertAll(
            selected => labels.Where(label => SeriesResult.IsSelected(label, selected)).DefaultIfEmpty(new Label(selected, [])).First()));
    }

    private void WriteSeries(RespWriter reply, List<SeriesResult> parts)
    {
        double[] values = new double[query.Width];
        IEnumerable<long> rows = parts.SelectMany(part => part.ReadRows(values));
        WriteHead(reply, parts[0].Name, query.Range is null ? 0 : 1, LabelSet.Read(parts[0].Labels));
        if (query.Range is null)
        {
            reply.SampleOrEmpty(rows.Select(timestamp => (Sample?)new Sample(timestamp, values[0])).FirstOrDefault());
            return;
        }

        WriteDescription(reply, "aggregators", Array.ConvertAll(query.Range.Aggregators[0], BytesOf));
        reply.Array(parts.Sum(static part => (long)part.Rows.Length) / (sizeof(long) * (1 + values.Length)));
        foreach (long timestamp in rows)
        {
            reply.Row(timestamp, values);
        }
    }

    private void WriteGroup(RespWriter reply, Label label, Aggregator reducer, SeriesGroup group)
    {
        byte[] sources = [.. group.Sources.SelectMany(static name => name.Prepend((byte)',')).Skip(1)];
        WriteHead(
            reply, [.. label.Name, (byte)'=', .. label.Value], descriptions: 2,
            reply.IsResp3 && query.WithLabels ? [label] : [label, new([.. "__reducer__"u8], BytesOf(reducer)), new([.. "__source__"u8], sources)]);
        WriteDescription(reply, "reducers", [BytesOf(reducer)]);
        WriteDescription(reply, "sources", group.Sources);
        List<KeyValuePair<long, Accumulator>> rows = group.ListRows();
        reply.Array(rows.Count);
        rows.ForEach(row => reply.Row(row.Key, row.Value.Result(reducer)));
    }
}
