using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;
using Marekvs.Modules.TimeSeries.Writing;

namespace Marekvs.Modules.TimeSeries.Commands;

/// <summary>TS.CREATE, TS.ALTER, TS.CREATERULE and TS.DELETERULE.</summary>
internal static class SeriesCommands
{
    public static Reply Create(in CommandCall call)
    {
        SeriesArguments.Create(call.Open(call.Args[1]), call.Args, from: 2);
        call.Keyspace.Notify(KeyspaceEvents.Module, "ts.create", call.Args[1]);
        return Reply.Ok;
    }

    public static Reply Alter(in CommandCall call)
    {
        byte[]? labels = SeriesArguments.ParseLabels(call.Args, from: 2);
        Series series = SeriesArguments.OpenExisting(call);
        series.SetOptions(SeriesArguments.ParseOptions(call.Args, from: 2, series.Options) with { IsUncompressed = series.Options.IsUncompressed });
        if (labels is not null)
        {
            // Removing the labels must not remove the last record of the key.
            series.EnsureHead();
            LabelSet.Put(series.Key, labels);
        }

        if (call.Keyspace.IsAlone)
        {
            Retention.Trim(series);
        }

        call.Keyspace.Notify(KeyspaceEvents.Module, "ts.alter", call.Args[1]);
        return Reply.Ok;
    }

    public static Reply CreateRule(in CommandCall call)
    {
        CommandArgs args = call.Args;
        (Aggregator[][] aggregators, long duration) = args.Count <= 7 && args.Is(3, "AGGREGATION") ? RangeQuery.ParseAggregators(args, 4, series: 1) : throw args.WrongArity();
        var buckets = new Buckets(duration, args.Count == 6 ? 0 : args.Timestamp(6) ?? throw Errors.Of("Couldn't parse alignTimestamp"));
        Require(aggregators[0].Length == 1, "CREATERULE requires exactly one aggregation type");
        Require(!args[1].SequenceEqual(args[2]), "the source key and destination key should be different");

        Series source = SeriesArguments.OpenExisting(call);
        Require(Links.SourceOf(source) is null, "the source key already has a source rule");
        Series destination = SeriesArguments.OpenExisting(call, 2);
        Require(RemoveBrokenRules(destination) == 0, "the destination key already has a dst rule");
        Require(Links.SourceOf(destination) is null, "the destination key already has a src rule");
        Require(RemoveBrokenRules(source) < Limits.TimeSeriesRulesMax, $"a series has at most {Limits.TimeSeriesRulesMax} compaction rules");

        source.EnsureHead();
        destination.EnsureHead();
        source.PutRule(new Rule(destination.Name, aggregators[0][0], buckets, Buckets.Add(source.LastTimestamp, 1), call.Keyspace.Dot.Stamp));
        source.Key.Remove(SeriesRecords.Metadata, [SeriesRecords.Source]);
        destination.Key.Put(SeriesRecords.Metadata, [SeriesRecords.Source], source.Name);
        call.Keyspace.Notify(KeyspaceEvents.Module, "ts.createrule:src", args[1]);
        call.Keyspace.Notify(KeyspaceEvents.Module, "ts.createrule:dest", args[2]);
        return Reply.Ok;
    }

    public static Reply DeleteRule(in CommandCall call)
    {
        Series source = SeriesArguments.OpenExisting(call);
        if (source.RuleFor(call.Args[2].ToArray()) is not { } rule || Links.DestinationOf(source, rule) is not { } destination)
        {
            throw Errors.Of("compaction rule does not exist");
        }

        source.RemoveRule(rule);
        destination.Key.Remove(SeriesRecords.Metadata, [SeriesRecords.Source]);
        call.Keyspace.Notify(KeyspaceEvents.Module, "ts.deleterule:src", call.Args[1]);
        call.Keyspace.Notify(KeyspaceEvents.Module, "ts.deleterule:dest", call.Args[2]);
        return Reply.Ok;
    }

    private static void Require(bool condition, string error)
    {
        if (!condition)
        {
            throw Errors.Of(error);
        }
    }

    /// <returns>The number of rules that hold.</returns>
    private static int RemoveBrokenRules(Series series)
    {
        Array.ForEach(Array.FindAll(series.Rules, rule => Links.DestinationOf(series, rule) is null), series.RemoveRule);
        return series.Rules.Length;
    }
}
