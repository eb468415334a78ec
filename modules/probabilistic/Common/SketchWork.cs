using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>Refuses a command on a count-min or top-k sketch before it starts, if its items and the sketch's dimensions multiply to too much work.</summary>
internal static class SketchWork
{
    /// <summary>Hashing this many bytes of an item counts as one step.</summary>
    private const int BytesPerStep = 128;

    /// <summary>In a sketch with up to this many rows, hashing is in proportion to the request, and is not charged.</summary>
    private const int FreeRows = 16;

    /// <param name="call">The command. Its items begin at the third argument.</param>
    /// <param name="stride">The number of arguments for each item.</param>
    /// <param name="grid">The dimensions of the sketch.</param>
    /// <param name="extraSteps">The work of the whole command besides one step for each item and row.</param>
    /// <exception cref="SketchException">It exceeds <see cref="Limits.SketchStepsMax"/>.</exception>
    public static void Check(in CommandCall call, int stride, Grid grid, long extraSteps = 0)
    {
        long steps = extraSteps;
        for (int i = 2; i < call.Args.Count; i += stride)
        {
            steps += grid.Depth + ((long)Math.Max(0, grid.Depth - FreeRows) * call.Args[i].Length / BytesPerStep) - Limits.SketchStepsPerItem;
        }

        if (steps > Limits.SketchStepsMax && !call.Keyspace.IsOfMaster)
        {
            throw new SketchException("ERR too much work for a sketch of these dimensions; send fewer or shorter items");
        }
    }
}
