using System.Numerics;

namespace Marekvs.Modules.VectorSets.Records;

/// <summary>REDUCE: the first rows of Sylvester's Hadamard matrix, divided by the square root of the input dimensions. It depends only on
/// the two dimensions, so all nodes and Redis project alike.</summary>
internal static class Projection
{
    public static float Weight(int row, int column, int inputDimensions) =>
        (float)((BitOperations.PopCount((uint)(row & column)) % 2 == 0 ? 1 : -1) / Math.Sqrt(inputDimensions));

    public static double[] Apply(ReadOnlySpan<double> input, int dimensions)
    {
        double[] padded = new double[BitOperations.RoundUpToPowerOf2((uint)input.Length)];
        input.CopyTo(padded);
        Transform(padded);
        double scale = Weight(0, 0, input.Length);
        return Array.ConvertAll(padded[..dimensions], value => value * scale);
    }

    /// <summary>An input that is projected to the given vector. A Redis replica needs one, and the original is not stored.</summary>
    public static double[] Preimage(double[] output, int inputDimensions)
    {
        double scale = Weight(0, 0, inputDimensions);
        double[] input = Array.ConvertAll(output, value => value / scale);
        Solve(input);
        Array.Resize(ref input, inputDimensions);
        return input;
    }

    /// <summary>The fast Walsh-Hadamard transform; the length is a power of two.</summary>
    private static void Transform(Span<double> values)
    {
        for (int half = 1; half < values.Length; half *= 2)
        {
            for (int i = 0; i < values.Length; i++)
            {
                if ((i & half) == 0)
                {
                    (values[i], values[i + half]) = (values[i] + values[i + half], values[i] - values[i + half]);
                }
            }
        }
    }

    /// <summary>
    /// Replaces y with the x for which the matrix's top left square gives y. Split at the largest power of two, with H for such squares:
    /// <c>y1 = H(x1 + x2)</c> and <c>y2 = y1 - 2 H x2</c>, where the shorter operand is padded or the longer one truncated.
    /// </summary>
    private static void Solve(Span<double> values)
    {
        if (values.IsEmpty)
        {
            return;
        }

        Span<double> head = values[..(1 << BitOperations.Log2((uint)values.Length))];
        Span<double> tail = values[head.Length..];
        for (int i = 0; i < tail.Length; i++)
        {
            tail[i] = (head[i] - tail[i]) / 2;
        }

        Solve(tail);
        Transform(head);
        for (int i = 0; i < head.Length; i++)
        {
            head[i] = (head[i] / head.Length) - (i < tail.Length ? tail[i] : 0);
        }
    }
}
