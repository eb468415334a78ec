using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.Bloom;

/// <summary>The handlers of BF.*.</summary>
internal static class BloomCommands
{
    private const string NotFound = "ERR not found";
    private const string BadData = "ERR received bad data";

    // What Redis counts for its structures.
    private const int FilterOverhead = 32;
    private const int SubFilterOverhead = 64;

    private static readonly Settings Defaults = new(Error: 0.01, Capacity: 100, Expansion: 2, Scales: true);

    public static Reply Reserve(in CommandCall call)
    {
        CommandArgs args = call.Args;
        if (args.Count > 7)
        {
            return Reply.WrongArity(call.Command);
        }

        double error = Real(args[2], "ERR bad error rate");
        if (error is <= 0 or >= 1)
        {
            return Reply.Error("ERR error rate must be in the range (0.000000, 1.000000)"u8);
        }

        long capacity = InRange(Integer(args[3], "ERR bad capacity"), 1, Limits.FilterCapacityMax, $"ERR capacity must be in the range [1, {Limits.FilterCapacityMax}]");
        var settings = new Settings(error, capacity, Defaults.Expansion, Scales: IndexOf(args, "NONSCALING", 4) < 0);
        if (IndexOf(args, "EXPANSION", 4) is >= 0 and int at)
        {
            long expansion = at + 1 < args.Count ? Integer(args[at + 1], "ERR bad expansion") : throw new SketchException("ERR no expansion");
            settings = expansion != 0 && !settings.Scales
                ? throw new SketchException("Nonscaling filters cannot expand")
                : settings with { Expansion = InRange(expansion, 0, SubFilter.ExpansionMax, $"ERR expansion must be in the range [0, {SubFilter.ExpansionMax}]") };
        }

        Key key = Open(call, BloomFormats.Type);
        var filter = BloomFilter.Open(key);
        if (filter.Exists)
        {
            return Reply.Error("ERR item exists"u8);
        }

        filter.Append(key, settings.FirstSubFilter());
        filter.Save(key);
        return Reply.Ok;
    }

    public static Reply Add(in CommandCall call) => AddItems(call, first: 2, Defaults, isList: false);

    public static Reply AddMany(in CommandCall call) => AddItems(call, first: 2, Defaults, isList: true);

    public static Reply Insert(in CommandCall call)
    {
        (Settings settings, bool creates) = (Defaults, true);
        int at = 2;
        for (; !StartsWith(At(call, at), "I"); at++)
        {
            ReadOnlySpan<byte> option = call.Args[at];
            creates &= !StartsWith(option, "NOC");
            settings = StartsWith(option, "ER") ? settings with { Error = Fraction(At(call, ++at), "Bad error rate") }
                : StartsWith(option, "E") ? settings with { Expansion = Integer(At(call, ++at), 0, SubFilter.ExpansionMax, "Bad expansion") }
                : StartsWith(option, "C") ? settings with { Capacity = Integer(At(call, ++at), 1, Limits.FilterCapacityMax, "Bad capacity") }
                : StartsWith(option, "N") ? settings with { Scales = settings.Scales && StartsWith(option, "NOC") }
                : throw new SketchException("Unknown argument received");
        }

        return at + 1 == call.Args.Count ? Reply.WrongArity(call.Command) : AddItems(call, at + 1, creates ? settings : null, isList: true);
    }

    public static Reply ExistsMany(in CommandCall call)
    {
        call.Writer.Array(call.Args.Count - 2);
        return Exists(call);
    }

    /// <remarks>As in Redis, a key of another type has no items.</remarks>
    public static Reply Exists(in CommandCall call)
    {
        BloomFilter? filter = call.TryOpen(call.Args[1], BloomFormats.Type, out Key key) ? BloomFilter.Open(key) : null;
        for (int i = 2; i < call.Args.Count; i++)
        {
            call.Writer.Boolean(filter?.Contains(key, call.Args[i]) == true);
        }

        return Reply.Written;
    }

    public static Reply Cardinality(in CommandCall call) => Reply.Integer(BloomFilter.Open(Open(call, BloomFormats.Type)).Items);

    public static Reply Info(in CommandCall call)
    {
        if (call.Args.Count > 3)
        {
            return Reply.WrongArity(call.Command);
        }

        BloomFilter filter = Existing(Open(call, BloomFormats.Type));
        (string Name, long? Value)[] fields =
        [
            ("Capacity", filter.SubFilters.Sum(static sub => sub.Capacity)),
            ("Size", FilterOverhead + (SubFilterOverhead * filter.SubFilters.Count) + filter.Image.Bytes),
            ("Number of filters", filter.SubFilters.Count),
            ("Number of items inserted", filter.Items),
            ("Expansion rate", filter.Model.Scales ? filter.Model.Expansion : null),
        ];
        if (call.Args.Count == 2)
        {
            return Replies.Info(call.Writer, fields);
        }

        ReadOnlySpan<byte> wanted = call.Args[2];
        (string Name, long? Value) field = fields[Is(wanted, "CAPACITY") ? 0 : Is(wanted, "SIZE") ? 1 : Is(wanted, "FILTERS") ? 2 : Is(wanted, "ITEMS") ? 3
            : Is(wanted, "EXPANSION") ? 4 : throw new SketchException("Invalid information value")];
        if (call.Writer.IsResp3)
        {
            return Replies.Info(call.Writer, field);
        }

        call.Writer.Array(1);
        call.Writer.Write(field.Value is long value ? Reply.Integer(value) : Reply.Nil);
        return Reply.Written;
    }

    public static Reply ScanDump(in CommandCall call)
    {
        Key key = Open(call, BloomFormats.Type);
        BloomFilter filter = Existing(key);
        long iterator = Integer(call.Args[2], "Second argument must be numeric");
        return iterator != 0 ? filter.Image.ReadChunk(key, iterator) is { } chunk ? Replies.Chunk(call.Writer, iterator + chunk.Length, chunk) : Replies.Chunk(call.Writer, 0, [])
            : BloomFormats.Type.Rdb!.DescribeObstacle(key, isStreamed: true) is { } obstacle ? Reply.Error($"ERR cannot dump {obstacle}")
            : Replies.Chunk(call.Writer, 1, BloomFormats.WriteHeader(filter));
    }

    public static Reply LoadChunk(in CommandCall call)
    {
        long iterator = Integer(call.Args[2], "ERR Second argument must be numeric");
        ReadOnlySpan<byte> chunk = call.Args[3];
        Key key = Open(call, BloomFormats.Type);
        var filter = BloomFilter.Open(key, call.Keyspace.Origin.Node);
        if (!filter.Exists)
        {
            return iterator == 1 ? LoadHeader(key, chunk) : Reply.Error(NotFound);
        }

        if (iterator <= 0 || iterator < chunk.Length)
        {
            return Reply.Error(BadData);
        }

        if (filter.Image.Locate(iterator - 1 - chunk.Length) is not ( >= 0 and int index, long offset))
        {
            return Reply.Error("ERR invalid offset - no link found"u8);
        }

        if (chunk.Length > filter.SubFilters[index].Bytes - offset)
        {
            return Reply.Error("ERR invalid chunk - Too big for current filter"u8);
        }

        SetBits(key, filter.SubFilters[index], offset, chunk);
        return Reply.Ok;
    }

    /// <summary>Pages are joined with what is there, so a chunk never clears a bit.</summary>
    private static void SetBits(Key key, SubFilter target, long offset, ReadOnlySpan<byte> chunk)
    {
        byte[] page = new byte[target.PageBytes];
        while (!chunk.IsEmpty)
        {
            (long index, long at) = Math.DivRem(offset, page.Length);
            ReadOnlySpan<byte> bits = chunk[..(int)Math.Min(chunk.Length, page.Length - at)];
            if (bits.ContainsAnyExcept((byte)0))
            {
                Array.Clear(page);
                bits.CopyTo(page.AsSpan((int)at));
                key.Put(BloomFilter.Pages, SketchRecords.PageName(target.Id, index), SketchRecords.Trim(page));
            }

            chunk = chunk[bits.Length..];
            offset += bits.Length;
        }

        target.Save(key);
    }

    private static Reply LoadHeader(Key key, ReadOnlySpan<byte> header)
    {
        try
        {
            BloomFormats.LoadHeader(key, header);
            return Reply.Ok;
        }
        catch (RecordFormatException)
        {
            return Reply.Error(BadData);
        }
    }

    private static BloomFilter Existing(Key key) => BloomFilter.Open(key) is { Exists: true } filter ? filter : throw new SketchException(NotFound);

    private static Reply AddItems(in CommandCall call, int first, Settings? creation, bool isList)
    {
        Key key = Open(call, BloomFormats.Type);
        var filter = BloomFilter.Open(key, call.Keyspace.Origin.Node);
        if (!filter.Exists)
        {
            filter.Append(key, creation?.FirstSubFilter() ?? throw new SketchException(NotFound));
        }

        int mark = call.Writer.Length;
        int at = first;
        for (BloomOutcome outcome = default; at < call.Args.Count && outcome != BloomOutcome.Full; at++)
        {
            outcome = filter.Add(key, call.Args[at], left: call.Args.Count - at);
            ReadOnlySpan<byte> error = outcome == BloomOutcome.Full ? "ERR non scaling filter is full"u8 : "ERR problem inserting into filter"u8;

            // A Redis master also propagates the adds that it has refused.
            if (outcome is BloomOutcome.Added or BloomOutcome.Known || (outcome == BloomOutcome.Full && call.Keyspace.IsOfMaster))
            {
                call.Writer.Boolean(outcome == BloomOutcome.Added);
            }
            else if (isList)
            {
                call.Writer.Error(error);
            }
            else
            {
                return Reply.Error(error);
            }
        }

        if (isList)
        {
            call.Writer.ArraySince(mark, at - first);
        }

        filter.Save(key);
        return Reply.Written;
    }

    private sealed record Settings(double Error, long Capacity, long Expansion, bool Scales)
    {
        private const double ErrorMax = 0.25;

        public SubFilter FirstSubFilter()
        {
            bool scales = Scales && Expansion > 0;
            BloomOptions options = BloomOptions.Unrounded | BloomOptions.WideHash | (scales ? 0 : BloomOptions.NoScaling);
            return SubFilter.Size(level: 0, options, (int)Expansion, Capacity, Math.Min(Error, ErrorMax) * (scales ? BloomFilter.Tightening : 1), Limits.FilterBytesMax)
                ?? throw new SketchException($"ERR could not create filter: the limits are {Limits.FilterBytesMax} bytes and {Limits.BloomHashesMax} hash functions");
        }
    }
}
