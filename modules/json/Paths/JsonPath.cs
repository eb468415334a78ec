using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;

namespace Marekvs.Modules.Json.Paths;

/// <summary>A parsed path.</summary>
/// <param name="Text">The path as JSONPath, for messages.</param>
/// <param name="IsLegacy">Whether it has the older syntax without <c>$</c>, for which commands reply with one value.</param>
/// <param name="Segments">Its steps from the root.</param>
internal sealed record JsonPath(string Text, bool IsLegacy, Segment[] Segments)
{
    public bool IsRoot => Segments.Length == 0;

    /// <summary>Whether it names one location, by member names and indexes only.</summary>
    public bool IsStatic => Array.TrueForAll(Segments, static segment => segment is { IsDescendant: false, Selectors: [NameSelector or IndexSelector] });

    /// <exception cref="Values.JsonCommandException">The path is invalid or too complex.</exception>
    public static JsonPath Parse(ReadOnlySpan<byte> text)
    {
        PathParser.CheckLength(text);
        bool isLegacy = text is not ([(byte)'$'] or [(byte)'$', (byte)'.' or (byte)'[', ..]);
        byte[] full = !isLegacy ? [.. text]
            : text is [] or [(byte)'.'] ? [(byte)'$']
            : text[0] is (byte)'.' or (byte)'[' ? [(byte)'$', .. text]
            : [.. "$."u8, .. text];
        return new JsonPath(Encoding.UTF8.GetString(full), isLegacy, new PathParser(full).Parse());
    }

    /// <summary>The matching values, in document order.</summary>
    public List<JsonNode> Select(Key key, JsonNode root) => new PathEvaluator(root).Select(key, root, Segments);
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
