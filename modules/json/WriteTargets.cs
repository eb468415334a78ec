using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Paths;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json;

/// <summary>The matches that a write applies to, each location once.</summary>
internal sealed class WriteTargets : IDisposable
{
    private readonly MatchList _matches;
    private NodeSet? _seen;

    private WriteTargets(Key key, JsonPath path, JsonNode? root, bool skipsInner)
    {
        MatchList all = root is null ? MatchList.None : path.Select(key, root);
        MatchList distinct = all.Count < 2 || path.IsDisjoint ? all : new MatchList(key, (key, visit) => VisitDistinct(key, all, skipsInner, visit));
        _matches = distinct.Count == all.Count ? all : distinct;
    }

    public int Count => _matches.Count;

    /// <summary>Whether a match lies inside another one.</summary>
    public bool IsNested { get; private set; }

    public static WriteTargets Distinct(Key key, JsonPath path, JsonNode? root) => new(key, path, root, skipsInner: false);

    /// <summary>Without those inside another one. For writes that replace or remove what a value contains.</summary>
    public static WriteTargets Outermost(Key key, JsonPath path, JsonNode? root) => new(key, path, root, skipsInner: true);

    /// <summary>Whether a value is a match. Only for those that are <see cref="IsNested"/>.</summary>
    public bool Contains(JsonNode node) => _seen!.Contains(node);

    /// <summary>Writes each. If they exceed the working memory, the command moves into slices, where writes do not disturb the search.</summary>
    public void ForEach(Key key, MatchVisitor write)
    {
        if (_matches.IsHeld || key.Call.IsSliced)
        {
            _matches.ForEach(key, write);
            return;
        }

        foreach (JsonNode node in ToList(key))
        {
            write(key, node);
        }
    }

    /// <summary>Holds them all, unless they exceed the working memory and the command can move into slices.</summary>
    public List<JsonNode> ToList(Key key)
    {
        if (!_matches.IsHeld && key.Call.TryRunInSlices())
        {
            // This error is never sent.
            throw new JsonCommandException("ERR the command runs again in slices");
        }

        List<JsonNode> nodes = [];
        long bytes = 0;
        _matches.ForEach(key, (_, node) =>
        {
            bytes += node.BytesBeyond(nodes.LastOrDefault());
            nodes.Add(node);
            if (bytes >= HeapRoom.AskFrom)
            {
                HeapRoom.OfProcess.Take(bytes);
                bytes = 0;
            }
        });
        return nodes;
    }

    public void Dispose() => _seen?.Dispose();

    /// <remarks>A path matches a value before any inside it.</remarks>
    private void VisitDistinct(Key key, MatchList all, bool skipsInner, MatchVisitor visit)
    {
        var seen = new NodeSet(key.Call);
        try
        {
            all.ForEach(key, (key, node) =>
            {
                bool isInside = (skipsInner || !IsNested) && seen.ContainsAncestorOf(node);
                IsNested |= isInside;
                if (!(isInside && skipsInner) && seen.Add(node))
                {
                    visit(key, node);
                }
            });
            _seen ??= seen;
        }
        finally
        {
            if (_seen != seen)
            {
                seen.Dispose();
            }
        }
    }
}
