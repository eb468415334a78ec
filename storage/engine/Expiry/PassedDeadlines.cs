using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What becomes of a key whose deadline has passed when something arrives that a peer wrote after the deadline: the old
/// goes, and the new stays.
/// <para>
/// The deadline may have been cancelled in time by somebody who is yet to be heard. Where the deadline itself, or something
/// written before it, came late, as after a cut, it is therefore doubted, and all of the key stays, until every node has
/// applied what was written up to the deadline. What was written behind an unheard delete would go as well, and everywhere:
/// what is applied and not there counts as removed. Readers see only what came after the deadline meanwhile.
/// </para>
/// </summary>
/// <remarks>A DEL may have cancelled the deadline in time without having been heard here. Dropping what was written
/// after it would drop it everywhere, so a deadline that a write came late to counts only once every node has been
/// heard.
/// <para>A late key is listed in the <see cref="TombstoneTable"/>, which keeps it in memory. A lagging replica may get millions, so once
/// the table is full, <see cref="LateDeadlines"/> stands for them. That can cause a needless doubt, which is safe. Doubted keys
/// become <see cref="StoredDoubts"/>.</para>
/// </remarks>
internal sealed class PassedDeadlines(KeyspaceData data, CausalContext context, ColdReader reader)
{
    /// <summary>Something newer is about to be joined. Expiry is not journaled, and an old time to live must not attach to
    /// what came after it.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="then">When it was written.</param>
    /// <param name="certain">The writer may know that a later deadline was extended; see <see cref="LagRecord"/>.</param>
    /// <param name="isOwn">Whether this node wrote it, and so removed the old content.</param>
    /// <param name="effects">What goes.</param>
    public void MakeWay(KeyEntry entry, long then, long certain, bool isOwn, CallEffects effects)
    {
        if (!entry.HasContent || !entry.IsExpired(then))
        {
            return;
        }

        if (!IsFinal(entry, entry.Deadline) && (entry.Deadline > certain || IsListed(entry) || (entry.Deadline <= data.LateDeadlines.Through && !isOwn)))
        {
            Doubt(entry, effects);
        }
        else
        {
            effects.Vanish(entry);
        }
    }

    /// <summary>Whether a join has neither shortened the life of a key nor written after its deadline. A lagging replica
    /// gets many such writes, and must not search a collection for each.</summary>
    public static bool BringsNothingNewer(KeyEntry entry, long deadlineBefore, Stamp newest) =>
        deadlineBefore != Cell.NoDeadline && entry.Deadline >= deadlineBefore && newest.UnixMilliseconds < entry.Deadline;

    /// <summary>Something was joined.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="then">When it was written.</param>
    /// <param name="now">Unix milliseconds.</param>
    /// <param name="effects">What goes.</param>
    /// <param name="hasNothingNewer">See <see cref="BringsNothingNewer"/>.</param>
    public void Conclude(KeyEntry entry, long then, long now, CallEffects effects, bool hasNothingNewer = false)
    {
        if (entry.Doubt is not null && (!entry.HasDoubtedDeadline || entry.GivenDeadline > now))
        {
            // It was cancelled or replaced.
            EndDoubt(entry, effects);
        }
        else if (entry.Doubt is not null && !TryEndEmptyDoubt(entry, effects))
        {
            // The mark has it ended one day.
            effects.Tombstones.Add((entry, Tombstones.Late));
        }

        if (!entry.HasContent || !entry.IsExpired(now))
        {
            return;
        }

        long deadline = entry.Deadline;
        bool isFinal = IsFinal(entry, deadline);
        if (!isFinal && then < deadline && !context.IsReplaying)
        {
            NoteLate(entry, effects);
        }

        Cell value = entry.Value.ToCell();
        bool isValueKept = value.DropOlderThan(deadline, entry.DeadlineGivenAt);
        List<StoredElement>? kept = entry.Elements is { IsVisible: true } && (isValueKept || !hasNothingNewer)
            ? NewerThan(deadline, entry, bytesMax: isFinal ? data.Memory.WorkingBytes : 0)
            : [];
        if (!isValueKept && kept is [])
        {
            // All of it is hidden already and goes when its time has come.
            return;
        }

        if (!isFinal || kept is null)
        {
            Doubt(entry, effects);
            effects.Tombstones.Add((entry, Tombstones.Late));
            return;
        }

        if (entry.Value.IsVisible)
        {
            effects.SetValue(
                entry, data.Types.Single!.Kind.Tag, isValueKept ? RecordState.From(value) : entry.Value.Tombstones);
        }

        if (entry.Elements is { IsVisible: true })
        {
            effects.EmptyElements(entry);
            kept.ForEach(element => effects.SetElement(entry, element.Suffix, element.State));
        }
    }

    /// <summary>Ends the doubt in a deadline when nobody can have cancelled it unheard, unless that takes an <see cref="ExpirySweep"/>.</summary>
    /// <param name="entry">The key that something came late to.</param>
    /// <param name="effects">What goes.</param>
    /// <returns>Whether the key has to be looked at again.</returns>
    public bool IsOpen(KeyEntry entry, CallEffects effects)
    {
        long now = context.Times.Read().Passed;
        if (entry.IsDropped || (entry.Doubt is null && !entry.HasContent) || entry.GivenDeadline > now)
        {
            EndDoubt(entry, effects);
            return false;
        }

        if (!IsFinal(entry, entry.GivenDeadline))
        {
            return !TryEndEmptyDoubt(entry, effects);
        }

        bool isDoubted = entry.HasDoubtedDeadline;
        EndDoubt(entry, effects);
        if (isDoubted)
        {
            Conclude(entry, now, now, effects);
        }

        return false;
    }

    /// <summary>Hides the old content of a key that was read with its doubt. That is no change of the key, so one that was shown whole and
    /// has nothing newer stays as it is.</summary>
    public void HideAgain(KeyEntry entry, CallEffects effects)
    {
        // The oldest change, so that a delete or flush can still cover the slice.
        effects.Streamed = new Stamp(1);
        Show(entry, entry.Doubt, effects);
        if (!entry.HasContent)
        {
            effects.Undo();
        }

        entry.IsTouched = false;
    }

    /// <summary>A record as it is shown while a deadline of its key is doubted. What is merged with what comes is shown
    /// whole.</summary>
    public RecordState Shown(KeyEntry entry, byte tag, in RecordState state) =>
        entry.Doubt is { } ending && data.Types.CanHide(tag) ? state.Hiding(ending) : state;

    private bool IsListed(KeyEntry entry) => data.Tombstones.Has(new Tombstone(entry, Tombstones.Late));

    private void NoteLate(KeyEntry entry, CallEffects effects)
    {
        if (data.Tombstones.Weight < data.Tombstones.WeightMax)
        {
            effects.Tombstones.Add((entry, Tombstones.Late));
        }
        else
        {
            data.LateDeadlines.Add(entry.Deadline);
        }
    }

    private void Doubt(KeyEntry entry, CallEffects effects)
    {
        entry.Doubt = new CellEnding(entry.Deadline, entry.DeadlineGivenAt);

        // Its head row has to show the doubt before it may leave memory.
        effects.Touch(entry);
        Show(entry, entry.Doubt, effects);
    }

    /// <summary>A key that shows nothing could not leave memory. Without its doubt it is an expired key, which the next write doubts again.</summary>
    private bool TryEndEmptyDoubt(KeyEntry entry, CallEffects effects)
    {
        if (entry is not { HasDoubtedDeadline: true, HasContent: false } || !data.Doubts.AreTooMany)
        {
            return false;
        }

        data.LateDeadlines.Add(entry.GivenDeadline);
        EndDoubt(entry, effects);
        return true;
    }

    private void EndDoubt(KeyEntry entry, CallEffects effects)
    {
        bool isHiding = entry is { Doubt: not null, IsDropped: false };
        entry.Doubt = null;
        if (isHiding)
        {
            Show(entry, ending: null, effects);
        }
    }

    /// <summary>Hides what a deadline ended, or shows it again. A paged collection is shown whole, as is one that is too large to rewrite.</summary>
    private void Show(KeyEntry entry, CellEnding? ending, CallEffects effects)
    {
        RecordState value = entry.Value.Hiding(ending);
        if (value.IsHiding || entry.Value.IsHiding)
        {
            effects.SetValue(entry, data.Types.Single!.Kind.Tag, value);
        }

        if (entry.Elements is not { } elements || (ending is not null &&
            (elements.IsPaged || (elements.Tree.Count > data.ResidentElementsMax && LargeKeyLimits.CostOf(elements) > data.Memory.WorkingBytes))))
        {
            return;
        }

        var changed = new List<StoredElement>();
        for (ElementTree.Position at = elements.Tree.First(); at.IsValid; at = at.Next())
        {
            RecordState state = at.State;
            RecordState shown = data.Types.CanHide(at.Tag) ? state.Hiding(ending) : state;
            if (shown.IsHiding || state.IsHiding)
            {
                changed.Add(new StoredElement(at.Suffix, shown));
            }
        }

        changed.ForEach(element => effects.SetElement(entry, element.Suffix, element.State));
    }

    private bool IsFinal(KeyEntry entry, long deadline) => deadline <= context.ReapedThroughOf(entry);

    /// <returns>Null if rewriting them would take more than the given memory.</returns>
    private List<StoredElement>? NewerThan(long deadline, KeyEntry entry, long bytesMax)
    {
        var newer = new List<StoredElement>();
        foreach ((byte[] suffix, RecordState state) in new KeyRange(data, reader).ElementsOf(entry))
        {
            Cell cell = state.ToCell();
            if (cell.DropOlderThan(deadline, entry.DeadlineGivenAt))
            {
                newer.Add(new StoredElement(suffix, RecordState.From(cell)));
                bytesMax -= LargeKeyLimits.RecordCost + KeyRange.CostOf(newer[^1]);
                if (bytesMax < 0)
                {
                    return null;
                }
            }
        }

        return newer;
    }
}
