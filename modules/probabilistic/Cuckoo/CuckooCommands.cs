using System.Numerics;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.Cuckoo;

/// <summary>The handlers of CF.*.</summary>
internal static class CuckooCommands
{
    private const string NotFound = "ERR not found";
    private const string AlreadyExists = "ERR item exists";
    private const string InvalidPosition = "Invalid position";

    // What Redis counts for its structures.
    private const int FilterOverhead = 40;
    private const int SubFilterOverhead = 16;

    public static Reply Reserve(in CommandCall call)
    {
        if (call.Args.Count % 2 == 0)
        {
            return Reply.WrongArity(call.Command);
        }

        long capacity = Integer(call.Args[2], "Bad capacity");
        int iterations = Option(call, "MAXITERATIONS", 1, ushort.MaxValue) ?? CuckooFormats.Defaults.Iterations;
        int bucketSize = Option(call, "BUCKETSIZE", 1, byte.MaxValue) ?? CuckooFormats.Defaults.BucketSize;
        int expansion = Option(call, "EXPANSION", 0, CuckooSettings.ExpansionMax) ?? CuckooFormats.Defaults.Expansion;
        InRange(capacity, 2 * bucketSize, Limits.FilterCapacityMax, $"Capacity must be in the range [2 * BUCKETSIZE, {Limits.FilterCapacityMax}]");
        Key key = Open(call, CuckooFormats.Type);
        var filter = CuckooFilter.Open(key);
        if (filter.Exists)
        {
            return Reply.Error(AlreadyExists);
        }

        filter.Create(key, new CuckooSettings(PowerFor(capacity / bucketSize), bucketSize, iterations, (int)BitOperations.RoundUpToPowerOf2((uint)expansion)));
        filter.Save(key);
        return Reply.Ok;
    }

    public static Reply Add(in CommandCall call) => AddOne(call, isUnique: false);

    public static Reply AddIfAbsent(in CommandCall call) => AddOne(call, isUnique: true);

    public static Reply Insert(in CommandCall call) => AddMany(call, isUnique: false);

    public static Reply InsertIfAbsent(in CommandCall call) => AddMany(call, isUnique: true);

    public static Reply ExistsMany(in CommandCall call)
    {
        call.Writer.Array(call.Args.Count - 2);
        return Exists(call);
    }

    public static Reply Exists(in CommandCall call)
    {
        CuckooFilter? filter = Find(call, out Key key);
        for (int i = 2; i < call.Args.Count; i++)
        {
            call.Writer.Boolean(filter?.Count(key, call.Args[i]) > 0);
        }

        return Reply.Written;
    }

    public static Reply Count(in CommandCall call) => Reply.Integer(Find(call, out Key key)?.Count(key, call.Args[2]) ?? 0);

    public static Reply Delete(in CommandCall call)
    {
        if (Find(call, out Key key) is not { } filter)
        {
            return Reply.Error("Not found"u8);
        }

        call.Writer.Boolean(filter.Delete(key, call.Args[2]));
        filter.Save(key);
        return Reply.Written;
    }

    /// <summary>Redis masters propagate it. Inserts reuse the free slots of all tables, and a table never shrinks.</summary>
    public static Reply Compact(in CommandCall call) => Find(call, out _) is null ? Reply.Error("Cuckoo filter was not found"u8) : Reply.Ok;

    public static Reply Info(in CommandCall call)
    {
        CuckooFilter filter = Existing(Open(call, CuckooFormats.Type));
        (CuckooSettings settings, int tables) = (filter.Model.Settings, filter.Layout.Length);
        return Replies.Info(
            call.Writer,
            ("Size", FilterOverhead + (SubFilterOverhead * tables) + filter.Image.Bytes),
            ("Number of buckets", 1L << settings.Power),
            ("Number of filters", tables),
            ("Number of items inserted", filter.Items),
            ("Number of items deleted", filter.Deletes),
            ("Bucket size", settings.BucketSize),
            ("Expansion rate", settings.Expansion),
            ("Max iterations", settings.Iterations));
    }

    public static Reply ScanDump(in CommandCall call)
    {
        long iterator = Integer(call.Args[2], 0, long.MaxValue, InvalidPosition);
        Key key = Open(call, CuckooFormats.Type);
        CuckooFilter filter = Existing(key);
        if (iterator == 0 && !filter.IsEmpty)
        {
            return CuckooFormats.Type.Rdb!.DescribeObstacle(key, isStreamed: true) is { } obstacle ? Reply.Error($"ERR cannot dump {obstacle}")
                : CuckooFormats.WriteHeader(filter) is { } header ? Replies.Chunk(call.Writer, 1, header)
                : Reply.Error("ERR nodes have grown the filter differently, which SCANDUMP cannot express; use DUMP"u8);
        }

        byte[]? chunk = filter.IsEmpty ? null : filter.Image.ReadChunk(key, iterator);
        return Replies.Chunk(call.Writer, chunk is null ? 0 : iterator + chunk.Length, chunk);
    }

    public static Reply LoadChunk(in CommandCall call)
    {
        long iterator = Integer(call.Args[2], InvalidPosition);
        ReadOnlySpan<byte> chunk = call.Args[3];
        if (iterator == 0)
        {
            return Reply.Error(InvalidPosition);
        }

        Key key = Open(call, CuckooFormats.Type);
        if (iterator == 1)
        {
            return CuckooFilter.Open(key).Exists ? Reply.Error(AlreadyExists) : LoadHeader(key, chunk);
        }

        CuckooFilter filter = Existing(key);
        if (chunk.IsEmpty || iterator < 0 || filter.Image.Locate(iterator - 1 - chunk.Length) is not ( >= 0 and int index, long offset) ||
            chunk.Length > filter.Layout[index].Slots - offset)
        {
            return Reply.Error("Couldn't load chunk!"u8);
        }

        filter.Load(key, index, offset, chunk);
        return Reply.Ok;
    }

    private static Reply LoadHeader(Key key, ReadOnlySpan<byte> header)
    {
        if (header.Length != CuckooFormats.HeaderBytes)
        {
            return Reply.Error("Invalid header"u8);
        }

        try
        {
            CuckooFormats.LoadHeader(key, header);
            return Reply.Ok;
        }
        catch (RecordFormatException)
        {
            return Reply.Error("Couldn't create filter!"u8);
        }
    }

    private static int PowerFor(long buckets) => BitOperations.Log2(BitOperations.RoundUpToPowerOf2((ulong)buckets));

    private static int? Option(in CommandCall call, string name, int min, int max) => IndexOf(call.Args, name, 3) is >= 0 and int at
        ? (int)InRange(Integer(At(call, at + 1), $"Couldn't parse {name}"), min, max, $"{name}: value must be in the range [{min}, {max}]")
        : null;

    /// <returns>Null for a key of another type too, as in Redis.</returns>
    private static CuckooFilter? Find(in CommandCall call, out Key key) =>
        call.TryOpen(call.Args[1], CuckooFormats.Type, out key) && CuckooFilter.Open(key) is { Exists: true } filter ? filter : null;

    private static CuckooFilter Existing(Key key) => CuckooFilter.Open(key) is { Exists: true } filter ? filter : throw new SketchException(NotFound);

    private static CuckooFilter OpenOrCreate(Key key, CuckooSettings? creation)
    {
        var filter = CuckooFilter.Open(key);
        if (!filter.Exists)
        {
            filter.Create(key, creation ?? throw new SketchException(NotFound));
        }

        return filter;
    }

    private static CuckooOutcome AddItem(Key key, CuckooFilter filter, ReadOnlySpan<byte> item, bool isUnique) =>
        isUnique && filter.Count(key, item) > 0 ? CuckooOutcome.Known : filter.Insert(key, item);

    private static Reply AddOne(in CommandCall call, bool isUnique)
    {
        Key key = Open(call, CuckooFormats.Type);
        CuckooFilter filter = OpenOrCreate(key, CuckooFormats.Defaults);
        CuckooOutcome outcome = AddItem(key, filter, call.Args[2], isUnique);
        if (outcome is CuckooOutcome.Full or CuckooOutcome.TooLarge)
        {
            return Reply.Error(outcome == CuckooOutcome.Full ? "Filter is full"u8 : "Maximum expansions reached"u8);
        }

        call.Writer.Boolean(outcome == CuckooOutcome.Added);
        filter.Save(key);
        return Reply.Written;
    }

    private static Reply AddMany(in CommandCall call, bool isUnique)
    {
        (CuckooSettings settings, bool creates) = (CuckooFormats.Defaults, true);
        int at = 2;
        for (; !StartsWith(At(call, at), "I"); at++)
        {
            if (StartsWith(call.Args[at], "C"))
            {
                long capacity = InRange(
                    Integer(At(call, ++at), "Bad capacity"), 2 * settings.BucketSize, Limits.FilterCapacityMax, $"Capacity must be in the range [cf-bucket-size * 2, {Limits.FilterCapacityMax}]");
                settings = settings with { Power = PowerFor(capacity / settings.BucketSize) };
            }
            else
            {
                creates = StartsWith(call.Args[at], "N") ? false : throw new SketchException("Unknown argument received");
            }
        }

        if (++at == call.Args.Count)
        {
            return Reply.WrongArity(call.Command);
        }

        Key key = Open(call, CuckooFormats.Type);
        CuckooFilter filter = OpenOrCreate(key, creates ? settings : null);
        call.Writer.Array(call.Args.Count - at);
        for (; at < call.Args.Count; at++)
        {
            CuckooOutcome outcome = AddItem(key, filter, call.Args[at], isUnique);
            if (call.Writer.IsResp3 && !isUnique)
            {
                call.Writer.Boolean(outcome == CuckooOutcome.Added);
            }
            else
            {
                call.Writer.Integer(outcome == CuckooOutcome.Added ? 1 : outcome == CuckooOutcome.Known ? 0 : -1);
            }
        }

        filter.Save(key);
        return Reply.Written;
    }
}
