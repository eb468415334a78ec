using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;
using Marekvs.Modules.TimeSeries.Writing;

namespace Marekvs.Modules.TimeSeries.Commands;

/// <summary>TS.ADD, TS.MADD, TS.INCRBY, TS.DECRBY and TS.DEL.</summary>
internal static class SampleCommands
{
    public static Reply Add(in CommandCall call)
    {
        if (ParseSample(call, 2, out Sample sample) is { } invalid)
        {
            return Reply.Error(invalid);
        }

        Key key = call.Open(call.Args[1]);
        KeyType? type = key.Type;
        if (type is not null && type.Kind != SeriesRecords.Metadata)
        {
            return Reply.Error(Errors.NotASeries);
        }

        Series series = type is null ? SeriesArguments.Create(key, call.Args, from: 4) : new Series(key);
        DuplicatePolicy? policy = type is null ? null : SeriesArguments.ParsePolicy(call.Args, from: 4, "ON_DUPLICATE");
        return AddOne(series, sample, policy ?? series.Options.Policy, KeyspaceEvents.Module, "ts.add");
    }

    /// <summary>Consecutive samples of one series are appended together.</summary>
    public static Reply AddMany(in CommandCall call)
    {
        if (call.Args.Count % 3 != 1)
        {
            return Reply.WrongArity(call.Command);
        }

        call.Writer.Array(call.Args.Count / 3);
        SeriesWriter? writer = null;
        for (int i = 1; i < call.Args.Count; i += 3)
        {
            if (writer is null || !call.Args[i].SequenceEqual(writer.Series.Name))
            {
                writer?.Flush();
                writer = call.Open(call.Args[i]) is var key && SeriesRecords.IsSeries(key) ? new SeriesWriter(new Series(key)) : null;
            }

            string? error = ParseSample(call, i + 1, out Sample sample) ?? (writer is null ? Errors.NotASeries : writer.Add(ref sample, writer.Series.Options.Policy));
            call.Writer.Write(error is null ? Reply.Integer(sample.Timestamp) : Reply.Error(error));
            if (error is null)
            {
                call.Keyspace.Notify(KeyspaceEvents.Module, "ts.add", call.Args[i]);
            }
        }

        writer?.Flush();
        return Reply.Written;
    }

    public static Reply Increment(in CommandCall call) => Change(call, sign: 1, "ts.incrby");

    public static Reply Decrement(in CommandCall call) => Change(call, sign: -1, "ts.decrby");

    public static Reply Delete(in CommandCall call)
    {
        var range = RangeQuery.ParseBounds(call.Args, 2, reverse: false);
        Series series = SeriesArguments.OpenExisting(call);
        (long floor, long to, Rule[] rules) = (series.Floor, Math.Min(range.To, series.LastTimestamp), Links.RulesOf(series));
        if (Array.Exists(rules, rule => rule.Buckets.FirstIn(range.From) < floor && Links.DestinationOf(series, rule) is not null))
        {
            throw Errors.Of("When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible");
        }

        long count = series.Count(Math.Max(range.From, floor), to);
        new SeriesWriter(series).Delete(range.From, to);
        foreach (Rule rule in count > 0 ? rules : [])
        {
            Downsampler.AfterDelete(series, rule, range.From, to);
        }

        call.Keyspace.Notify(KeyspaceEvents.Module, "ts.del", call.Args[1]);
        return Reply.Integer(count);
    }

    private static Reply Change(in CommandCall call, int sign, string eventName)
    {
        CommandArgs args = call.Args;
        Series? series = SeriesArguments.OpenOrNull(call);
        double amount = args.Number(2) ?? throw Errors.Of("invalid increase/decrease value");
        int at = args.Find("TIMESTAMP", 3);
        bool isNow = at < 0 || args.Is(at + 1, "*");
        long timestamp = isNow ? call.TimeOfDay : args.Timestamp(at + 1) ?? throw Errors.Of("invalid timestamp");

        // A Redis master appends the timestamp that it has chosen, which is no label.
        series ??= SeriesArguments.Create(call.Open(args[1]), call.Keyspace.IsOfMaster && at == args.Count - 2 ? new CommandArgs(args.Bytes, args.Ranges[..at]) : args, from: 3);
        Sample last = series.Last ?? default;
        if (isNow && !call.Keyspace.IsAlone && last.Timestamp <= call.Keyspace.NewestMilliseconds)
        {
            // The last sample may come from a node whose clock is ahead.
            timestamp = Math.Max(timestamp, last.Timestamp);
        }

        return timestamp < last.Timestamp ? throw Errors.WithoutCode("timestamp must be equal to or higher than the maximum existing timestamp")
            : double.IsNaN(last.Value) ? throw Errors.Of("cannot increment/decrement NaN value")
            : AddOne(
                series, new Sample(timestamp, last.Value + (sign * amount)), DuplicatePolicy.Last,
                KeyspaceEvents.Generic, eventName, sign * amount);
    }

    private static Reply AddOne(
        Series series, Sample sample, DuplicatePolicy policy, KeyspaceEvents eventClass, string eventName,
        double? amount = null)
    {
        var writer = new SeriesWriter(series);
        if (writer.Add(ref sample, policy, amount) is { } error)
        {
            return Reply.Error(error);
        }

        writer.Flush();
        series.Call.Notify(eventClass, eventName, series.Name);
        return Reply.Integer(sample.Timestamp);
    }

    /// <returns>An error, or null.</returns>
    private static string? ParseSample(in CommandCall call, int at, out Sample sample)
    {
        ReadOnlySpan<byte> text = call.Args[at + 1];
        long? timestamp = call.Args[at] is [(byte)'*'] ? call.TimeOfDay : call.Args.Integer(at);
        double? value = RedisNumber.TryParseDouble(text, out double number) && double.IsFinite(number) && IsDecimal(text) ? number
            : Ascii.EqualsIgnoreCase(text is [(byte)'+' or (byte)'-', ..] ? text[1..] : text, "nan"u8) ? Sample.NaN
            : null;
        sample = new Sample(timestamp ?? 0, value ?? 0);
        return value is null ? "ERR TSDB: invalid value"
            : timestamp is null ? "ERR TSDB: invalid timestamp"
            : timestamp < 0 ? "ERR TSDB: invalid timestamp, must be a nonnegative integer"
            : null;
    }

    /// <summary>Redis takes no hexadecimal number here, and a point only between digits.</summary>
    private static bool IsDecimal(ReadOnlySpan<byte> text) => !text.ContainsAny((byte)'x', (byte)'X') && text.IndexOf((byte)'.') is var point &&
        (point < 0 || (text[..point] is [.., >= (byte)'0' and <= (byte)'9'] && text[(point + 1)..] is [>= (byte)'0' and <= (byte)'9', ..]));
}
