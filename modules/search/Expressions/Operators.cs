using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Expressions;

/// <summary>The binary operators of expressions.</summary>
internal static class Operators
{
    public static Func<Row, Value> Binary(string symbol, Func<Row, Value> left, Func<Row, Value> right) => symbol switch
    {
        "||" => row => Value.Of(left(row).IsTrue || right(row).IsTrue),
        "&&" => row => Value.Of(left(row).IsTrue && right(row).IsTrue),
        "==" => row => Value.Of(Compare(left(row), right(row)) == 0),
        "!=" => row => Value.Of(Compare(left(row), right(row)) != 0),
        "<" => row => Value.Of(Compare(left(row), right(row)) < 0),
        "<=" => row => Value.Of(Compare(left(row), right(row)) <= 0),
        ">" => row => Value.Of(Compare(left(row), right(row)) > 0),
        ">=" => row => Value.Of(Compare(left(row), right(row)) >= 0),
        "+" => Arithmetic(left, right, static (a, b) => a + b),
        "-" => Arithmetic(left, right, static (a, b) => a - b),
        "*" => Arithmetic(left, right, static (a, b) => a * b),
        "/" => Arithmetic(left, right, static (a, b) => a / b),
        "%" => Arithmetic(left, right, static (a, b) => a % b),
        _ => Arithmetic(left, right, Math.Pow),
    };

    /// <summary>A string that is compared with a number counts as a number if it spells one.</summary>
    /// <returns>Null if only one of them is null.</returns>
    private static int? Compare(Value left, Value right) =>
        left.IsNull != right.IsNull ? null
        : (left.Number ?? right.Number) is null ? Value.Compare(left, right)
        : (left.AsNumber(), right.AsNumber()) is ({ } first, { } second) ? first.CompareTo(second)
        : string.CompareOrdinal(left.AsText(), right.AsText());

    private static Func<Row, Value> Arithmetic(Func<Row, Value> left, Func<Row, Value> right, Func<double, double, double> compute) => row =>
    {
        (Value first, Value second) = (left(row), right(row));
        return first.IsNull || second.IsNull ? Value.Null : compute(NumberOf(first), NumberOf(second));
    };

    private static double NumberOf(Value value) => value.AsNumber() ?? throw Errors.Of($"Could not convert '{Errors.Shown(value.Text ?? "a list")}' to a number");
}
