using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Paths;

/// <summary>The arithmetic and the functions of paths. Operands of another type or number give no value.</summary>
internal static class PathFunctions
{
    private static readonly Segment[] Children = [new(IsDescendant: false, [new FilterSelector(Filter: null)])];

    public static MatchList Apply(PathEvaluator path, Key key, Operation operation, MatchList left, MatchList right)
    {
        // These give a list, which stands for an array.
        bool isList = operation.Left is Operation { Name: "keys" or "append" };
        switch (operation.Name, left.Only, right.Only)
        {
            case ("count", _, _):
            case ("length", _, _) when isList:
                return Computed(JsonNumber.Of((Int128)left.Count));
            case ("length", { } one, _):
                path.Visit(one);
                return LengthOf(path, key, one) is long length ? Computed(JsonNumber.Of((Int128)length)) : MatchList.None;
            case ("value", not null, _):
                return left;
            case ("keys", _, _):
                return NamesOf(path, key, left);
            case ("concat", { Type: JsonType.String } first, { Type: JsonType.String } second):
                path.Visit(first);
                path.Visit(second);
                return new MatchList(
                    first.Text.Length <= Limits.ValueBytesMax - second.Text.Length ? JsonNode.Literal(Packed.String(first.Text, second.Text)) : null);
            case ("append", _, { } added):
                return Append(key, !isList && left.Only is { Type: JsonType.Array } whole ? path.Select(key, whole, Children) : left, added);
            case ("sum" or "min" or "max" or "avg" or "stddev" or "first" or "last" or "index", _, _):
                MatchList elements = isList ? left : left.Only is { Type: JsonType.Array } array ? path.Select(key, array, Children) : MatchList.None;
                return operation.Name is "first" or "last" or "index" ? Pick(key, operation.Name, elements, right.Only) : Aggregate(key, operation.Name, elements);
            case ("negate" or "abs" or "ceiling" or "floor", { IsNumber: true } number, _):
                return Computed(Calculate(operation.Name, number.Number(key)));
            case ("+" or "-" or "*" or "/" or "%", { IsNumber: true } first, { IsNumber: true } second):
                return Computed(Calculate(operation.Name, first.Number(key), second.Number(key)));
            default:
                return MatchList.None;
        }
    }

    public static long? LengthOf(PathEvaluator path, Key key, JsonNode node)
    {
        path.Decode(node);
        return node.Type switch
        {
            JsonType.String => Encoding.UTF8.GetString(node.Text).EnumerateRunes().Count(),
            JsonType.Array or JsonType.Object => node.Count(key),
            _ => null,
        };
    }

    private static MatchList Computed(JsonNumber number) => new(number.IsStorable ? JsonNode.Literal(number.Pack()) : null);

    private static MatchList NamesOf(PathEvaluator path, Key key, MatchList values) => new(key, (key, found) => values.ForEach(key, (key, value) =>
        path.Select(key, value.Type == JsonType.Object ? value : null, Children, (key, member) => found(key, JsonNode.Literal(Packed.String(member.Name.Span))))));

    private static MatchList Append(Key key, MatchList elements, JsonNode added) => new(key, (key, found) =>
    {
        elements.ForEach(key, found);
        found(key, added);
    });

    private static MatchList Pick(Key key, string name, MatchList elements, JsonNode? argument)
    {
        Int128 index = name == "first" ? 0 : name == "last" ? -1 : argument is { Type: JsonType.Integer } ? argument.Number(key).Integer : elements.Count;
        index += index < 0 ? elements.Count : 0;
        JsonNode? picked = null;
        elements.ForEach(key, (_, element) => picked = index-- == 0 ? element : picked);
        return new MatchList(picked);
    }

    private static MatchList Aggregate(Key key, string name, MatchList elements)
    {
        double fold(Key key, double result, Func<double, double, double> combine)
        {
            elements.ForEach(key, (key, element) => result = combine(result, element.IsNumber ? element.Number(key).Float : double.NaN));
            return result;
        }

        double sum = fold(key, 0, static (total, number) => total + number);
        double mean = sum / elements.Count;
        return double.IsNaN(mean) ? MatchList.None : Computed(JsonNumber.Of(name switch
        {
            "sum" => sum,
            "min" => fold(key, double.PositiveInfinity, Math.Min),
            "max" => fold(key, double.NegativeInfinity, Math.Max),
            "avg" => mean,
            _ => Math.Sqrt(fold(key, 0, (total, number) => total + ((number - mean) * (number - mean))) / elements.Count),
        }));
    }

    private static JsonNumber Calculate(string name, JsonNumber number) => name switch
    {
        "negate" or "abs" => name == "abs" && number.Float >= 0 ? number : JsonNumber.Of(Int128.Zero) - number,
        _ when number.IsInteger => number,
        _ => JsonNumber.Of(name == "floor" ? Math.Floor(number.Float) : Math.Ceiling(number.Float)),
    };

    private static JsonNumber Calculate(string name, JsonNumber left, JsonNumber right) => name switch
    {
        "+" => left + right,
        "-" => left - right,
        "*" => left * right,
        "/" => JsonNumber.Of(left.Float / right.Float),
        _ => left.IsInteger && right.IsInteger && right.Integer != 0 ? JsonNumber.Of(left.Integer % right.Integer) : JsonNumber.Of(left.Float % right.Float),
    };
}
