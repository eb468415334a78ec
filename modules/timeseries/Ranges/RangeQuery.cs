using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Ranges;

/// <summary>The range and the options of TS.RANGE and its relatives.</summary>
internal sealed class RangeQuery(long from, long to, bool reverse)
{
    public long From => from;

    public long To => to;

    public bool Reverse => reverse;

    public bool Latest { get; private set; }

    public long Count { get; set; } = long.MaxValue;

    /// <summary>In ascending order.</summary>
    public long[]? Timestamps { get; private set; }

    public (double Min, double Max)? Values { get; private set; }

    /// <summary>The aggregators for each series; empty lists for raw samples.</summary>
    public Aggregator[][] Aggregators { get; private set; } = [[]];

    public Buckets Buckets { get; private set; }

    /// <summary>What is added to the start of a bucket to report it.</summary>
    public long TimestampOffset { get; private set; }

    public bool Empty { get; private set; }

    public static RangeQuery ParseBounds(CommandArgs args, int at, bool reverse) => new(
        args[at].SequenceEqual("-"u8) ? 0 : args.Timestamp(at) ?? throw Errors.Of("wrong fromTimestamp"),
        args[at + 1].SequenceEqual("+"u8) ? long.MaxValue : args.Timestamp(at + 1) ?? throw Errors.Of("wrong toTimestamp"),
        reverse);

    /// <param name="args">The command.</param>
    /// <param name="at">The index of the first timestamp.</param>
    /// <param name="reverse">Whether the newest samples come first.</param>
    /// <param name="series">The number of aggregator lists that AGGREGATION takes.</param>
    public static RangeQuery Parse(CommandArgs args, int at, bool reverse, int series = 1)
    {
        RangeQuery query = ParseBounds(args, at, reverse);
        query.Latest = args.Find("LATEST", at) >= 0;
        query.ParseCount(args, at, series);
        query.ParseAggregation(args, at, series);
        query.ParseAlignment(args, at);
        query.ParseFilters(args, at);
        return query;
    }

    /// <summary>Reads what follows AGGREGATION.</summary>
    public static (Aggregator[][] Aggregators, long Duration) ParseAggregators(CommandArgs args, int at, int series)
    {
        long? duration = args.Integer(at + series);
        if (series > 1 && (at + series > args.Count || HasInteger(args, at, series) || (at + series < args.Count && Arguments.AggregatorOf(args[at + series]) is not null)))
        {
            throw Errors.Of("the number of AGGREGATION arguments must be equal to numkeys");
        }

        var lists = new Aggregator[duration is null ? throw Errors.Of("Couldn't parse AGGREGATION") : series][];
        for (int i = 0; i < series; i++)
        {
            lists[i] = ParseList(args[at + i]);
        }

        return duration > 0 ? (lists, duration.Value) : throw Errors.Of("bucketDuration must be greater than zero");
    }

    public bool Accepts(Sample sample) => (Values is not var (min, max) || (sample.Value >= min && sample.Value <= max)) &&
        (Timestamps is null || Array.BinarySearch(Timestamps, sample.Timestamp) >= 0);

    private static bool HasInteger(CommandArgs args, int at, int count)
    {
        while (count > 0 && args.Integer(at + count - 1) is null)
        {
            count--;
        }

        return count > 0;
    }

    private static Aggregator[] ParseList(ReadOnlySpan<byte> names)
    {
        List<Aggregator> list = [];
        foreach (Range name in names.Split((byte)','))
        {
            list.Add(names[name].IsEmpty ? throw Errors.Of("Empty aggregation type in list")
                : list.Count == Limits.TimeSeriesAggregatorsMax ? throw Errors.Of("Too many aggregation types")
                : Arguments.AggregatorOf(names[name]) ?? throw Errors.Of("Unknown aggregation type"));
        }

        return [.. list];
    }

    /// <summary>COUNT is also the name of an aggregator and of a reducer.</summary>
    private void ParseCount(CommandArgs args, int from, int series)
    {
        (int aggregation, int at) = (args.Find("AGGREGATION", from), args.Find("COUNT", from));
        while (at >= 0 && ((aggregation >= 0 && at > aggregation && at <= aggregation + series) || args.Is(at - 1, "REDUCE")))
        {
            at = args.Find("COUNT", at + 1);
        }

        if (at >= 0)
        {
            long count = args.Integer(at + 1) ?? throw Errors.Of(at + 1 == args.Count ? "COUNT argument is missing" : "Couldn't parse COUNT");
            Count = count > 0 ? count : throw Errors.Of("Invalid COUNT value");
        }
    }

    private void ParseAggregation(CommandArgs args, int from, int series)
    {
        int at = args.Find("AGGREGATION", from);
        if (at < 0)
        {
            Aggregators = [.. Enumerable.Repeat<Aggregator[]>([], series)];
            return;
        }

        (Aggregators, long duration) = ParseAggregators(args, at + 1, series);
        Buckets = new Buckets(duration, Alignment: 0);
        (int end, int empty, int reported) = (at + series + 2, args.Find("EMPTY", from), args.Find("BUCKETTIMESTAMP", from));
        Empty = empty >= 0 && (empty == end || empty == end + 2 ? true : throw Errors.Of("EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag"));
        TimestampOffset = reported < 0 ? 0
            : reported != end && reported != end + 1 ? throw Errors.Of("BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag")
            : reported + 1 == args.Count ? throw args.WrongArity()
            : args.Is(reported + 1, "start") || args.Is(reported + 1, "-") ? 0
            : args.Is(reported + 1, "mid") || args.Is(reported + 1, "~") ? duration / 2
            : args.Is(reported + 1, "end") || args.Is(reported + 1, "+") ? duration
            : throw Errors.Of("unknown BUCKETTIMESTAMP parameter");
    }

    private void ParseAlignment(CommandArgs args, int bounds)
    {
        int at = args.Find("ALIGN", bounds) + 1;
        if (at == 0)
        {
            return;
        }

        (bool isStart, bool isEnd) = (args.Is(at, "start") || args.Is(at, "-"), args.Is(at, "end") || args.Is(at, "+"));
        long alignment = at == args.Count ? throw args.WrongArity() : isStart ? From : isEnd ? To : args.Timestamp(at) ?? throw Errors.Of("unknown ALIGN parameter");
        Buckets = Buckets.Duration == 0 ? throw Errors.Of("ALIGN parameter can only be used with AGGREGATION")
            : isStart && args.Is(bounds, "-") ? throw Errors.Of("start alignment can only be used with explicit start timestamp")
            : isEnd && args.Is(bounds + 1, "+") ? throw Errors.Of("end alignment can only be used with explicit end timestamp")
            : Buckets with { Alignment = alignment };
    }

    private void ParseFilters(CommandArgs args, int from)
    {
        if (args.Find("FILTER_BY_VALUE", from) is >= 0 and int values)
        {
            Values = values + 2 >= args.Count ? throw Errors.Of("FILTER_BY_VALUE one or more arguments are missing")
                : (args.Number(values + 1) ?? throw Errors.Of("Couldn't parse MIN"), args.Number(values + 2) ?? throw Errors.Of("Couldn't parse MAX"));
        }

        if (args.Find("FILTER_BY_TS", from) is >= 0 and int at)
        {
            SortedSet<long> timestamps = [];
            while (args.Timestamp(++at) is { } timestamp)
            {
                if (timestamps.Add(timestamp) && timestamps.Count > Limits.TimeSeriesListMax)
                {
                    throw Errors.Of($"FILTER_BY_TS takes at most {Limits.TimeSeriesListMax} timestamps");
                }
            }

            Timestamps = timestamps.Count > 0 ? [.. timestamps] : throw Errors.Of("FILTER_BY_TS one or more arguments are missing");
        }
    }
}
