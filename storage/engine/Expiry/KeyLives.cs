using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Keeps the elements of a key in step with the <see cref="Life"/> of its register: those stamped up to the <i>cut</i>
/// belong to ended lives, and are hidden. They stay for digests and peers, and a late renewal shows them again.
/// </summary>
/// <remarks>The key is locked. A large collection is rewritten by <see cref="HiddenSweeper"/>, and calls wait for it.
/// </remarks>
internal sealed class KeyLives(KeyspaceData data, CausalContext context, ColdReader reader)
{
    /// <summary>What <see cref="Review"/> needs to know of a key before a change.</summary>
    public static LifeBounds BoundsOf(KeyEntry entry) =>
        new(entry.Cut, entry.Elements is { Register.IsEmpty: false } elements ? elements.Register.Unhidden().Life.End : Stamp.Latest);

    /// <summary>Whether its elements can be rewritten in one lock hold.</summary>
    public bool IsSmall(Collection elements) => !elements.IsPaged && !data.NeedsPaging(elements.Tree.Count, elements.Tree.Bytes);

    /// <summary>Moves the cut after records were joined, or before an element is.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="before">Its bounds before.</param>
    /// <param name="newest">The newest stamp of those elements' content.</param>
    /// <param name="effects">Receives the changes.</param>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Review(KeyEntry entry, LifeBounds before, Stamp newest, CallEffects effects)
    {
        if (entry.Elements is { } elements && (!elements.Register.IsEmpty || before.Cut != Stamp.Zero))
        {
            Life life = elements.Register.Unhidden().Life;
            bool hasEnded = newest > life.End || (life.End == before.End
                ? before.Cut == life.End
                : (life.End < before.End || before.Cut >= before.End) && HasElementsAfter(entry, life.End));
            Stamp cut = hasEnded ? life.End : life.Cut;

            // Repair removes what a peer has purged of a large collection in parts, and the register may be in the first.
            bool staysHidden = cut < before.Cut && !IsSmall(elements) &&
                context.PurgeRule.MayPurge(entry, Stamp.Zero, before.Cut.UnixMilliseconds + 1);
            MoveCut(entry, before.Cut, staysHidden ? before.Cut : cut, effects);
        }

        // A value masks the elements of its key only while it lives.
        if (entry.Value is { IsVisible: true, Deadline: not Cell.NoDeadline } && entry.Value.Life.End is var end &&
            (newest > end || HasElementsAfter(entry, end)))
        {
            HideValue(entry, effects);
        }
    }

    /// <summary>Completes what a stop may have interrupted. Data format 3 has stored nothing as hidden.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Resume(KeyEntry entry, CallEffects effects)
    {
        if (entry.Value.Cell is not null)
        {
            Cell joined = entry.Value.ToCell();
            joined.Join(new Cell());
            effects.SetValue(entry, data.Types.Single!.Kind.Tag, RecordState.From(joined));
        }

        effects.Touch(entry);
        if (entry.Cut == Stamp.Zero)
        {
            Review(entry, LifeBounds.None, Stamp.Zero, effects);
        }

        if (entry.Elements is not null)
        {
            MoveCut(entry, Stamp.Latest, entry.Cut, effects);
        }
    }

    public void HideValue(KeyEntry entry, CallEffects effects) =>
        effects.SetValue(entry, data.Types.Single!.Kind.Tag, entry.Value.Hiding(entry.Value.Life.End));

    /// <summary>Hides the elements up to a cut, and shows the later ones.</summary>
    public void MoveCut(KeyEntry entry, Stamp from, Stamp cut, CallEffects effects)
    {
        Collection elements = entry.Elements!;
        RecordState register = elements.Register.Unhidden();
        register = cut > register.Cut ? register.Hiding(cut) : register;
        if (register.Cell?.HiddenThrough != elements.Register.Cell?.HiddenThrough)
        {
            effects.SetRegister(entry, register);
        }

        if (cut == from)
        {
            return;
        }

        effects.NoteTrimmed(entry);
        effects.Tombstones.Add((entry, Tombstones.Expired));
        elements.PurgeDue = elements.MayHide ? elements.PurgeDue : cut.UnixMilliseconds;
        if (elements.PendingCut is not null || !IsSmall(elements))
        {
            elements.PendingCut = cut;
            data.HiddenSweeps.Add(entry);
            return;
        }

        List<StoredElement> changed = [];
        for (ElementTree.Position at = elements.Tree.First(); at.IsValid; at = at.Next())
        {
            if (!data.Types.IsDerived(at.Tag) && at.State.TryHide(cut, out RecordState hidden))
            {
                changed.Add(new StoredElement(at.Suffix, hidden));
            }
        }

        changed.ForEach(element => effects.SetElement(entry, element.Suffix, element.State));
    }

    /// <summary>Reads the elements only for a past deadline. In a replay, the store can be ahead of the clock.</summary>
    private bool HasElementsAfter(KeyEntry entry, Stamp end) =>
        (end < context.Clock.Last || (context.IsReplaying && end < context.LatestAcceptable)) &&
        entry.Elements is { IsBlank: false, DamagedBundle: null } &&
        new KeyRange(data, reader).ElementsOf(entry).Any(element => element.State.Newest > end);
}

/// <summary>The cut of a collection, and the end of the last life in its register.</summary>
internal readonly record struct LifeBounds(Stamp Cut, Stamp End)
{
    public static LifeBounds None => new(Stamp.Zero, Stamp.Latest);
}
