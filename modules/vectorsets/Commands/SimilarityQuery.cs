using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.VectorSets.Filters;
using Marekvs.Modules.VectorSets.Records;
using static Marekvs.Modules.VectorSets.Commands.VectorArguments;

namespace Marekvs.Modules.VectorSets.Commands;

/// <summary>The arguments of VSIM.</summary>
/// <param name="vector">Encoded in the set's space.</param>
internal sealed class SimilarityQuery(byte[] vector)
{
    private const int FilterEfPerResult = 100;

    private long? _filterEf;

    public byte[] Vector => vector;

    public int Count { get; set; } = 10;

    public int Ef { get; private set; } = 100;

    /// <summary>The most by which a score may be less than 1.</summary>
    public float Epsilon { get; private set; } = 2;

    public FilterExpression? Filter { get; private set; }

    /// <summary>How many elements the filter may reject before a search of the graph gives up.</summary>
    public long FilterEf => _filterEf ?? ((long)Count * FilterEfPerResult);

    public bool IsExact { get; private set; }

    public bool WithScores { get; private set; }

    public bool WithAttributes { get; private set; }

    public static SimilarityQuery Read(CommandArgs args, Key key, VectorShape shape)
    {
        int at = 2;
        var query = new SimilarityQuery(!TakesValue(args, ref at, "ELE") ? Encode(ReadVector(args, ref at), shape)
            : VectorRecords.TryGetVector(key, args[at++], shape, out StoredVector element) ? StoredVector.Create(shape, element.Ef, element.Decode()).Encoded.ToArray()
            : throw new VectorCommandException("ERR element not found in set"));
        for (; at < args.Count; at++)
        {
            query.ReadOption(args, ref at);
        }

        return query;
    }

    /// <summary>A set with REDUCE also takes a query that is projected already.</summary>
    private static byte[] Encode(double[] values, VectorShape shape)
    {
        var vector = StoredVector.Create(shape, StoredVector.DefaultEf, values.Length == shape.Dimensions ? values
            : shape.InputDimensions != 0 ? Project(values, shape)
            : throw DimensionMismatch(values.Length, shape));
        return float.IsFinite(vector.Norm) ? vector.Encoded.ToArray() : throw InvalidVector;
    }

    private void ReadOption(CommandArgs args, ref int at)
    {
        if (TakesValue(args, ref at, "COUNT"))
        {
            Count = (int)Math.Min(ReadInteger(args[at], 1, long.MaxValue, "COUNT"), int.MaxValue);
        }
        else if (TakesValue(args, ref at, "EF"))
        {
            Ef = (int)ReadInteger(args[at], 1, Limits.VectorEfMax, "EF");
        }
        else if (TakesValue(args, ref at, "FILTER-EF"))
        {
            _filterEf = ReadInteger(args[at], 1, long.MaxValue, "FILTER-EF");
        }
        else if (TakesValue(args, ref at, "FILTER"))
        {
            Filter = new FilterExpression(args[at]);
        }
        else if (TakesValue(args, ref at, "EPSILON"))
        {
            Epsilon = RedisNumber.TryParseDouble(args[at], out double epsilon) && epsilon > 0 ? (float)epsilon : throw new VectorCommandException("ERR invalid EPSILON");
        }
        else if (Is(args[at], "WITHSCORES"))
        {
            WithScores = true;
        }
        else if (Is(args[at], "WITHATTRIBS"))
        {
            WithAttributes = true;
        }
        else if (Is(args[at], "TRUTH"))
        {
            IsExact = true;
        }
        else if (!Is(args[at], "NOTHREAD"))
        {
            throw new VectorCommandException("ERR syntax error in VSIM command");
        }
    }
}
