namespace Marekvs.Modules.Search.Matching;

/// <summary>Tests whether words stand close together in one field.</summary>
/// <param name="parts">In the order of the query.</param>
/// <param name="slop">How many other words may stand between them, in all.</param>
/// <param name="isInOrder">Whether they must stand in that order.</param>
internal sealed class Proximity(Matcher[] parts, int slop, bool isInOrder)
{
    private readonly List<long>[] _positions = [.. parts.Select(static _ => new List<long>())];
    private readonly int[] _next = new int[parts.Length];

    /// <param name="document">One that all parts match.</param>
    public bool Holds(ulong document)
    {
        for (int i = 0; i < parts.Length; i++)
        {
            _positions[i].Clear();
            parts[i].AddPositions(document, _positions[i]);
            _positions[i].Sort();
        }

        // A union has no positions where only a tag or a range has matched, and then sets no condition.
        List<long>[] lists = Array.FindAll(_positions, static positions => positions.Count > 0);
        Array.Clear(_next);
        return lists.Length < 2 || (isInOrder ? HoldsInOrder(lists) : HoldsInAnyOrder(lists));
    }

    private bool HoldsInOrder(List<long>[] lists)
    {
        foreach (long first in lists[0])
        {
            long last = first;
            for (int i = 1; i < lists.Length; i++)
            {
                while (lists[i][_next[i]] <= last)
                {
                    if (++_next[i] == lists[i].Count)
                    {
                        return false;
                    }
                }

                last = lists[i][_next[i]];
            }

            if (last - first - (lists.Length - 1) <= slop)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Moves the leftmost word on, until the window is small enough.</summary>
    private bool HoldsInAnyOrder(List<long>[] lists)
    {
        while (true)
        {
            (int leftmost, long last) = (0, long.MinValue);
            for (int i = 0; i < lists.Length; i++)
            {
                leftmost = lists[i][_next[i]] < lists[leftmost][_next[leftmost]] ? i : leftmost;
                last = Math.Max(last, lists[i][_next[i]]);
            }

            if (last - lists[leftmost][_next[leftmost]] - (lists.Length - 1) <= slop)
            {
                return true;
            }

            if (++_next[leftmost] == lists[leftmost].Count)
            {
                return false;
            }
        }
    }
}
