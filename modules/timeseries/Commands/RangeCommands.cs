using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Commands;

/// <summary>The commands that read the samples of named series.</summary>
internal static class RangeCommands
{
    public static Reply Get(in CommandCall call)
    {
        Series series = call.Args.Count <= 3 ? SeriesArguments.OpenExisting(call) : throw call.Args.WrongArity();
        bool latest = call.Args.Is(2, "LATEST");
        call.Writer.SampleOrEmpty(latest || call.Args.Count == 2 ? RuleBucket.LastOf(series, latest) : throw Errors.Of("wrong 3rd argument"));
        return Reply.Written;
    }

    public static CommandHandler Range(bool reverse) => (in call) =>
    {
        Series series = SeriesArguments.OpenExisting(call);
        var query = RangeQuery.Parse(call.Args, 2, reverse);
        call.Writer.Rows(new RangeReader(series, query, query.Aggregators[0]));
        return Reply.Written;
    };

    /// <summary>TS.NRANGE and TS.NREVRANGE.</summary>
    public static CommandHandler JoinedRange(bool reverse) => (in call) =>
    {
        int count = call.Args.Integer(1) is not (> 0 and long keys) ? throw Errors.Of("numkeys must be a positive integer")
            : keys > call.Args.Count - 4 ? throw call.Args.WrongArity()
            : keys > Limits.TimeSeriesListMax ? throw Errors.Of($"numkeys must be at most {Limits.TimeSeriesListMax}")
            : (int)keys;
        var query = RangeQuery.Parse(call.Args, 2 + count, reverse, count);
        var readers = new RangeReader[count];
        var uses = new Dictionary<byte[], int>(BytesComparer.Instance);
        for (int i = 0; i < count; i++)
        {
            // Each use reads the samples again.
            byte[] name = call.Args[2 + i].ToArray();
            if ((uses[name] = uses.GetValueOrDefault(name) + 1) > Limits.TimeSeriesAggregatorsMax)
            {
                throw Errors.Of($"a key may be named at most {Limits.TimeSeriesAggregatorsMax} times");
            }

            readers[i] = new RangeReader(SeriesArguments.OpenExisting(call, 2 + i), query, query.Aggregators[i]);
        }

        WriteJoined(call.Writer, query, readers);
        return Reply.Written;
    };

    public static Reply Read(in CommandCall call)
    {
        CommandArgs args = call.Args;
        (int block, int limit) = (args.Find("BLOCK", 3), args.Find("MAX_COUNT", 3));
        if (args.Count != 3 + (block < 0 ? 0 : 3) + (limit < 0 ? 0 : 2))
        {
            return Reply.WrongArity(call.Command);
        }

        long timeout = block < 0 ? 0 : (args.Integer(block + 2) is null ? null : args.Timestamp(block + 1)) ?? throw Errors.WithoutCode("BLOCK milliseconds must be a non-negative integer");
        long least = block < 0 ? 0 : args.Integer(block + 2) is > 0 and long min ? min : throw Errors.WithoutCode("BLOCK min_count must be a positive integer");
        long most = limit < 0 ? long.MaxValue : args.Integer(limit + 1) is > 0 and long max ? max : throw Errors.WithoutCode("MAX_COUNT must be a positive integer");
        Series? series = least <= most ? SeriesArguments.OpenOrNull(call) : throw Errors.WithoutCode("BLOCK min_count must be <= MAX_COUNT");

        // The last timestamp that is not wanted, which stays fixed while the command waits.
        long after = call.Keyspace.WaitState as long? ?? PositionOf(args, series?.LastTimestamp ?? Series.None);
        long from = series is null || after == long.MaxValue ? Series.None : Math.Max(after + 1, series.Floor);
        if (block >= 0 && (from == Series.None || !HasAtLeast(series!, from, least)))
        {
            if (call.IsNested)
            {
                throw Errors.WithoutCode("blocking TS.READ (with BLOCK) is not allowed inside MULTI, EVAL, or a deny-blocking context");
            }

            if (call.Retry == CallRetry.None || (call.Retry == CallRetry.KeyChanged && series is not null))
            {
                call.Keyspace.WaitState = after;
                return Reply.WaitForKeys(Math.Min(timeout, long.MaxValue - 1 - call.Now));
            }
        }

        if (from == Series.None)
        {
            return Reply.EmptyArray;
        }

        call.Writer.Rows(new RangeReader(series!, new RangeQuery(from, long.MaxValue, reverse: false) { Count = most }, []));
        return Reply.Written;
    }

    private static long PositionOf(CommandArgs args, long last) => args[2] switch
    {
        [(byte)'-'] => Series.None,
        [(byte)'+'] => Math.Max(0, last) - 1,
        [(byte)'$'] => last,
        _ => (args.Timestamp(2) ?? throw Errors.WithoutCode("invalid timestamp")) - 1,
    };

    private static bool HasAtLeast(Series series, long from, long count)
    {
        var cursor = new SampleCursor(series, from, long.MaxValue);
        while (count > 0 && cursor.Next() is not null)
        {
            count--;
        }

        return count == 0;
    }

    /// <summary>Writes a row for each timestamp of any series, with NaN for the others.</summary>
    private static void WriteJoined(RespWriter writer, RangeQuery query, RangeReader[] readers)
    {
        long?[] next = Array.ConvertAll(readers, static reader => reader.MoveNext() ? reader.Timestamp : (long?)null);
        (int mark, int width, long rows) = (writer.Length, readers.Sum(static reader => reader.Values.Length), 0);
        for (; rows < query.Count && (query.Reverse ? next.Max() : next.Min()) is { } timestamp; rows++)
        {
            if ((rows + 1) * width > Limits.TimeSeriesJoinedValuesMax)
            {
                throw Errors.Of($"the result has more than {Limits.TimeSeriesJoinedValuesMax} values; narrow the range, or use COUNT");
            }

            writer.Array(2);
            writer.Integer(timestamp);
            writer.Array(width);
            for (int i = 0; i < readers.Length; i++)
            {
                foreach (double value in readers[i].Values)
                {
                    writer.Value(next[i] == timestamp ? value : double.NaN);
                }

                next[i] = next[i] != timestamp ? next[i] : readers[i].MoveNext() ? readers[i].Timestamp : null;
            }
        }

        writer.ArraySince(mark, rows);
    }
}
