using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Expiry is not journaled, so a record says nothing of the elements that its writer had already reaped. This removes
/// those that would change the result of joining it. Other due elements stay, because their TTL may have been extended.</summary>
internal sealed class DueElements(KeyspaceData data, ColdReader reader)
{
    private const byte DeadlineTag = StorageKeys.ElementDeadlineTag;

    private readonly RecordWriter _suffix = new(64);

    /// <summary>Whether it takes a read of the store to tell if all elements of a key are due.</summary>
    public static bool NeedsScan(Collection elements, long then) =>
        elements.IsPaged && elements.NextDeadline <= then && 2 * elements.CountOf(DeadlineTag) == elements.Counts.Total &&
        elements.Tree.Rank(StorageKeys.ElementDeadline(then + 1, [])) == elements.Tree.Rank([DeadlineTag + 1]);

    /// <summary>What a delete leaves of an element. A counter with a later increment survives it, unless its deadline had passed and goes with it.</summary>
    public static RecordState Cleared(in RecordState state, VersionVector delete, long then)
    {
        RecordState left = state.Cleared(delete);
        return state.Deadline <= then && left is { IsVisible: true, Deadline: Cell.NoDeadline } ? left.Tombstones : left;
    }

    /// <summary>A TTL does not apply to a counter that began after it had ended. The two meet when streams overtake each other.</summary>
    /// <param name="state">An element after a peer's record was joined.</param>
    /// <param name="writerTime">The time on that peer's clock, if its timestamps were ahead of it.</param>
    public static RecordState WithoutEarlierDeadline(in RecordState state, long writerTime)
    {
        if (!HasEarlierDeadline(state, writerTime))
        {
            return state;
        }

        Cell cell = state.ToCell();
        CancelDeadlines(cell);
        return RecordState.From(cell);
    }

    /// <summary>The same for repair, which does not know the writer's clock. A side that already had both has decided that the TTL applies.</summary>
    public static void CancelEarlierDeadline(Cell joined, in RecordState left, Cell right)
    {
        if (joined.Slots.Count > 0 && joined.Deadlines.Count > 0 &&
            HasEarlierDeadline(RecordState.From(joined)) && !HasEarlierDeadline(left) && !HasEarlierDeadline(RecordState.From(right)))
        {
            CancelDeadlines(joined);
        }
    }

    /// <summary>Removes the element of a record if it was due when that was written, or all elements if all were. The key is locked.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="then">Later deadlines do not count: unix milliseconds.</param>
    /// <param name="stamp">The record's timestamp. Later writes have overtaken it, and stay.</param>
    /// <param name="tag">The record's tag.</param>
    /// <param name="element">Its element.</param>
    /// <param name="effects">Receives the changes.</param>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void RemoveBefore(KeyEntry entry, long then, Stamp stamp, byte tag, ReadOnlySpan<byte> element, CallEffects effects)
    {
        if (entry.Elements is not { } elements || elements.NextDeadline > then || tag == JournalEntry.ClearTag)
        {
            return;
        }

        RecordState state = Load(entry, tag, element);
        if (state.IsVisible && state.Deadline > then)
        {
            return;
        }

        if ((elements.IsAllDue(Moment.At(then)) || (NeedsScan(elements, then) && !HasStoredDeadlineAfter(entry, then))) && !HasWriteAfter(entry, stamp))
        {
            effects.EmptyElements(entry);
        }
        else if (state.IsVisible)
        {
            Cell later = state.ToCell();
            effects.SetElement(entry, _suffix.Written, later.DropOlderThan(0, stamp) ? RecordState.From(later) : state.Tombstones);
        }
    }

    private static bool HasEarlierDeadline(in RecordState state, long writerTime = long.MaxValue)
    {
        if (!state.HasCounter || state.Deadline > Math.Min(writerTime, NewestOf(state).UnixMilliseconds))
        {
            return false;
        }

        Cell cell = state.ToCell();
        var ending = new CellEnding(state.Deadline, cell.Deadlines.Where(static entry => entry.IsLive).Max(static entry => entry.Stamp));
        return cell.Slots.Any(slot => slot.IsPresent && !ending.Covers(slot.Generation));
    }

    private static void CancelDeadlines(Cell cell) => cell.Deadlines.ToList().ForEach(entry => cell.AddDeadline(entry with { Deadline = Cell.DeadDeadline }));

    private static Stamp NewestOf(in RecordState state) => state.Cell is { } cell ? RecordCheck.NewestOf(cell) : state.LastDot.Stamp;

    private bool HasWriteAfter(KeyEntry entry, Stamp stamp) => stamp != Stamp.Latest &&
        (NewestOf(entry.Elements!.Register) > stamp || new KeyRange(data, reader).ElementsOf(entry).Any(record => NewestOf(record.State) > stamp));

    /// <returns>An empty state for a record that is no element.</returns>
    private RecordState Load(KeyEntry entry, byte tag, ReadOnlySpan<byte> element)
    {
        if (data.Types.KindOf(tag) is not { } kind || ReferenceEquals(kind, data.Types.Single?.Kind))
        {
            return default;
        }

        ElementSuffix.Write(_suffix, kind, element);
        if (!entry.Elements!.Knows(_suffix.Written))
        {
            reader.LoadElement(entry, _suffix.ToArray());
        }

        return entry.Elements.Get(_suffix.Written);
    }

    private bool HasStoredDeadlineAfter(KeyEntry entry, long then) => reader.ReadFrom(entry, StorageKeys.ElementDeadline(then + 1, []))
        .TakeWhile(static row => row.Suffix[0] == DeadlineTag)
        .Any(row => !entry.Elements!.Knows(row.Suffix));
}
