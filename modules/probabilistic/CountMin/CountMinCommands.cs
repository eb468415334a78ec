using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.CountMin;

/// <summary>The handlers of CMS.*, except <see cref="CountMinMerge"/>.</summary>
internal static class CountMinCommands
{
    public static Reply CreateByDimensions(in CommandCall call) =>
        Create(OpenAbsent(call), Integer(call.Args[2], 1, long.MaxValue, "CMS: invalid width"), Integer(call.Args[3], 1, long.MaxValue, "CMS: invalid depth"));

    /// <remarks>The depth is computed in single precision, as in Redis, so that a replica gets its master's dimensions.</remarks>
    public static Reply CreateByProbability(in CommandCall call) => Create(
        OpenAbsent(call),
        Math.Ceiling(2 / Fraction(call.Args[2], "CMS: invalid overestimation value")),
        MathF.Ceiling(MathF.Log10((float)Fraction(call.Args[3], "CMS: invalid prob value")) / MathF.Log10(0.5f)));

    public static Reply Increment(in CommandCall call)
    {
        if (call.Args.Count % 2 == 1)
        {
            return Reply.WrongArity(call.Command);
        }

        Key key = call.Open(call.Args[1]);
        CountMinSketch sketch = Existing(key);
        SketchWork.Check(call, stride: 2, sketch.Grid);
        call.Writer.Array((call.Args.Count / 2) - 1);
        for (int i = 2; i < call.Args.Count; i += 2)
        {
            sketch.Increment(key, call.Args[i], InRange(Integer(call.Args[i + 1], "CMS: Cannot parse number"), 0, long.MaxValue, "CMS: Number cannot be negative"));
            uint count = sketch.Estimate(key, call.Args[i]);
            call.Writer.Write(count == uint.MaxValue ? Reply.Error("CMS: INCRBY overflow"u8) : Reply.Integer(count));
        }

        sketch.SaveChanges(key);
        return Reply.Written;
    }

    public static Reply Query(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        CountMinSketch sketch = Existing(key);
        SketchWork.Check(call, stride: 1, sketch.Grid);
        call.Writer.Array(call.Args.Count - 2);
        for (int i = 2; i < call.Args.Count; i++)
        {
            call.Writer.Integer(sketch.Estimate(key, call.Args[i]));
        }

        return Reply.Written;
    }

    public static Reply Info(in CommandCall call)
    {
        CountMinSketch sketch = Existing(call.Open(call.Args[1]));
        return Replies.Info(call.Writer, ("width", sketch.Grid.Width), ("depth", sketch.Grid.Depth), ("count", sketch.Total));
    }

    public static CountMinSketch Existing(Key key) =>
        CountMinSketch.Open(Typed(key, CountMinSketch.Type)) is { Exists: true } sketch ? sketch : throw new SketchException("CMS: key does not exist");

    private static Key OpenAbsent(in CommandCall call) =>
        call.TryOpen(call.Args[1], CountMinSketch.Type, out Key key) && !CountMinSketch.Open(key).Exists ? key : throw new SketchException("CMS: key already exists");

    private static Reply Create(Key key, double width, double depth)
    {
        if (Grid.Of(width, depth, sizeof(uint)) is not { } grid)
        {
            return Reply.Error($"CMS: invalid init arguments: the limits are {Limits.SketchBytesMax / sizeof(uint)} counters and a depth of {Limits.SketchDepthMax}");
        }

        var part = new CountMinPart { Grid = grid };
        part.Claim(key);
        part.Save(key);
        return Reply.Ok;
    }
}
