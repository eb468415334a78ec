using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Ranges;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;

namespace Marekvs.Modules.TimeSeries.Commands;

/// <summary>Opens the series that a command names, and reads the options that create or alter one.</summary>
internal static class SeriesArguments
{
    public static Series OpenExisting(in CommandCall call, int index = 1) => OpenOrNull(call, index) ?? throw Errors.Of("the key does not exist");

    public static Series? OpenOrNull(in CommandCall call, int index = 1) =>
        call.Open(call.Args[index]) is var key && SeriesRecords.IsSeries(key) ? new Series(key) : key.Exists ? throw Errors.WrongType : null;

    /// <summary>Creates a series with the options from an index on.</summary>
    public static Series Create(Key key, CommandArgs args, int from)
    {
        (byte[]? labels, SeriesOptions options) = (ParseLabels(args, from), ParseOptions(args, from, SeriesOptions.Default));
        Series series = key.Exists ? throw Errors.Of("key already exists") : new Series(key);
        series.EnsureHead();
        series.SetOptions(options);
        if (labels is [_, ..])
        {
            LabelSet.Put(key, labels);
        }

        return series;
    }

    /// <returns>Null without LABELS, which takes all remaining arguments.</returns>
    public static byte[]? ParseLabels(CommandArgs args, int from)
    {
        if (args.Find("LABELS", from) is not (>= 0 and int at))
        {
            return null;
        }

        var payload = new RecordWriter();
        for (int i = at + 1; i + 1 < args.Count; i += 2)
        {
            if (args[i].IsEmpty || args[i + 1].IsEmpty || args[i + 1].ContainsAny("(),"u8))
            {
                throw Errors.Of("Couldn't parse LABELS");
            }

            if ((args.Count - at - 1) / 2 > Limits.TimeSeriesLabelsMax || !LabelSet.TryAdd(payload, args[i], args[i + 1]))
            {
                throw Errors.Of($"a series has at most {Limits.TimeSeriesLabelsMax} labels, with {Limits.TimeSeriesLabelBytesMax} bytes in all");
            }
        }

        return payload.ToArray();
    }

    public static SeriesOptions ParseOptions(CommandArgs args, int from, SeriesOptions options)
    {
        if (args.Find("RETENTION", from) is >= 0 and int retention)
        {
            long period = args.Integer(retention + 1) ?? throw Errors.Of("Couldn't parse RETENTION");
            options = options with { Retention = period >= 0 ? period : throw Errors.WithoutCode("Couldn't parse RETENTION") };
        }

        if (args.Find("CHUNK_SIZE", from) is >= 0 and int size)
        {
            long bytes = args.Integer(size + 1) ?? throw Errors.Of("Couldn't parse CHUNK_SIZE");
            options = bytes is >= SeriesOptions.ChunkSizeMin and <= SeriesOptions.ChunkSizeMax && bytes % 8 == 0
                ? options with { ChunkSize = bytes }
                : throw Errors.Of($"CHUNK_SIZE value must be a multiple of 8 in the range [{SeriesOptions.ChunkSizeMin} .. {SeriesOptions.ChunkSizeMax}]");
        }

        options = options with { IsUncompressed = IsUncompressed(args, from), Policy = ParsePolicy(args, from, "DUPLICATE_POLICY") ?? options.Policy };
        if (args.Find("IGNORE", from) is not (>= 0 and int ignore))
        {
            return options;
        }

        return args.Integer(ignore + 1) is not { } interval || args.Number(ignore + 2) is not { } difference ? throw Errors.Of("Couldn't parse IGNORE")
            : interval < 0 || difference < 0 ? throw Errors.Of("IGNORE arguments cannot be negative")
            : options with { IgnoredInterval = interval, IgnoredDifference = difference };
    }

    public static DuplicatePolicy? ParsePolicy(CommandArgs args, int from, string keyword) => args.Find(keyword, from) is not (>= 0 and int at) ? null
        : at + 1 == args.Count ? throw Errors.Of("Couldn't parse DUPLICATE_POLICY")
        : Arguments.IndexIn(DuplicatePolicies.Names, args[at + 1]) is >= 0 and int index ? DuplicatePolicy.Block + (byte)index
        : throw Errors.Of("Unknown DUPLICATE_POLICY");

    private static bool IsUncompressed(CommandArgs args, int from) => args.Find("ENCODING", from) is not (>= 0 and int at) ? args.Find("UNCOMPRESSED", from) >= 0
        : at + 1 == args.Count ? throw args.WrongArity()
        : args.Is(at + 1, "UNCOMPRESSED") || args.Is(at + 1, "COMPRESSED") ? args.Is(at + 1, "UNCOMPRESSED")
        : throw Errors.Of("unknown ENCODING parameter");
}
