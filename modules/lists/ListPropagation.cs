using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Lists;

/// <summary>
/// Tells replicas of a changed list: what has gone, what has come, what was set. Changes beyond the outermost elements that
/// stay are pops and pushes. Between them Redis removes and inserts only by value, so a placeholder is set at the index first.
/// </summary>
internal readonly ref struct ListPropagation(Key key, ReplicaCommands commands, ElementChange[] added)
{
    /// <summary>Up to so many elements are pushed anew to insert one before them: LINSERT searches from the left, and pushes
    /// of several nodes overtake each other all the time.</summary>
    private const int RepushedMax = 128;

    private readonly Key _key = key;

    private long Count => _key.Count(ListRecord.Type);

    internal static bool Write(Key key, KeyChange change, ReplicaCommands commands)
    {
        new ListPropagation(key, commands, [.. change.Elements.Where(static element => element.IsAdded)]).Write(change);
        return true;
    }

    private static int CountBefore(ElementChange[] elements, byte[] position) =>
        elements.Count(element => element.Name.SequenceCompareTo(position) < 0);

    private static ReadOnlySpan<byte> ValueOf(ElementChange element) => ListValue.Of(element.Payload.Span);

    private void Write(KeyChange change)
    {
        ElementChange[] removed = [.. change.Elements.Where(static element => element.IsRemoved)];
        if (added.Length == Count)
        {
            // In this order the list is never empty, and keeps its time to live.
            Push("RPUSH", added);
            Pop("LPOP", removed.Length);
            return;
        }

        (byte[] first, byte[] last) = (OutermostKept(ListEnd.Left), OutermostKept(ListEnd.Right));
        (int left, int right) = (CountBefore(removed, first), CountBefore(removed, last));
        Pop("LPOP", left);
        Pop("RPOP", removed.Length - right);
        Remove(removed.AsSpan(left..right));

        (left, right) = (CountBefore(added, first), CountBefore(added, last));
        Push("LPUSH", added.Take(left).Reverse());
        Push("RPUSH", added.Skip(right));
        Insert(added.AsSpan(left..right));

        foreach (ElementChange element in change.Elements.Where(static element => !element.IsAdded && !element.IsRemoved))
        {
            commands.Begin("LSET", _key).Add(_key.RankOf(ListRecord.Kind, element.Name)).Add(ValueOf(element));
        }
    }

    private byte[] OutermostKept(ListEnd end)
    {
        ElementCursor walk = ListRecord.WalkFrom(_key, end);
        int passed = 0;
        while (walk.MoveNext() && passed < added.Length &&
            walk.Element.SequenceEqual(added[end == ListEnd.Left ? passed : ^(passed + 1)].Name))
        {
            passed++;
        }

        return walk.Element.ToArray();
    }

    private void Pop(string command, long count)
    {
        if (count > 0)
        {
            commands.Begin(command, _key);
        }

        if (count > 1)
        {
            commands.Add(count);
        }
    }

    private void Push(string command, IEnumerable<ElementChange> elements)
    {
        foreach (ElementChange element in elements)
        {
            commands.Extend(command, _key).Add(ValueOf(element));
        }
    }

    /// <summary>Removes from the middle of a list to which nothing has been added yet.</summary>
    private void Remove(ReadOnlySpan<ElementChange> elements)
    {
        long index = 0;
        for (int i = 0, addedBefore = 0; i < elements.Length; i++)
        {
            while (addedBefore < added.Length && added[addedBefore].Name.SequenceCompareTo(elements[i].Name) < 0)
            {
                addedBefore++;
            }

            index = _key.RankOf(ListRecord.Kind, elements[i].Name) - addedBefore + i;
            commands.Begin("LSET", _key).Add(index).Add(commands.Placeholder);
        }

        if (!elements.IsEmpty)
        {
            commands.Begin("LREM", _key).Add(index > Count / 2 ? -elements.Length : elements.Length).Add(commands.Placeholder);
        }
    }

    /// <summary>Inserts into the middle of a list that lacks nothing else.</summary>
    private void Insert(ReadOnlySpan<ElementChange> elements)
    {
        for (; !elements.IsEmpty; elements = elements[1..])
        {
            long index = _key.RankOf(ListRecord.Kind, elements[0].Name);
            long behind = Count - index - elements.Length;
            if (behind <= RepushedMax)
            {
                Pop("RPOP", behind);
                for (ElementCursor rest = _key.Scan(ListRecord.Kind, elements[0].Name); rest.MoveNext();)
                {
                    commands.Extend("RPUSH", _key).Add(ListRecord.ValueAt(rest));
                }

                return;
            }

            ElementCursor before = _key.ScanAt(ListRecord.Kind, index - 1);
            before.MoveNext();
            commands.Begin("LSET", _key).Add(index - 1).Add(commands.Placeholder);
            commands.Begin("LINSERT", _key).Add("AFTER"u8).Add(commands.Placeholder).Add(ValueOf(elements[0]));
            commands.Begin("LSET", _key).Add(index - 1).Add(ListRecord.ValueAt(before));
        }
    }
}
