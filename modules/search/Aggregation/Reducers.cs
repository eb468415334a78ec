using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Aggregation;

/// <summary>Sums up the rows of one group.</summary>
internal sealed record Reducer(Action<Row> Add, Func<Value> Result);

/// <summary>The functions of REDUCE. The numeric ones skip values that are no numbers.</summary>
internal static class Reducers
{
    private const int SampleMax = 1000;

    /// <param name="function">Its name.</param>
    /// <param name="args">Its arguments.</param>
    /// <param name="useProperty">Checks a property, and yields its name without the <c>@</c>.</param>
    /// <param name="random">For samples.</param>
    public static Func<ReducerMemory, Reducer> Parse(string function, Arguments args, Func<string, string> useProperty, Random random)
    {
        string name = function.ToUpperInvariant();
        string property = name == "COUNT" ? "" : useProperty(args.Next(name));
        Func<ReducerMemory, Reducer> create = name switch
        {
            "COUNT" => static _ => Fold(static _ => 1, 0, static (sum, one) => sum + one),
            "SUM" => _ => Fold(row => row[property].AsNumber(), 0, static (sum, one) => sum + one),
            "MIN" => _ => Fold(row => row[property].AsNumber(), double.PositiveInfinity, Math.Min),
            "MAX" => _ => Fold(row => row[property].AsNumber(), double.NegativeInfinity, Math.Max),
            "AVG" => _ => Moments(property, static (count, sum, _) => sum / count),
            "STDDEV" => _ => Moments(property, static (count, _, squares) => count < 2 ? 0 : Math.Sqrt(squares / (count - 1))),
            "COUNT_DISTINCT" or "COUNT_DISTINCTISH" => memory => CountDistinct(property, memory),
            "TOLIST" => memory => ToList(property, memory),
            "QUANTILE" => Quantile(property, args.Number(name, min: 0, max: 1)),
            "FIRST_VALUE" => First(property, args.Accept("BY") ? useProperty(args.Next("BY")) : null, isDescending: !args.Accept("ASC") && args.Accept("DESC")),
            "RANDOM_SAMPLE" => Sample(property, (int)args.Integer(name, min: 0, SampleMax), random),
            _ => throw Errors.Unsupported($"The reducer `{Errors.Shown(function)}`"),
        };
        args.ExpectEnd();
        return create;
    }

    private static Reducer Fold(Func<Row, double?> read, double state, Func<double, double, double> combine) =>
        new(row => state = read(row) is { } number ? combine(state, number) : state, () => state);

    /// <summary>Yields a function of the count, the sum, and the squared deviations by Welford's method.</summary>
    private static Reducer Moments(string property, Func<double, double, double, double> finish)
    {
        (double count, double sum, double squares) = (0, 0, 0);
        return new Reducer(
            row =>
            {
                if (row[property].AsNumber() is { } number)
                {
                    double deviation = count == 0 ? 0 : number - (sum / count);
                    (count, sum) = (count + 1, sum + number);
                    squares += deviation * (number - (sum / count));
                }
            },
            () => finish(count, sum, squares));
    }

    private static Reducer ToList(string property, ReducerMemory memory)
    {
        int list = memory.CreateList();
        return new Reducer(
            row =>
            {
                foreach (Value value in memory.ItemsOf(row[property]))
                {
                    memory.AddUnlessRecent(list, value);
                }
            },
            () => memory.Collect(memory.ReadDistinct(list).Where(static value => !value.IsNull)));
    }

    /// <summary>Null sorts first, so it is never a change.</summary>
    private static Reducer CountDistinct(string property, ReducerMemory memory)
    {
        int list = memory.CreateList();
        return new Reducer(
            row => memory.AddUnlessRecent(list, row[property]),
            () => memory.Read(list).Aggregate((Last: Value.Null, Changes: 0.0), static (seen, value) => (value, seen.Changes + (value.Equals(seen.Last) ? 0 : 1))).Changes);
    }

    /// <summary>By the nearest rank.</summary>
    private static Func<ReducerMemory, Reducer> Quantile(string property, double quantile) => memory =>
    {
        (int list, int count) = (memory.CreateList(), 0);
        return new Reducer(
            row =>
            {
                if (row[property].AsNumber() is { } number)
                {
                    memory.Add(list, number);
                    count++;
                }
            },
            () => count == 0 ? double.NaN : memory.Read(list).ElementAt(Math.Max(0, (int)Math.Ceiling(quantile * count) - 1)));
    };

    /// <summary>A better row that does not fit into memory goes to a list, in the order of arrival, and is compared at the end.</summary>
    private static Func<ReducerMemory, Reducer> First(string property, string? by, bool isDescending) => memory =>
    {
        (int list, long spilled) = (memory.CreateList(), 0);
        (Value Value, Value Key)? best = null;
        bool isBetter(Value key, (Value Value, Value Key)? other) => other is not { } known || Value.CompareForSort(key, known.Key, isDescending) < 0;
        return new Reducer(
            row =>
            {
                Value key = by is null ? Value.Null : row[by];
                if (!isBetter(key, best))
                {
                    return;
                }

                long growth = row[property].Bytes + key.Bytes - (best?.Value.Bytes + best?.Key.Bytes ?? 0);
                if (best is null || (spilled == 0 && memory.MayGrow(growth)))
                {
                    memory.Hold(growth);
                    best = (row[property], key);
                }
                else
                {
                    memory.Add(list, Value.Of([spilled++, row[property], key]));
                }
            },
            () => (spilled == 0 ? [] : memory.Read(list)).Select(static taken => (Value: taken.List![1], Key: taken.List[2]))
                .Aggregate(best, (known, next) => isBetter(next.Key, known) ? next : known)?.Value ?? Value.Null);
    };

    /// <summary>Reservoir sampling. Each value that takes a place is kept under that place, the newest first.</summary>
    private static Func<ReducerMemory, Reducer> Sample(string property, int size, Random random) => memory =>
    {
        (int list, long seen) = (memory.CreateList(), 0);
        return new Reducer(
            row =>
            {
                if (row[property] is { IsNull: false } value && (++seen <= size ? seen - 1 : random.NextInt64(seen)) is var place && place < size)
                {
                    memory.Add(list, Value.Of([place, -seen, value]));
                }
            },
            () => memory.Collect(memory.Read(list).DistinctBy(static taken => taken.List![0]).Select(static taken => taken.List![2])));
    };
}
