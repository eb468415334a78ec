using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>The elements that a <see cref="KeyEntry.Doubt"/> hides. Only memory knows that, so the store has to count and index them as
/// visible. The key is locked.</summary>
internal static class HiddenElements
{
    /// <summary>Runs an action while all elements are visible. The key is unchanged afterwards.</summary>
    public static void Show(KeyEntry entry, CallEffects effects, Action action)
    {
        List<StoredElement> hidden = Find(entry);
        try
        {
            hidden.ForEach(element => effects.SetElement(entry, element.Suffix, element.State.Hiding(null)));
            action();
        }
        finally
        {
            hidden.ForEach(element => effects.SetElement(entry, element.Suffix, element.State));
            effects.Reset();
            entry.IsTouched = false;
        }
    }

    /// <summary>What clients see in place of stored rows, by suffix.</summary>
    public static Dictionary<byte[], RecordState> Overrides(KeyEntry entry, KeyTypeCatalog types) => Overrides(Find(entry), types);

    /// <summary>The same for a key that is not in memory.</summary>
    public static Dictionary<byte[], RecordState> Overrides(IEnumerable<StoredElement> rows, CellEnding ending, KeyTypeCatalog types) => Overrides(
        rows.Where(row => types.CanHide(row.Suffix[0])).Select(row => row with { State = row.State.Hiding(ending) }).Where(static row => row.State.IsHiding),
        types);

    private static Dictionary<byte[], RecordState> Overrides(IEnumerable<StoredElement> hidden, KeyTypeCatalog types)
    {
        Dictionary<byte[], RecordState> overrides = new(SuffixComparer.Instance);
        var index = new RecordWriter(64);
        foreach ((byte[] suffix, RecordState state) in hidden)
        {
            overrides[suffix] = state;
            if (!state.IsVisible && types.KindOf(suffix[0]) is { Index: not null } kind)
            {
                CallEffects.WriteIndexEntry(index, kind, suffix, state.Hiding(null));
                overrides[index.ToArray()] = default;
            }
        }

        return overrides;
    }

    private static List<StoredElement> Find(KeyEntry entry)
    {
        List<StoredElement> hidden = [];
        for (ElementTree.Position at = entry.Elements?.Tree.First() ?? default; at.IsValid; at = at.Next())
        {
            if (at.IsHiding)
            {
                hidden.Add(new StoredElement(at.Suffix, at.State));
            }
        }

        return hidden;
    }
}
