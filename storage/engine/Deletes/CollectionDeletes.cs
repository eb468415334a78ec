using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Deletes a collection as one vector, whatever its size. A vector cannot say two things, which are removed by name first: what
/// came here before the writes of its origin that precede it, and the totals of counters, which other nodes may be adding to.
/// </summary>
/// <remarks>
/// If too many elements may have come early, or the key is only cached, the vector reaches the newest element of each origin, and
/// takes with it what that origin wrote to the key before, seen or not. A collection with too many counters is <i>retired</i>: it
/// moves to a hidden key, from which the resets are written in the background.
/// </remarks>
internal sealed class CollectionDeletes(EngineCall call, KeyspaceData data, CausalContext context, CallDeltas deltas)
{
    /// <summary>Fewer counters are reset by name however much the call has written.</summary>
    private const int RetiredElementsMin = 64;

    private CallEffects Effects => call.Effects;

    /// <summary>Moves a deleted collection to its hidden key, for the call that deletes it or a replay.</summary>
    public static void Retire(KeyspaceData data, CallEffects effects, KeyEntry entry, Dot delete) =>
        effects.RetireElements(entry, data.Resident.GetOrAdd(entry.Partition, HiddenName.Of(KeyRole.Retired, entry.Name, delete)));

    /// <param name="entry">The key.</param>
    /// <param name="all">Its elements; most deletes do not look at them.</param>
    /// <param name="isTrim">Whether only the elements are meant, so that <see cref="Anchors"/> are spared.</param>
    /// <returns>The vector.</returns>
    public VersionVector Delete(KeyEntry entry, IEnumerable<StoredElement> all, bool isTrim)
    {
        Collection elements = entry.Elements!;
        (bool isHeld, bool isTidy) = (context.Presence.IsHeld(entry.Partition), deltas.IsTidy(entry));
        bool needsResets = elements.HasCounters && !entry.IsHidden && !(context.Cluster.IsAlone && isTidy);
        bool retires = needsResets && isHeld && HasManyCounters(entry);
        bool namesEarly = !isTidy && !retires &&
            (isHeld ? LargeKeyLimits.CostOf(elements) <= call.WorkingBytes : elements.Counts.Total <= data.NamedRemovalsMax);
        VersionVector? newest = isTidy || namesEarly ? null : FindNewest(elements, all);
        foreach (CellDeadline replaced in (elements.Register.Cell?.Deadlines ?? []).Where(static entry => !entry.IsLive))
        {
            // If its elements have yet to arrive, they would have no TTL.
            (newest ??= new VersionVector()).Raise(replaced.Origin, replaced.Stamp);
        }

        bool sparesAnchors = isTrim || context.Cluster.IsAlone || entry.IsHidden;
        Stamp anchorsSince = sparesAnchors ? Stamp.Zero : Anchors.OldestIn(data.Types, elements);
        if (namesEarly || (needsResets && !retires))
        {
            RemoveByName(entry, all, onlyCounters: !namesEarly);
        }

        if (retires)
        {
            // Its timestamp names the hidden key.
            deltas.Renew();
        }

        VersionVector deleted = newest is null && anchorsSince == Stamp.Zero
            ? deltas.Clear(entry, retires: retires)
            : ClearBeyond(entry, newest, retires, anchorsSince);
        if (!elements.Register.IsEmpty && deltas.IsBeyondVector(entry, elements.Register))
        {
            Effects.SetRegister(entry, deltas.RemoveRegister(entry));
        }

        if (retires && TryAnnounceMove(entry))
        {
            call.OnTakeBack(() => call.Needs.Retarget(elements, entry));
            Retire(data, Effects, entry, deltas.Dot);
        }
        else
        {
            Effects.EmptyElements(entry);
        }

        return deleted;
    }

    /// <summary>Deletes the elements that a vector covers beyond the applied one, also those that have yet to come.</summary>
    public VersionVector ClearBeyond(
        KeyEntry entry, VersionVector? beyond, bool retires = false, Stamp anchorsSince = default)
    {
        VersionVector deleted = deltas.Clear(entry, beyond, retires, anchorsSince);
        var vector = new ClearVector(deleted) { AnchorsSince = anchorsSince };
        var clear = new PendingClear(entry.Partition, entry.Name, vector, deltas.Dot.Stamp);
        call.AfterCommit(() => context.Remember(clear));
        return deleted;
    }

    private static VersionVector FindNewest(Collection elements, IEnumerable<StoredElement> all)
    {
        var newest = new VersionVector();
        foreach (RecordState record in all.Select(static element => element.State).Append(elements.Register))
        {
            IEnumerable<Dot> increments = record.HoldsCounter
                ? record.ToCell().Slots.Where(static slot => slot.IsPresent).Select(static slot => new Dot(slot.Updated, slot.Origin))
                : [];
            foreach (Dot dot in record.LiveDots().Concat(increments))
            {
                newest.Raise(dot.Origin, dot.Stamp);
            }
        }

        return newest;
    }

    private bool HasManyCounters(KeyEntry entry)
    {
        long records = entry.Elements!.Counts.Total;
        long bytes = entry.Elements.PayloadBytes + (records * LargeKeyLimits.ResetNameCost(entry.Name));
        if (records >= RetiredElementsMin)
        {
            (records, bytes) = (records + Effects.Records, bytes + Effects.Body.Length);
        }

        return call.Session is not null && !call.Flushes.HasAny && !entry.IsDamaged &&
            (data.LargeKeys.IsLarge(records, bytes, data.Memory.BytesMax) || Effects.Limit.Exceeds(2 * records, 2 * bytes));
    }

    /// <returns>False if the call will run again.</returns>
    private bool TryAnnounceMove(KeyEntry entry)
    {
        if (call.Needs.IsEmpty && !data.Moves.TryAddReplicated(entry.Partition, isOfPeer: false))
        {
            call.Needs.Obstacle = data.Moves;
        }

        return call.Needs.IsEmpty;
    }

    private void RemoveByName(KeyEntry entry, IEnumerable<StoredElement> all, bool onlyCounters)
    {
        List<StoredElement> named = [];
        foreach (StoredElement element in all.Where(one => one.State.HoldsCounter || (!onlyCounters && deltas.IsBeyondVector(entry, one.State))))
        {
            named.Add(element);
            Effects.Limit.Check(named.Count, bytes: 0);
        }

        foreach ((byte[] suffix, RecordState state) in named)
        {
            if (!entry.Elements!.Knows(suffix))
            {
                entry.Elements.Load(suffix, state);
            }

            RecordKind kind = data.Types.KindOf(suffix[0])!;
            Effects.SetElement(entry, suffix, deltas.Remove(entry, kind, ElementSuffix.NameIn(kind, suffix), state));
        }
    }
}
