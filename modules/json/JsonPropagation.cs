using System.Globalization;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Documents;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json;

/// <summary>Turns changed records into commands at paths, for Redis replicas. Where a change cannot be told by path, or nothing of a
/// container stays, it sends that container whole.</summary>
internal sealed class JsonPropagation(ReplicaCommands commands)
{
    private const int PathBytesMax = 4096;

    /// <summary>Up to so many members, replicas get the same order even if members were added concurrently.</summary>
    private const int OrderedMembersMax = 512;

    private static readonly Comparer<byte[]> ByBytes = Comparer<byte[]>.Create(static (left, right) => left.AsSpan().SequenceCompareTo(right));

    public static bool Write(Key key, KeyChange change, ReplicaCommands commands)
    {
        // The root is missing only while it has to be loaded.
        if (JsonNode.RootOf(key) is not { } root)
        {
            return true;
        }

        try
        {
            var propagation = new JsonPropagation(commands);
            if (change.Elements.Any(static element => element.Kind == JsonRecords.Root))
            {
                propagation.Set(key, root, [(byte)'$']);
            }
            else
            {
                propagation.Update(key, root, [(byte)'$'], change.Elements);
            }

            return true;
        }
        catch (JsonCommandException)
        {
            return false;
        }
    }

    /// <returns>Null for a name that needs an escape, because versions of Redis read those differently.</returns>
    private static byte[]? MemberPath(byte[] path, ReadOnlySpan<byte> name) =>
        name.IsEmpty || name.ContainsAny(JsonText.Escaped) || path.Length + name.Length > PathBytesMax ? null : [.. path, .. "[\""u8, .. name, .. "\"]"u8];

    private static byte[] ElementPath(byte[] path, long index, long count = 1) =>
        [.. path, .. Encoding.ASCII.GetBytes(string.Format(CultureInfo.InvariantCulture, count == 1 ? "[{0}]" : "[{0}:{1}]", index, index + count))];

    private static byte[] IdOf(JsonNode container, ElementChange change) => change.Name[(container.Prefix.Length + 1)..].ToArray();

    /// <summary>Whether some members, in their order, are the last ones of an object.</summary>
    private static bool EndsWith(Key key, JsonNode node, List<JsonNode> last)
    {
        int following = 0;
        using ChildCursor members = node.Children(key);
        while (members.Next(key) is { } member)
        {
            following += member.Place.SequenceCompareTo(last[0].Place) >= 0 ? 1 : 0;
        }

        return following == last.Count;
    }

    private void Set(Key key, JsonNode node, byte[] path) => commands.Begin("JSON.SET", key).Add(path).Add(new JsonText().Write(key, node).Written);

    /// <summary>Sends the changes inside a value that the replica has. Those below another generation of it are not seen.</summary>
    private void Update(Key key, JsonNode node, byte[] path, IEnumerable<ElementChange> changes)
    {
        List<ElementChange> inside = [.. changes.Where(change => change.Name.Length > node.Prefix.Length && change.Name.StartsWith(node.Prefix))];
        if (inside.Count > 0 && !(Packed.IsContainer(node.Value.Span) && TryUpdateContainer(key, node, path, inside)))
        {
            Set(key, node, path);
        }
    }

    /// <summary>First the children themselves, so that the paths of deeper changes are those of the new state.</summary>
    private bool TryUpdateContainer(Key key, JsonNode node, byte[] path, List<ElementChange> changes)
    {
        ILookup<byte[], ElementChange> bySlot =
            changes.ToLookup(change => JsonRecords.SlotIn(change.Name, node.Prefix.Length, node.Type).ToArray(), BytesComparer.Instance);
        List<ElementChange> own = [.. bySlot[[]].Where(static change => change.Kind == JsonRecords.Part)];
        JsonArray? array = node.Type == JsonType.Array ? new JsonArray(key, node) : null;
        if (own.Exists(static change => !change.IsAdded && change.PayloadBefore.IsEmpty) ||
            !(array is null ? TryUpdateMembers(key, node, path, own) : TryUpdateElements(key, array, path, own)))
        {
            return false;
        }

        HashSet<byte[]> sent = new(own.Select(change => JsonRecords.Slot(node.Prefix, node.Type, IdOf(node, change))), BytesComparer.Instance);
        Dictionary<byte[], byte[]>? longNames = null;
        foreach (IGrouping<byte[], ElementChange> below in bySlot.Where(below => below.Key.Length > 0 && !sent.Contains(below.Key)))
        {
            byte[]? id = JsonRecords.IdIn(below.Key, node.Prefix.Length, node.Type) ??
                (longNames ??= JsonRecords.LongNames(key, node.Prefix, node.Value, long.MaxValue)!).GetValueOrDefault(below.Key);
            (long index, JsonNode? child) = id is null ? default : array?.Find(key, id) ?? (0, JsonObject.Find(key, node, id));
            if (child is null)
            {
                continue;
            }

            if ((array is null ? MemberPath(path, id) : ElementPath(path, index)) is not { } childPath)
            {
                return false;
            }

            Update(key, child, childPath, below);
        }

        return true;
    }

    private bool TryUpdateMembers(Key key, JsonNode node, byte[] path, List<ElementChange> changes)
    {
        (List<byte[]> removed, List<JsonNode> replaced, List<JsonNode> added) = ([], [], []);
        foreach (ElementChange change in changes)
        {
            byte[] name = IdOf(node, change);
            if (MemberPath(path, name) is not { } memberPath)
            {
                return false;
            }

            byte[]? placeBefore = change.IsAdded ? JsonObject.FindPacked(node, name)?.Place.ToArray()
                : JsonRecords.ValueIn(change.PayloadBefore.Span).IsEmpty ? null
                : JsonRecords.PositionIn(change.PayloadBefore.Span).ToArray();
            JsonNode? member = JsonObject.Find(key, node, name);
            bool keepsPlace = placeBefore is not null && member is not null && member.Place.SequenceEqual(placeBefore);
            if (placeBefore is not null && !keepsPlace)
            {
                removed.Add(memberPath);
            }

            if (member is not null)
            {
                (keepsPlace ? replaced : added).Add(member);
            }
        }

        added.Sort(static (left, right) => left.Place.SequenceCompareTo(right.Place));
        if (removed.Count + added.Count > 0 && node.Count(key) is long count &&
            (count <= added.Count || (added.Count > 0 && count <= OrderedMembersMax && !EndsWith(key, node, added))))
        {
            return false;
        }

        foreach (byte[] memberPath in removed)
        {
            commands.Begin("JSON.DEL", key).Add(memberPath);
        }

        foreach (JsonNode member in replaced.Concat(added))
        {
            Set(key, member, MemberPath(path, member.Name.Span)!);
        }

        return true;
    }

    /// <summary>From left to right, so that the replica has the new elements before each change, and the old ones from it on.</summary>
    private bool TryUpdateElements(Key key, JsonArray array, byte[] path, List<ElementChange> changes)
    {
        List<(long Index, JsonNode? Element, bool Existed)> edits = [];
        foreach (ElementChange change in changes.OrderBy(change => IdOf(array.Node, change), ByBytes))
        {
            (long index, JsonNode? element) = array.Find(key, IdOf(array.Node, change));
            bool existed = change.IsAdded
                ? change.Name[array.Node.Prefix.Length] == JsonRecords.Overrides
                : !JsonRecords.ValueIn(change.PayloadBefore.Span).IsEmpty;
            if (existed || element is not null)
            {
                edits.Add((index, element, existed));
            }
        }

        if (edits.Count > 0 && array.Count <= edits.Count(static edit => !edit.Existed))
        {
            return false;
        }

        for (int i = 0, removed = 0; i < edits.Count; i++)
        {
            (long index, JsonNode? element, bool existed) = edits[i];
            if (element is null)
            {
                removed++;
                if (i + 1 == edits.Count || edits[i + 1] != edits[i])
                {
                    commands.Begin("JSON.DEL", key).Add(ElementPath(path, index, removed));
                    removed = 0;
                }
            }
            else if (existed)
            {
                Set(key, element, ElementPath(path, index));
            }
            else
            {
                bool follows = i > 0 && !edits[i - 1].Existed && edits[i - 1].Index == index - 1;
                (follows ? commands : commands.Begin("JSON.ARRINSERT", key).Add(path).Add(index)).Add(new JsonText().Write(key, element).Written);
            }
        }

        return true;
    }
}
