using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>What a change has done to one key, as readers see it. It is read off the steps that would take the change back,
/// so it is the same for a command, a script, a peer's write and a repair.</summary>
internal sealed class KeyDifference(KeyTypeCatalog types)
{
    private List<(byte[] Suffix, int Step)>? _written;
    private List<ElementChange>? _elements;
    private List<Range>? _patches;
    private RecordState _value;
    private RecordState _register;
    private bool _isRefilled;

    /// <summary>Whether the key had content.</summary>
    public bool Existed { get; private set; }

    /// <summary>The type it showed; null also when nothing is left of what it held.</summary>
    public KeyType? Type { get; private set; }

    /// <summary>The deadline it was given.</summary>
    public long Deadline => _value.IsVisible ? _value.Deadline : _register.Deadline;

    /// <summary>Whether its single record says something else, and not by edits or patches alone.</summary>
    public bool IsValueReplaced { get; private set; }

    public IReadOnlyList<Range> Patches => _patches is null || IsValueReplaced ? [] : (IReadOnlyList<Range>)_patches;

    /// <summary>The number of edits that a new one was inserted before.</summary>
    public int ReorderedEdits { get; private set; }

    /// <summary>The elements that differ, of the type that it shows.</summary>
    public IReadOnlyList<ElementChange> Elements => (IReadOnlyList<ElementChange>?)_elements ?? [];

    /// <summary>The change from one state of an element to another.</summary>
    public static ElementChange Between(RecordKind kind, byte[] suffix, in RecordState before, in RecordState after) =>
        new(kind, suffix.AsMemory(ElementSuffix.LeastLength(kind)))
        {
            IsAdded = !before.IsVisible,
            IsMoved = kind.InsertionOrderMax > 0 && before.IsVisible && after.IsVisible && before.Inserted != after.Inserted,
            IsRemoved = !after.IsVisible,
            Payload = after.Payload.AsMemory(0, after.Visible.Length),
            PayloadBefore = before.Payload.AsMemory(0, before.Visible.Length),
            Counter = after.HasCounter ? after.CounterWorth : null,
            Deadline = after.Deadline,
            Dot = after.ToValue().Dot,
        };

    /// <summary>From now on it is that of a key which did not exist.</summary>
    public void Clear()
    {
        (_written, _elements, _patches, _value, _register, Type) = (null, null, null, default, default, null);
        Existed = IsValueReplaced = _isRefilled = false;
        ReorderedEdits = 0;
    }

    /// <param name="entry">The key; it is still counted as it was.</param>
    /// <param name="effects">The change.</param>
    /// <param name="steps">Those of its steps that are of the key, oldest first.</param>
    public void Find(KeyEntry entry, CallEffects effects, IEnumerable<int> steps)
    {
        Clear();
        Existed = entry.IsCounted;
        if (!Existed || !entry.HasContent)
        {
            return;
        }

        (RecordState? value, RecordState? register) = (null, null);
        foreach (int index in steps)
        {
            ref readonly UndoStep step = ref effects.Steps[index];
            if (step.Entry != entry)
            {
                continue;
            }

            switch (step.Kind)
            {
                case UndoKind.Value when entry.Value.Edited is not null:
                    value ??= step.State;
                    break;
                case UndoKind.Value:
                    value ??= step.State;
                    IsValueReplaced |= step.SavedAt >= 0 || !ShowsSame(step.State, entry.Value);
                    break;
                case UndoKind.Slot:
                    IsValueReplaced = true;
                    break;
                case UndoKind.Patch:
                    (_patches ??= []).AddRange(effects.PatchOf(step).Ranges);
                    break;
                case UndoKind.Register:
                    register ??= step.State;
                    break;
                case UndoKind.Emptied or UndoKind.Filled:
                    _isRefilled = true;
                    break;
                case UndoKind.Element or UndoKind.OverwrittenElement when !types.IsDerived(effects.SuffixOf(step)[0]):
                    (_written ??= []).Add((effects.SuffixOf(step).ToArray(), index));
                    break;
            }
        }

        if (value is { } before && entry.Value.Edited is { } edited)
        {
            FindEdited(before, entry.Value, edited);
        }

        (_value, _register) = (value ?? entry.Value, register ?? entry.Elements?.Register ?? default);
        Type = _value.IsVisible ? types.Single : _isRefilled || entry.Elements is null ? null : FindElements(entry.Elements, effects);
    }

    private static bool ShowsSame(in RecordState left, in RecordState right) =>
        left.Edited is null && left.IsVisible == right.IsVisible && left.Dot == right.Dot &&
        left.HasCounter == right.HasCounter && left.Cell?.Folded?.Dot == right.Cell?.Folded?.Dot &&
        left.CounterWorth.Equals(right.CounterWorth) && ReferenceEquals(left.Paged, right.Paged) &&
        (left.Paged is not null || left.Visible.SequenceEqual(right.Visible));

    private void FindEdited(in RecordState before, in RecordState after, in EditedString edited)
    {
        int reordered = 0;
        List<Range>? ranges = before.HasCounter || after.HasCounter
            ? null
            : edited.RangesChangedSince(before.WithDots(static dot => dot), out reordered);
        ReorderedEdits = reordered;

        // One command is cheaper than many for a short string.
        IsValueReplaced |= ranges is null || (ranges.Count > 1 && after.PagedLength == 0);
        (_patches ??= []).AddRange(ranges ?? []);
    }

    /// <returns>The type that the collection showed.</returns>
    private KeyType? FindElements(Collection elements, CallEffects effects)
    {
        _written ??= [];
        _written.Sort(static (left, right) =>
            left.Suffix.AsSpan().SequenceCompareTo(right.Suffix) is not 0 and int order ? order : left.Step - right.Step);
        _elements = new List<ElementChange>(_written.Count);
        Span<int> added = stackalloc int[byte.MaxValue + 1];
        added.Clear();
        KeyType? shown = null;
        byte[] last = [];
        foreach ((byte[] suffix, int index) in _written)
        {
            // The first step of an element knows what it was; of one that was overwritten in place, that it was there.
            ref readonly UndoStep step = ref effects.Steps[index];
            RecordState before = step.Kind == UndoKind.OverwrittenElement
                ? RecordState.Derived with { Generation = step.State.Inserted }
                : step.State;
            RecordState after = elements.Get(suffix);
            if (!suffix.AsSpan().SequenceEqual(last) && (before.IsVisible || after.IsVisible))
            {
                _elements.Add(Between(types.KindOf(suffix[0])!, suffix, before, after));
                added[suffix[0]] += before.IsVisible ? 0 : 1;
                shown = before.IsVisible ? types.Shown(shown, suffix[0]) : shown;
            }

            last = suffix;
        }

        for (int i = 0; i < elements.Counts.Kinds; i++)
        {
            (byte tag, long count) = elements.Counts[i];
            shown = count > added[tag] ? types.Shown(shown, tag) : shown;
        }

        _elements.RemoveAll(element => types.TypeOf(element.Kind.Tag) != shown);
        return shown;
    }
}
