using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Paths;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json;

/// <summary>The matches that a write applies to, each location once.</summary>
internal sealed class WriteTargets
{
    private readonly MatchList _matches;

    private WriteTargets(Key key, JsonPath path, JsonNode? root, bool skipsInner)
    {
        MatchList all = root is null ? MatchList.None : path.Select(key, root);
        _matches = all.Count < 2 || path.IsDisjoint ? all : new MatchList(key, (key, visit) => VisitDistinct(key, all, skipsInner, visit));
    }

    public int Count => _matches.Count;

    /// <summary>Whether a match lies inside another one.</summary>
    public bool IsNested { get; private set; }

    public static WriteTargets Distinct(Key key, JsonPath path, JsonNode? root) => new(key, path, root, skipsInner: false);

    /// <summary>Without those inside another one. For writes that replace or remove what a value contains.</summary>
    public static WriteTargets Outermost(Key key, JsonPath path, JsonNode? root) => new(key, path, root, skipsInner: true);

    /// <summary>Writes each. If they exceed the working memory, the command moves into slices, where writes do not disturb the search.</summary>
    public void ForEach(Key key, JsonEditor editor, MatchVisitor write)
    {
        if (_matches.IsHeld || key.Call.IsSliced)
        {
            _matches.ForEach(key, write);
            return;
        }

        if (editor.MaySlice && key.Call.TryRunInSlices())
        {
            // This error is never sent.
            throw new JsonCommandException("ERR the command runs again in slices");
        }

        foreach (JsonNode node in ToList(key))
        {
            write(key, node);
        }
    }

    /// <summary>Holds them all, however many.</summary>
    public List<JsonNode> ToList(Key key)
    {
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

    /// <remarks>A path matches a value before any inside it.</remarks>
    private void VisitDistinct(Key key, MatchList all, bool skipsInner, MatchVisitor visit)
    {
        using var seen = new ScratchMap(key.Call.WorkingBytes / 2, key.Call.CreateScratchFile);
        bool isInner(JsonNode node) => node.Parent is { } parent && (seen.Find(parent.PrefixHash.ToByteArray()) is not null || isInner(parent));
        all.ForEach(key, (key, node) =>
        {
            bool isInside = isInner(node);
            IsNested |= isInside;
            if (!(isInside && skipsInner) && seen.Put(node.PrefixHash.ToByteArray(), []))
            {
                visit(key, node);
            }
        });
    }
}
