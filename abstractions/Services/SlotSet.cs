using System.Collections;

namespace Marekvs.Abstractions.Services;

/// <summary>Some slots.</summary>
public sealed class SlotSet
{
    private readonly BitArray _slots = new(Limits.Slots);

    /// <summary>Creates a set.</summary>
    public SlotSet(params IEnumerable<int> slots)
    {
        foreach (int slot in slots)
        {
            _slots[slot] = true;
        }
    }

    /// <summary>Whether it has a slot.</summary>
    public bool Contains(int slot) => _slots[slot];

    /// <summary>Adds a slot.</summary>
    /// <returns>False when it was there.</returns>
    public bool Add(int slot)
    {
        bool isNew = !_slots[slot];
        _slots[slot] = true;
        return isNew;
    }

    /// <summary>All of them in order, in as few ranges as can be.</summary>
    public List<(int First, int Last)> Ranges()
    {
        List<(int First, int Last)> ranges = [];
        foreach (int slot in Enumerable.Range(0, Limits.Slots).Where(Contains))
        {
            if (ranges is [.., var previous] && previous.Last == slot - 1)
            {
                ranges[^1] = (previous.First, slot);
            }
            else
            {
                ranges.Add((slot, slot));
            }
        }

        return ranges;
    }
}
