using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.TopK;

/// <summary>The handlers of TOPK.*.</summary>
internal static class TopKCommands
{
    private const int IncrementMax = 100_000;

    public static Reply Reserve(in CommandCall call)
    {
        CommandArgs args = call.Args;
        if (args.Count is not (3 or 6))
        {
            return Reply.WrongArity(call.Command);
        }

        if (!call.TryOpen(args[1], TopKFormat.Type, out Key key) || TopKSketch.Open(key).Exists)
        {
            return Reply.Error("TopK: key already exists"u8);
        }

        const string InvalidDecay = "TopK: invalid decay value. must be '<= 1' & '> 0'";
        long k = Integer(args[2], 1, uint.MaxValue, "TopK: invalid k");
        (long width, long depth, double decay) = args.Count == 3
            ? (8, 7, 0.9)
            : (Integer(args[3], 1, uint.MaxValue, "TopK: invalid width"), Integer(args[4], 1, uint.MaxValue, "TopK: invalid depth"), Real(args[5], InvalidDecay));
        if (decay is <= 0 or > 1)
        {
            return Reply.Error(InvalidDecay);
        }

        if (k > Limits.TopKItemsMax || Grid.Of(width, depth, TopKPart.BucketBytes) is not { } grid)
        {
            return Reply.Error($"TopK: the limits are a k of {Limits.TopKItemsMax}, {Limits.SketchBytesMax / TopKPart.BucketBytes} buckets and a depth of {Limits.SketchDepthMax}");
        }

        var part = new TopKPart { Settings = new TopKSettings((int)k, grid, decay) };
        part.Claim(key);
        part.Save(key);
        return Reply.Ok;
    }

    public static Reply Add(in CommandCall call) => AddItems(call, step: 1);

    public static Reply Increment(in CommandCall call) => call.Args.Count % 2 == 1 ? Reply.WrongArity(call.Command) : AddItems(call, step: 2);

    public static Reply Query(in CommandCall call)
    {
        TopKSketch sketch = Existing(call, out Key key);
        CheckWork(call, step: 1, sketch.Settings);
        call.Writer.Array(call.Args.Count - 2);
        Array.ForEach(sketch.AreListed(key, call.Args, first: 2), call.Writer.Boolean);
        return Reply.Written;
    }

    public static Reply Count(in CommandCall call)
    {
        TopKSketch sketch = Existing(call, out Key key);
        CheckWork(call, step: 1, sketch.Settings);
        call.Writer.Array(call.Args.Count - 2);
        for (int i = 2; i < call.Args.Count; i++)
        {
            call.Writer.Integer(sketch.Count(key, call.Args[i]));
        }

        return Reply.Written;
    }

    public static Reply List(in CommandCall call)
    {
        const string Keyword = "WITHCOUNT";
        bool withCounts = call.Args.Count == 3;
        if (call.Args.Count > 3)
        {
            return Reply.WrongArity(call.Command);
        }

        if (withCounts && !Is(call.Args[2], Keyword[..Math.Min(Keyword.Length, call.Args[2].Length)]))
        {
            return Reply.Error("WITHCOUNT keyword expected"u8);
        }

        TopKSketch sketch = Existing(call, out Key key);
        using ExternalSort<ListedItem> sort = sketch.List(key);
        List<ListedItem> listed = [.. sort.Complete()];
        call.Writer.Array(listed.Count * (withCounts ? 2 : 1));
        foreach (ListedItem item in listed)
        {
            call.Writer.Bulk(sketch.Read(key, item));
            if (withCounts)
            {
                call.Writer.Integer(item.Count);
            }
        }

        return Reply.Written;
    }

    public static Reply Info(in CommandCall call)
    {
        TopKSettings settings = Existing(call, out _).Settings;
        call.Writer.Map(4);
        Replies.Field(call.Writer, "k", settings.K);
        Replies.Field(call.Writer, "width", settings.Grid.Width);
        Replies.Field(call.Writer, "depth", settings.Grid.Depth);
        call.Writer.Simple("decay"u8);
        call.Writer.Double(settings.Decay);
        return Reply.Written;
    }

    private static TopKSketch Existing(in CommandCall call, out Key key)
    {
        key = Open(call, TopKFormat.Type);
        return TopKSketch.Open(key) is { Exists: true } sketch ? sketch : throw new SketchException("TopK: key does not exist");
    }

    /// <summary>Each item may search the whole heap, and its increment may decay a bucket in each row.</summary>
    private static void CheckWork(in CommandCall call, int step, TopKSettings settings)
    {
        long steps = 0;
        for (int i = 2; i < call.Args.Count; i += step)
        {
            long decays = step == 2 && RedisNumber.TryParseInt64(call.Args[i + 1], out long increment) ? Math.Clamp(increment, 0, Decay.Steps) : 0;
            steps += (settings.K / TopKHeap.EntriesPerPage) + (decays * settings.Grid.Depth);
        }

        SketchWork.Check(call, step, settings.Grid, steps);
    }

    /// <remarks>As in Redis, the items before a bad increment are added, and the others are not.</remarks>
    private static Reply AddItems(in CommandCall call, int step)
    {
        TopKSketch sketch = Existing(call, out Key key);
        CheckWork(call, step, sketch.Settings);
        call.Writer.Array((call.Args.Count - 2) / step);
        bool isValid = true;
        for (int i = 2; i < call.Args.Count; i += step)
        {
            if (call.Args[i].Length > Limits.TopKItemBytesMax)
            {
                return Reply.Error($"TopK: an item may have at most {Limits.TopKItemBytesMax} bytes");
            }

            long increment = 1;
            isValid &= step == 1 || (RedisNumber.TryParseInt64(call.Args[i + 1], out increment) && increment is >= 0 and <= IncrementMax);
            call.Writer.Write(!isValid ? Reply.Error("TopK: increment must be an integer greater or equal to 0 and smaller or equal to 100,000"u8)
                : sketch.Add(key, call.Args[i], (uint)increment) is { } expelled ? Reply.Bulk(expelled)
                : Reply.Nil);
        }

        sketch.Save(key);
        return Reply.Written;
    }
}
