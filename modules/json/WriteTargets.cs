using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Paths;

namespace Marekvs.Modules.Json;

/// <summary>The matches that a write applies to, each location once. They are all found before the first write, which
/// would disturb the search.</summary>
internal sealed class WriteTargets
{
    private readonly bool _skipsInner;
    private readonly HashSet<Guid>? _seen;
    private long _bytes;
    private long _checkedBytes;

    private WriteTargets(Key key, JsonPath path, JsonNode? root, bool skipsInner)
    {
        MatchList all = root is null ? MatchList.None : path.Select(key, root);
        (_skipsInner, _seen) = (skipsInner, all.Count < 2 || path.IsDisjoint ? null : []);
        all.ForEach(key, Add);
    }

    public List<JsonNode> Nodes { get; } = new(capacity: 1);

    /// <summary>Whether a match lies inside another one.</summary>
    public bool IsNested { get; private set; }

    /// <summary>The order in which nested matches are written: a write to an outer one may remove the inner ones, and
    /// has to see what has become of them. Read each through <see cref="JsonNode.Refreshed"/>.</summary>
    public IEnumerable<JsonNode> InnerFirst => Nodes.OrderByDescending(static node => node.Depth);

    public static WriteTargets Distinct(Key key, JsonPath path, JsonNode? root) => new(key, path, root, skipsInner: false);

    /// <summary>Without those inside another one. For writes that replace or remove what a value contains.</summary>
    public static List<JsonNode> Outermost(Key key, JsonPath path, JsonNode? root) =>
        new WriteTargets(key, path, root, skipsInner: true).Nodes;

    /// <remarks>A path matches a value before any inside it.</remarks>
    private void Add(Key key, JsonNode node)
    {
        if (_seen is not null)
        {
            bool isInside = (_skipsInner || !IsNested) && IsInsideMatch(node);
            IsNested |= isInside;
            if ((isInside && _skipsInner) || !_seen.Add(node.PrefixHash))
            {
                return;
            }
        }

        _bytes += node.BytesBeyond(Nodes.LastOrDefault());
        Nodes.Add(node);
        if (Nodes.Count > 1 && _bytes - _checkedBytes >= HeapRoom.AskFrom)
        {
            key.Call.ExpectWrites(Nodes.Count, _bytes);
            HeapRoom.OfProcess.Take(_bytes - _checkedBytes);
            _checkedBytes = _bytes;
        }
    }

    private bool IsInsideMatch(JsonNode node) =>
        node.Parent is { } parent && (_seen!.Contains(parent.PrefixHash) || IsInsideMatch(parent));
}
