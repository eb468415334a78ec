using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Commands;

/// <summary>Reads the arguments that several commands share. A wrong one throws a <see cref="VectorCommandException"/>.</summary>
internal static class VectorArguments
{
    public static VectorCommandException InvalidVector => new("ERR invalid vector specification");

    /// <summary>Opens the command's key, which is a vector set or does not exist.</summary>
    public static Key Open(scoped in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        return !key.Exists || VectorRecords.IsVectorSet(key) ? key : throw new VectorCommandException(Reply.WrongType.Payload.ToArray());
    }

    public static bool Is(ReadOnlySpan<byte> argument, string word) => Ascii.EqualsIgnoreCase(argument, word);

    /// <summary>Whether the argument is this option and has a value after it, to which the position then moves.</summary>
    public static bool TakesValue(CommandArgs args, ref int at, string option)
    {
        bool takes = at + 1 < args.Count && Is(args[at], option);
        at += takes ? 1 : 0;
        return takes;
    }

    public static long ReadInteger(ReadOnlySpan<byte> text, long min, long max, string option) =>
        RedisNumber.TryParseInt64(text, out long value) && value >= min && value <= max ? value : throw new VectorCommandException($"ERR invalid {option}");

    /// <summary>Reads <c>FP32 blob</c> or <c>VALUES count value...</c>, and moves the position behind it.</summary>
    public static double[] ReadVector(CommandArgs args, ref int at)
    {
        if (TakesValue(args, ref at, "FP32"))
        {
            ReadOnlySpan<byte> blob = args[at++];
            double[] floats = blob.Length % sizeof(float) == 0 ? Allocate(blob.Length / sizeof(float)) : throw InvalidVector;
            for (int i = 0; i < floats.Length; i++)
            {
                floats[i] = BinaryPrimitives.ReadSingleLittleEndian(blob[(i * sizeof(float))..]);
            }

            return floats;
        }

        double[] values = TakesValue(args, ref at, "VALUES") && RedisNumber.TryParseInt64(args[at++], out long count) && count <= args.Count - at
            ? Allocate(count)
            : throw InvalidVector;
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = RedisNumber.TryParseDouble(args[at++], out double value) ? (float)value : throw InvalidVector;
        }

        return values;
    }

    public static double[] Project(double[] values, VectorShape shape) => values.Length == shape.InputDimensions
        ? Projection.Apply(values, shape.Dimensions)
        : throw new VectorCommandException($"ERR Input dimension mismatch for projection - got {values.Length} but projection expects {shape.InputDimensions}");

    public static VectorCommandException DimensionMismatch(int given, VectorShape shape) =>
        new($"ERR Vector dimension mismatch - got {given} but set has {shape.Dimensions}");

    private static double[] Allocate(long dimensions) => dimensions is > 0 and <= Limits.VectorDimensionsMax ? new double[dimensions] : throw InvalidVector;
}
