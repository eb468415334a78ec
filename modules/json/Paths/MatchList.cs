using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Paths;

internal delegate void MatchVisitor(Key key, JsonNode node);

/// <summary>Visits the same values each time, unless the document has changed.</summary>
internal delegate void MatchSource(Key key, MatchVisitor visit);

/// <summary>The values of a path or an expression. If they exceed the working memory, they are only counted, and found again for each pass.</summary>
internal sealed class MatchList
{
    private readonly MatchSource? _source;
    private List<JsonNode>? _others;
    private long _room;

    /// <summary>One value or none.</summary>
    public MatchList(JsonNode? only) => (First, Count) = (only, only is null ? 0 : 1);

    public MatchList(Key key, MatchSource source)
    {
        (_source, _room) = (source, key.Call.WorkingBytes / 2);
        source(key, Add);
    }

    public static MatchList None { get; } = new(only: null);

    public int Count { get; private set; }

    public JsonNode? First { get; private set; }

    /// <summary>Null unless there is exactly one.</summary>
    public JsonNode? Only => Count == 1 ? First : null;

    /// <summary>Whether all are in memory.</summary>
    private bool IsHeld => _room >= 0;

    public void ForEach(Key key, MatchVisitor visit)
    {
        if (!IsHeld)
        {
            _source!(key, visit);
            return;
        }

        for (int i = 0; i < Count; i++)
        {
            visit(key, i == 0 ? First! : _others![i - 1]);
        }
    }

    /// <summary>Writes them as a JSON array.</summary>
    public JsonText WriteTo(Key key, JsonText text)
    {
        text.Begin(JsonType.Array);
        ForEach(key, (key, node) => text.Element().Write(key, node));
        text.End(JsonType.Array);
        return text;
    }

    private void Add(Key key, JsonNode node)
    {
        if (++Count > Limits.JsonPathMatchesMax)
        {
            throw new JsonCommandException($"ERR the JSON path matches more than {Limits.JsonPathMatchesMax} values");
        }

        if (First is null)
        {
            First = node;
        }
        else if (IsHeld)
        {
            _room -= node.BytesBeyond(_others?[^1] ?? First);
            _others = IsHeld ? _others ?? [] : null;
            _others?.Add(node);
        }
    }
}
