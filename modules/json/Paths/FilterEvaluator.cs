using System.Text;
using System.Text.RegularExpressions;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Paths;

/// <summary>Evaluates filters. An operand is a list of values, and a comparison holds if it does for any pair of them.</summary>
internal sealed class FilterEvaluator(PathEvaluator path)
{
    /// <summary>Compiling a pattern counts as this many visits, which also bounds how many are held.</summary>
    private const int VisitsPerPattern = Limits.JsonPathVisitsMax / 100;

    private readonly JsonEquality _equality = new(isStrict: false, path.Visit, path.Charge);
    private readonly Dictionary<string, Regex?> _patterns = [];

    public bool Holds(Key key, Expression expression, JsonNode current)
    {
        path.Charge(1);
        switch (expression)
        {
            case Operation { Name: "||" } either:
                return Holds(key, either.Left, current) || Holds(key, either.Right!, current);
            case Operation { Name: "&&" } both:
                return Holds(key, both.Left, current) && Holds(key, both.Right!, current);
            case Operation { Name: "!" } negation:
                return !Holds(key, negation.Left, current);
            case Operation { Name: "!=" or "nin" } negated:
                return !Holds(key, negated with { Name = negated.Name == "nin" ? "in" : "==" }, current);
            case Operation comparison when !IsValue(comparison):
                MatchList rights = Evaluate(key, comparison.Right!, current);
                MatchList lefts = Evaluate(key, comparison.Left, current);
                return (lefts.Only, rights.Only) is ({ } left, { } right)
                    ? Compare(key, comparison.Name, left, right)
                    : HoldsForAnyPair(key, comparison.Name, lefts, rights);
            case LiteralExpression { Value: { Type: JsonType.Boolean } literal }:
                return literal.IsTrue;
            default:
                return Evaluate(key, expression, current).Count > 0;
        }
    }

    public MatchList Evaluate(Key key, Expression expression, JsonNode current)
    {
        path.Charge(1);
        switch (expression)
        {
            case LiteralExpression literal:
                return new MatchList(literal.Value);
            case PathExpression query:
                return path.Select(key, query.IsRelative ? current : path.Root, query.Segments);
            case Operation operation when IsValue(operation):
                return PathFunctions.Apply(
                    path, key, operation, Evaluate(key, operation.Left, current), operation.Right is null ? MatchList.None : Evaluate(key, operation.Right, current));
            default:
                return new MatchList(JsonNode.Literal(Packed.Boolean(Holds(key, expression, current))));
        }
    }

    private static bool IsValue(Operation operation) => operation.Name is not ("||" or "&&" or "!" or "==" or "!=" or "<" or "<=" or ">" or ">=" or
        "=~" or "in" or "nin" or "subsetof" or "anyof" or "noneof" or "size" or "sizeof" or "empty" or "match" or "search");

    private static int? Order(Key key, JsonNode left, JsonNode right) =>
        left.IsNumber && right.IsNumber ? left.Number(key).CompareTo(right.Number(key))
        : left.Type != right.Type || Packed.IsContainer(left.Value.Span) ? null
        : left.Type == JsonType.String ? left.Text.SequenceCompareTo(right.Text)
        : left.Value.Span.SequenceCompareTo(right.Value.Span);

    private bool HoldsForAnyPair(Key key, string name, MatchList lefts, MatchList rights)
    {
        bool holds = false;
        lefts.ForEach(key, (key, left) => (holds ? MatchList.None : rights).ForEach(key, (key, right) => holds = holds || Compare(key, name, left, right)));
        return holds;
    }

    private bool Compare(Key key, string name, JsonNode left, JsonNode right)
    {
        path.Visit(left);
        bool areArrays = left.Type == JsonType.Array && right.Type == JsonType.Array;
        return name switch
        {
            "==" => _equality.AreEqual(key, left, right),
            "<" => Order(key, left, right) < 0,
            "<=" => Order(key, left, right) <= 0,
            ">" => Order(key, left, right) > 0,
            ">=" => Order(key, left, right) >= 0,
            "in" => right.Type == JsonType.Array && Contains(key, right, left),
            "subsetof" => areArrays && !HasElement(key, left, right, isContained: false),
            "anyof" => areArrays && HasElement(key, left, right, isContained: true),
            "noneof" => areArrays && !HasElement(key, left, right, isContained: true),
            "size" or "sizeof" => right.IsNumber && PathFunctions.LengthOf(path, key, left) == right.Number(key).Float,
            "empty" => right.Type == JsonType.Boolean && PathFunctions.LengthOf(path, key, left) is long length && (length == 0) == right.IsTrue,
            _ => left.Type == JsonType.String && right.Type == JsonType.String &&
                Compile(right.Text, isWhole: name == "match")?.IsMatch(Encoding.UTF8.GetString(left.Text)) == true,
        };
    }

    private bool Contains(Key key, JsonNode array, JsonNode value)
    {
        for (ChildCursor elements = array.Children(key); elements.Next(key) is { } element;)
        {
            if (_equality.AreEqual(key, value, element))
            {
                return true;
            }
        }

        return false;
    }

    private bool HasElement(Key key, JsonNode array, JsonNode other, bool isContained)
    {
        for (ChildCursor elements = array.Children(key); elements.Next(key) is { } element;)
        {
            path.Visit(element);
            if (Contains(key, other, element) == isContained)
            {
                return true;
            }
        }

        return false;
    }

    /// <returns>An automaton that matches in linear time; null for an invalid pattern, which matches nothing.</returns>
    private Regex? Compile(ReadOnlySpan<byte> text, bool isWhole)
    {
        if (text.Length > Limits.JsonPatternBytesMax)
        {
            throw new JsonCommandException($"ERR the regular expression has more than {Limits.JsonPatternBytesMax} bytes");
        }

        string pattern = isWhole ? $@"\A(?:{Encoding.UTF8.GetString(text)})\z" : Encoding.UTF8.GetString(text);
        if (!_patterns.TryGetValue(pattern, out Regex? regex))
        {
            path.Charge(VisitsPerPattern);
            try
            {
                regex = new Regex(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
            }
            catch (NotSupportedException)
            {
                throw new JsonCommandException("ERR the regular expression is too complex, or needs backtracking");
            }
            catch (ArgumentException)
            {
                regex = null;
            }

            _patterns[pattern] = regex;
        }

        return regex;
    }
}
