using Marekvs.Abstractions;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>The dimensions of a count-min or top-k sketch. An item has one cell in each row.</summary>
internal readonly record struct Grid(int Width, int Depth)
{
    public long Cells => (long)Width * Depth;

    /// <returns>Null if it would exceed a limit.</returns>
    public static Grid? Of(double width, double depth, int cellBytes) =>
        width >= 1 && depth is >= 1 and <= Limits.SketchDepthMax && width * depth * cellBytes <= Limits.SketchBytesMax ? new Grid((int)width, (int)depth) : null;

    public static Grid Checked(ulong width, ulong depth, int cellBytes)
    {
        Grid? grid = Of(width, depth, cellBytes);
        Arguments.Require(grid is not null, "dimensions of a sketch");
        return grid.GetValueOrDefault();
    }

    public long CellOf(ReadOnlySpan<byte> item, int row) => ((long)row * Width) + (MurmurHash32.Of(item, (uint)row) % (uint)Width);
}
