using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Paths;

/// <summary>A parsed path.</summary>
/// <param name="Bytes">The path as JSONPath.</param>
/// <param name="IsLegacy">Whether it has the older syntax without <c>$</c>, for which commands reply with one value.</param>
/// <param name="Segments">Its steps from the root.</param>
/// <param name="Computed">What it computes instead, such as <c>$.a + 1</c>. Those values are not part of the document.</param>
internal sealed record JsonPath(byte[] Bytes, bool IsLegacy, Segment[] Segments, Expression? Computed = null)
{
    public static readonly JsonPath Root = new([(byte)'$'], IsLegacy: false, []);
    public static readonly JsonPath LegacyRoot = Root with { IsLegacy = true };

    /// <summary>For messages.</summary>
    public string Text => Encoding.UTF8.GetString(Bytes);

    public bool IsRoot => Segments.Length == 0 && Computed is null;

    /// <summary>Whether it names one location, by member names and indexes only.</summary>
    public bool IsStatic => Array.TrueForAll(Segments, static segment => segment is { IsDescendant: false, Selectors: [NameSelector or IndexSelector] });

    /// <summary>Whether no match can repeat, or lie inside another one.</summary>
    public bool IsDisjoint => Array.TrueForAll(Segments, static segment => segment is { IsDescendant: false, Selectors: [_] });

    /// <exception cref="JsonCommandException">The path is invalid or too complex.</exception>
    public static JsonPath Parse(ReadOnlySpan<byte> text, bool mayCompute = false)
    {
        if (text is [(byte)'$' or (byte)'.'])
        {
            return text[0] == '$' ? Root : LegacyRoot;
        }

        PathParser.CheckLength(text);
        bool isLegacy = !PathParser.IsJsonPath(text);
        byte[] full = !isLegacy ? [.. text]
            : text is [(byte)'.' or (byte)'[', ..] ? [(byte)'$', .. text]
            : [.. "$."u8, .. text];
        return new PathParser(full).Parse() switch
        {
            PathExpression path => new JsonPath(full, isLegacy, path.Segments),
            var computed when mayCompute => new JsonPath(full, IsLegacy: false, [], computed),
            _ => throw new JsonCommandException("ERR invalid JSON path: only JSON.GET, JSON.MGET and JSON.RESP can compute values"),
        };
    }

    /// <summary>The matching values, in document order.</summary>
    public MatchList Select(Key key, JsonNode root) => IsRoot ? new MatchList(root) : Select(key, new PathEvaluator(key, root));

    /// <summary>The same, within the work limit of an evaluator that several paths may share.</summary>
    public MatchList Select(Key key, PathEvaluator evaluator)
    {
        JsonNode root = evaluator.Root;
        int passes = 0;
        return Computed is not null
            ? new FilterEvaluator(evaluator).Evaluate(key, Computed, root)
            : new MatchList(key, (key, found) => (passes++ == 0 ? evaluator : new PathEvaluator(key, root)).Select(key, root, Segments, found));
    }
}

/// <summary>One step of a path.</summary>
/// <param name="IsDescendant">Whether the selectors apply at every depth (<c>..</c>).</param>
/// <param name="Selectors">The children that it takes.</param>
internal sealed record Segment(bool IsDescendant, Selector[] Selectors);

internal abstract record Selector;

internal sealed record NameSelector(ReadOnlyMemory<byte> Name) : Selector;

internal sealed record IndexSelector(long Index) : Selector;

internal sealed record SliceSelector(long Start, long End, long Step) : Selector;

/// <summary>All children that pass a filter; without one, the wildcard.</summary>
internal sealed record FilterSelector(Expression? Filter) : Selector;

/// <summary>A part of a filter.</summary>
internal abstract record Expression;

internal sealed record LiteralExpression(JsonNode Value) : Expression;

/// <summary>A path from the current value (<c>@</c>) or from the root.</summary>
internal sealed record PathExpression(bool IsRelative, Segment[] Segments) : Expression;

/// <summary>An operator or a function, by the name that it has in a path.</summary>
internal sealed record Operation(string Name, Expression Left, Expression? Right = null) : Expression;
