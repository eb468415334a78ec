using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries;
using Marekvs.Modules.TimeSeries.Commands;
using Marekvs.Modules.TimeSeries.Exchange;
using Marekvs.Modules.TimeSeries.Indexing;
using Marekvs.Modules.TimeSeries.Queries;
using Marekvs.Modules.TimeSeries.Records;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;
using static Marekvs.Abstractions.Commands.KeyUse;

[assembly: MarekvsPlugin(typeof(TimeSeriesModule), typeof(SeriesIndexer), typeof(LabelQueryHandler), typeof(SealingJob))]

namespace Marekvs.Modules.TimeSeries;

/// <summary>The time series commands.</summary>
public sealed class TimeSeriesModule(SeriesIndexer indexer, IScatterGather cluster) : IModule
{
    private const string Since = "1.0.0";
    private const string Newest = "8.10.0";
    private const string ByBuckets = "O(1), and O(B) for each rule whose bucket of B samples it closes or changes.";
    private const string ByRange = "O(log(N) + M) where N is the number of samples and M the number in the range.";
    private const string ByMatches = "O(N) where N is the number of series with the rarest label of the filter.";
    private const string ByMatchedRanges = "O(N + M) where N is the number of series with the rarest label of the filter and M the samples in range.";

    private static readonly KeySpec Reads = KeySpec.One.Used(RO | Access);
    private static readonly KeySpec Updates = KeySpec.One.Used(RW | Update);
    private static readonly KeySpec Counts = KeySpec.One.Used(RW | Access | Update);
    private static readonly KeySpec Connects = KeySpec.Range(1, 2).Used(RW | Access | Update);
    private static readonly KeySpec Joins = KeySpec.Counted(1).Used(RO | Access);

    private static readonly KeyType Type = new(
        SeriesRecords.TypeName, order: 80, isSingle: false, static _ => "raw",
        SeriesRecords.Metadata, SeriesRecords.Chunks, SeriesRecords.Writes, SeriesRecords.Markers,
        SeriesRecords.Counter)
    {
        Rdb = RdbForm.OfModule(new RdbModuleType(SeriesRecords.TypeName, version: 8, newestVersion: 9), SeriesRdbWriter.Write, SeriesRdbReader.Read),
        Propagate = SeriesPropagation.Write,
        OnRename = Links.Rename,
    };

    /// <inheritdoc/>
    public string Name => "timeseries";

    /// <inheritdoc/>
    public int? ListedVersion => 81000;

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        registry.AddKeyType(Type);
        var labels = new LabelCommands(indexer, cluster);
        CommandSpec[] commands =
        [
            Row("TS.ADD", -4, Write | DenyOom, Updates, SampleCommands.Add, Since, ByBuckets,
                "Adds a sample to a time series, which it creates if necessary.").Plain(),
            Row("TS.ALTER", -2, Write | DenyOom, Updates, SeriesCommands.Alter, Since, "O(N) where N is the number of labels.",
                "Changes the options or the labels of a time series."),
            Row("TS.CREATE", -2, Write | DenyOom, KeySpec.One.Used(RW | Insert), SeriesCommands.Create, Since, "O(1)",
                "Creates an empty time series."),
            Row("TS.CREATERULE", -6, Write | Fast, Connects, SeriesCommands.CreateRule, Since, "O(1)",
                "Makes one time series the downsampled copy of another."),
            Row("TS.DECRBY", -3, Write | DenyOom, Counts, SampleCommands.Decrement, Since, ByBuckets,
                "Adds a sample that is smaller than the last one by an amount."),
            Row("TS.DEL", 4, Write, KeySpec.One.Used(RW | Delete), SampleCommands.Delete, "1.6.0", ByRange,
                "Deletes the samples between two timestamps."),
            Row("TS.DELETERULE", 3, Write, KeySpec.Range(1, 2).Used(RW | Update), SeriesCommands.DeleteRule, Since, "O(1)",
                "Stops downsampling one time series into another."),
            Row("TS.GET", -2, ReadOnly | Fast, Reads, RangeCommands.Get, Since, "O(1)",
                "Returns the last sample of a time series."),
            Row("TS.INCRBY", -3, Write | DenyOom, Counts, SampleCommands.Increment, Since, ByBuckets,
                "Adds a sample that is greater than the last one by an amount."),
            Row("TS.INFO", -2, ReadOnly, Reads, InfoCommand.Run, Since, "O(N) where N is the number of chunks.",
                "Describes a time series."),
            Row("TS.MADD", -4, Write | DenyOom, KeySpec.Range(1, -1, 3).Used(RW | Update), SampleCommands.AddMany, Since, "As TS.ADD for each sample.",
                "Adds samples to existing time series.").Plain(),
            Row("TS.MGET", -3, ReadOnly, labels.HandlerOf(LabelCommand.Get), Since, ByMatches,
                "Returns the last sample of each time series with certain labels."),
            Row("TS.MRANGE", -4, ReadOnly, labels.HandlerOf(LabelCommand.Range), Since, ByMatchedRanges,
                "Returns or aggregates a range of each time series with certain labels."),
            Row("TS.MREVRANGE", -4, ReadOnly, labels.HandlerOf(LabelCommand.ReverseRange), "1.4.0", ByMatchedRanges,
                "Returns or aggregates a range of each time series with certain labels, newest first."),
            Row("TS.NRANGE", -5, ReadOnly, Joins, RangeCommands.JoinedRange(reverse: false), Newest, "As TS.RANGE for each key.",
                "Returns a range of several time series, with one row for each timestamp."),
            Row("TS.NREVRANGE", -5, ReadOnly, Joins, RangeCommands.JoinedRange(reverse: true), Newest, "As TS.RANGE for each key.",
                "Returns a range of several time series, with one row for each timestamp, newest first."),
            Row("TS.QUERYINDEX", -2, ReadOnly, labels.HandlerOf(LabelCommand.QueryIndex), Since, ByMatches,
                "Lists the time series with certain labels."),
            Row("TS.QUERYLABELS", -2, ReadOnly, labels.HandlerOf(LabelCommand.QueryLabels), Newest, ByMatches,
                "Lists the names of labels, or the values of one."),
            Row("TS.RANGE", -4, ReadOnly, Reads, RangeCommands.Range(reverse: false), Since, ByRange,
                "Returns or aggregates the samples between two timestamps."),
            Row("TS.READ", -3, ReadOnly | Blocking, Reads, RangeCommands.Read, Newest, ByRange,
                "Returns the samples from a timestamp on, and can wait for them."),
            Row("TS.REVRANGE", -4, ReadOnly, Reads, RangeCommands.Range(reverse: true), "1.4.0", ByRange,
                "Returns or aggregates the samples between two timestamps, newest first."),
        ];
        registry.AddCommands(Name, [.. commands.Select(command => command.InCategories(Name).Guarded(WithErrorReplies))]);
    }

    private static CommandHandler WithErrorReplies(CommandHandler handler) => (in call) =>
    {
        try
        {
            return handler(call);
        }
        catch (QueryException e)
        {
            return Reply.Error(e.Message);
        }
    };
}
