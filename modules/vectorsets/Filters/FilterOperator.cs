namespace Marekvs.Modules.VectorSets.Filters;

/// <summary>An operator of the filter language.</summary>
/// <param name="Symbol">How it is written.</param>
/// <param name="Precedence">A higher one binds more tightly.</param>
/// <param name="Apply">Its result; a unary operator gets only the second operand.</param>
internal sealed record FilterOperator(string Symbol, int Precedence, Func<FilterValue, FilterValue, FilterValue> Apply)
{
    private const int Negation = 6;
    private const int Power = 5;

    /// <summary>Longer symbols come first, so the first match is the right one.</summary>
    public static IReadOnlyList<FilterOperator> All { get; } =
    [
        new("not", Negation, static (_, b) => FilterValue.Of(!b.IsTrue)),
        new("and", 1, static (a, b) => FilterValue.Of(a.IsTrue && b.IsTrue)),
        new("&&", 1, static (a, b) => FilterValue.Of(a.IsTrue && b.IsTrue)),
        new("or", 0, static (a, b) => FilterValue.Of(a.IsTrue || b.IsTrue)),
        new("||", 0, static (a, b) => FilterValue.Of(a.IsTrue || b.IsTrue)),
        new("in", 2, static (a, b) => FilterValue.Of(b.Contains(a))),
        new("==", 2, static (a, b) => FilterValue.Of(a.Matches(b))),
        new("!=", 2, static (a, b) => FilterValue.Of(!a.Matches(b))),
        new("<=", 2, static (a, b) => FilterValue.Of(a.ToNumber() <= b.ToNumber())),
        new(">=", 2, static (a, b) => FilterValue.Of(a.ToNumber() >= b.ToNumber())),
        new("**", Power, static (a, b) => new(Math.Pow(a.ToNumber(), b.ToNumber()))),
        new("!", Negation, static (_, b) => FilterValue.Of(!b.IsTrue)),
        new("<", 2, static (a, b) => FilterValue.Of(a.ToNumber() < b.ToNumber())),
        new(">", 2, static (a, b) => FilterValue.Of(a.ToNumber() > b.ToNumber())),
        new("+", 3, static (a, b) => new(a.ToNumber() + b.ToNumber())),
        new("-", 3, static (a, b) => new(a.ToNumber() - b.ToNumber())),
        new("*", 4, static (a, b) => new(a.ToNumber() * b.ToNumber())),
        new("/", 4, static (a, b) => new(a.ToNumber() / b.ToNumber())),
        new("%", 4, static (a, b) => new(a.ToNumber() % b.ToNumber())),
    ];

    public bool IsUnary => Precedence == Negation;

    /// <summary>Whether it is applied before an operator that follows its operand. Only powers group from the right.</summary>
    public bool Precedes(FilterOperator next) => Precedence > next.Precedence || (Precedence == next.Precedence && Precedence != Power);
}
