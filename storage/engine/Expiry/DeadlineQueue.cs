using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Resident keys in the order in which they have to be looked at (<see cref="KeyEntry.QueuedAttention"/>): a heap with four
/// children a node. Each key knows its place, so one that leaves memory leaves the heap as well; else a cache far larger
/// than memory would keep a trace of every key until its deadline.
/// </summary>
internal sealed class DeadlineQueue
{
    private const int Children = 4;
    private const int NotQueued = -1;

    private KeyEntry[] _heap = new KeyEntry[16];

    public int Count { get; private set; }

    /// <summary>The key that comes first, or null.</summary>
    public KeyEntry? First => Count == 0 ? null : _heap[0];

    /// <summary>Some keys from all over the queue, <paramref name="max"/> of them or a few more: of a heap, places at equal
    /// distances are a fair sample.</summary>
    public IEnumerable<KeyEntry> Sample(int max)
    {
        int step = Math.Max(1, Count / max);
        for (int slot = 0; slot < Count; slot += step)
        {
            yield return _heap[slot];
        }
    }

    /// <summary>Puts a key in its place for a time; it is queued once.</summary>
    public void Put(KeyEntry entry, long at)
    {
        entry.QueuedAttention = at;
        if (entry.QueueSlot == NotQueued)
        {
            if (Count == _heap.Length)
            {
                Array.Resize(ref _heap, 2 * Count);
            }

            entry.QueueSlot = Count++;
        }

        Settle(entry, entry.QueueSlot);
    }

    /// <summary>Takes a key out, if it is in.</summary>
    public void Remove(KeyEntry entry)
    {
        int slot = entry.QueueSlot;
        if (slot == NotQueued)
        {
            return;
        }

        Leave(entry);
        KeyEntry last = _heap[--Count];
        _heap[Count] = null!;
        if (!ReferenceEquals(last, entry))
        {
            Settle(last, slot);
        }
    }

    public void Clear()
    {
        foreach (KeyEntry entry in _heap.AsSpan(0, Count))
        {
            Leave(entry);
        }

        _heap = new KeyEntry[16];
        Count = 0;
    }

    private static void Leave(KeyEntry entry) =>
        (entry.QueueSlot, entry.QueuedAttention) = (NotQueued, Cell.NoDeadline);

    /// <summary>Moves a key up or down from a free slot to where it belongs.</summary>
    private void Settle(KeyEntry entry, int slot)
    {
        for (int parent; slot > 0 && _heap[parent = (slot - 1) / Children].QueuedAttention > entry.QueuedAttention; slot = parent)
        {
            Place(_heap[parent], slot);
        }

        for (int child; (child = FirstChildOf(slot)) > 0 && _heap[child].QueuedAttention < entry.QueuedAttention; slot = child)
        {
            Place(_heap[child], slot);
        }

        Place(entry, slot);
    }

    /// <summary>The child that comes first, or 0 when there is none.</summary>
    private int FirstChildOf(int slot)
    {
        int from = (slot * Children) + 1;
        int first = from < Count ? from : 0;
        for (int child = from + 1; child < Math.Min(from + Children, Count); child++)
        {
            first = _heap[child].QueuedAttention < _heap[first].QueuedAttention ? child : first;
        }

        return first;
    }

    private void Place(KeyEntry entry, int slot)
    {
        _heap[slot] = entry;
        entry.QueueSlot = slot;
    }
}
