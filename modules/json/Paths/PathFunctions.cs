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

    public static List<JsonNode> Apply(PathEvaluator path, Key key, Operation operation, List<JsonNode> left, List<JsonNode> right)
    {
        // These give a list, which stands for an array.
        bool isList = operation.Left is Operation { Name: "keys" or "append" };
        switch (operation.Name, left, right)
        {
            case ("count", _, _):
            case ("length", _, _) when isList:
                return Computed(JsonNumber.Of((Int128)left.Count));
            case ("length", [JsonNode one], _):
                path.Visit(one);
                return LengthOf(key, one) is long length ? Computed(JsonNumber.Of((Int128)length)) : [];
            case ("value", [_], _):
                return left;
            case ("keys", _, _):
                return NamesOf(path, key, left);
            case ("concat", [{ Type: JsonType.String } first], [{ Type: JsonType.String } second]):
                path.Visit(first);
                path.Visit(second);
                return first.Text.Length <= Limits.ValueBytesMax - second.Text.Length ? [JsonNode.Literal(Packed.String([.. first.Text, .. second.Text]))] : [];
            case ("append", _, [JsonNode added]):
                return [.. !isList && left is [{ Type: JsonType.Array } whole] ? path.Select(key, whole, Children) : left, added];
            case ("sum" or "min" or "max" or "avg" or "stddev" or "first" or "last" or "index", _, _):
                List<JsonNode> elements = isList ? left : left is [{ Type: JsonType.Array } array] ? path.Select(key, array, Children) : [];
                return elements.Count == 0 ? [] : OfElements(key, operation.Name, elements, right);
            case ("negate" or "abs" or "ceiling" or "floor", [{ IsNumber: true } number], _):
                return Computed(Calculate(operation.Name, number.Number(key)));
            case ("+" or "-" or "*" or "/" or "%", [{ IsNumber: true } first], [{ IsNumber: true } second]):
                return Computed(Calculate(operation.Name, first.Number(key), second.Number(key)));
            default:
                return [];
        }
    }

    public static long? LengthOf(Key key, JsonNode node) => node.Type switch
    {
        JsonType.String => Encoding.UTF8.GetString(node.Text).EnumerateRunes().Count(),
        JsonType.Array or JsonType.Object => node.Count(key),
        _ => null,
    };

    private static List<JsonNode> Computed(JsonNumber number) => number.IsStorable ? [JsonNode.Literal(number.Pack())] : [];

    private static List<JsonNode> NamesOf(PathEvaluator path, Key key, List<JsonNode> values)
    {
        List<JsonNode> members = [];
        foreach (JsonNode value in values.Where(static value => value.Type == JsonType.Object))
        {
            path.Select(key, value, Children, members);
        }

        return members.ConvertAll(static member => JsonNode.Literal(Packed.String(member.Name.Span)));
    }

    private static List<JsonNode> OfElements(Key key, string name, List<JsonNode> elements, List<JsonNode> argument)
    {
        if (name is "first" or "last" or "index")
        {
            Int128 index = name == "first" ? 0 : name == "last" ? -1 : argument is [{ Type: JsonType.Integer } one] ? one.Number(key).Integer : elements.Count;
            index += index < 0 ? elements.Count : 0;
            return index >= 0 && index < elements.Count ? [elements[(int)index]] : [];
        }

        double[] numbers = new double[elements.Count];
        for (int i = 0; i < numbers.Length; i++)
        {
            numbers[i] = elements[i].IsNumber ? elements[i].Number(key).Float : double.NaN;
        }

        double mean = numbers.Average();
        return double.IsNaN(mean) ? [] : Computed(JsonNumber.Of(name switch
        {
            "sum" => numbers.Sum(),
            "min" => numbers.Min(),
            "max" => numbers.Max(),
            "avg" => mean,
            _ => Math.Sqrt(numbers.Average(number => (number - mean) * (number - mean))),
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
