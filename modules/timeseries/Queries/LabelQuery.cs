using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Queries;

/// <summary>The numbers are sent to other nodes.</summary>
internal enum LabelCommand : byte
{
    QueryIndex,
    QueryLabels,
    Get,
    Range,
    ReverseRange,
}

/// <summary>A command that finds its series by labels. Each node parses the client's arguments itself.</summary>
internal sealed class LabelQuery
{
    /// <summary>The words that end the list of SELECTED_LABELS.</summary>
    private static readonly string[] Keywords =
        ["WITHLABELS", "AGGREGATION", "LIMIT", "GROUPBY", "REDUCE", "FILTER", "FILTER_BY_VALUE", "FILTER_BY_TS", "COUNT", "EXCLUDEEMPTY"];

    /// <param name="command">Which command it is.</param>
    /// <param name="args">Its arguments.</param>
    /// <param name="allowedKeys">The client's key patterns; null for all keys.</param>
    public LabelQuery(LabelCommand command, CommandArgs args, IReadOnlyList<byte[]>? allowedKeys)
    {
        (Command, AllowedKeys) = (command, allowedKeys);
        switch (command)
        {
            case LabelCommand.QueryIndex:
                Filter = LabelFilter.Parse(args, 1, args.Count);
                break;
            case LabelCommand.QueryLabels:
                ParseQueryLabels(args);
                break;
            case LabelCommand.Get:
                int filter = args.Find("FILTER", 1) is >= 0 and int at ? at : throw args.WrongArity();
                Latest = args.Find("LATEST", 1) >= 0;
                ParseSelection(args);
                Filter = LabelFilter.Parse(args, filter + 1, args.Count);
                break;
            default:
                ParseRange(args);
                break;
        }
    }

    public LabelCommand Command { get; }

    public IReadOnlyList<byte[]>? AllowedKeys { get; }

    /// <summary>Null for all series.</summary>
    public LabelFilter? Filter { get; private set; }

    /// <summary>The label whose values TS.QUERYLABELS lists; null if it lists names.</summary>
    public byte[]? ValuesOf { get; private set; }

    public bool Latest { get; }

    public bool WithLabels { get; private set; }

    public List<byte[]> SelectedLabels { get; } = [];

    public RangeQuery? Range { get; private set; }

    public bool ExcludesEmpty { get; private set; }

    public (byte[] Label, Aggregator Reducer)? Grouping { get; private set; }

    /// <summary>The number of values in a row.</summary>
    public int Width => Math.Max(1, Range?.Aggregators[0].Length ?? 0);

    /// <summary>What TS.QUERYLABELS lists of a series with these labels.</summary>
    public IEnumerable<byte[]> WordsIn(byte[]? labels) => ValuesOf is null
        ? LabelSet.Read(labels).Select(static label => label.Name)
        : LabelSet.Read(labels).Where(label => label.Name.AsSpan().SequenceEqual(ValuesOf)).Select(static label => label.Value);

    private void ParseQueryLabels(CommandArgs args)
    {
        ValuesOf = args.Is(1, "LABELS") ? null
            : !args.Is(1, "VALUES") ? throw Errors.Of("unknown subtype, must be one of LABELS|VALUES")
            : args.Count > 2 ? args[2].ToArray() : throw args.WrongArity();
        int at = ValuesOf is null ? 2 : 3;
        Filter = at == args.Count ? null
            : !args.Is(at, "FILTER") ? throw Errors.Of("unknown argument, expected FILTER")
            : at + 1 == args.Count ? throw Errors.Of("FILTER given with no filter expressions")
            : LabelFilter.Parse(args, at + 1, args.Count);
    }

    private void ParseRange(CommandArgs args)
    {
        Range = RangeQuery.Parse(args, 1, reverse: Command == LabelCommand.ReverseRange);
        int filter = args.Find("FILTER", 1) is >= 0 and int at ? at : throw Errors.Of("missing FILTER argument");
        ParseSelection(args);
        int group = args.Find("GROUPBY", 1);
        int end = group < 0 ? args.Count : group > filter ? group : throw Errors.Of("GROUPBY should always come after filter");
        Filter = end > filter + 1 ? LabelFilter.Parse(args, filter + 1, end) : throw Errors.Of("missing labels for filter argument");
        ExcludesEmpty = args.Find("EXCLUDEEMPTY", 1) is >= 0 and int word && word != group + 1;
        if (group < 0)
        {
            return;
        }

        Aggregator? reducer = ExcludesEmpty ? throw Errors.Of("EXCLUDEEMPTY is not allowed with GROUPBY")
            : args.Count != group + 4 || !args.Is(group + 2, "REDUCE") ? throw args.WrongArity()
            : Arguments.AggregatorOf(args[group + 3]);
        Grouping = reducer is null or Aggregator.First or Aggregator.Last or Aggregator.TimeWeighted ? throw Errors.Of("Invalid reducer type")
            : Width > 1 ? throw Errors.Of("GROUPBY is not allowed when multiple aggregators are specified")
            : (args[group + 1].ToArray(), reducer.Value);
    }

    private void ParseSelection(CommandArgs args)
    {
        WithLabels = args.Find("WITHLABELS", 1) >= 0;
        if (args.Find("SELECTED_LABELS", 1) is not (>= 0 and int at))
        {
            return;
        }

        while (++at < args.Count && Arguments.IndexIn(Keywords, args[at]) < 0)
        {
            SelectedLabels.Add(SelectedLabels.Count < Limits.TimeSeriesListMax ? args[at].ToArray() : throw Errors.Of("reached max size for SELECT_LABELS"));
        }

        if (WithLabels || SelectedLabels.Count == 0)
        {
            throw Errors.Of(WithLabels ? "cannot accept WITHLABELS and SELECT_LABELS together" : "SELECT_LABELS should have at least 1 parameter");
        }
    }
}
