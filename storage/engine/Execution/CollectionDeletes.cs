using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>
/// Deletes a collection as one vector, whatever its size. First it removes by name what the applied vector cannot say: counters,
/// and what came here before the writes of its origin that precede it.
/// </summary>
/// <remarks>The applied vector says nothing of a cached key, nor of elements that came out of order. If those may be too many to name,
/// the vector reaches the newest element of each origin, and takes with it what that origin wrote to the key before, seen or not.</remarks>
internal sealed class CollectionDeletes(KeyspaceData data, CausalContext context, CallDeltas deltas, CallEffects effects)
{
    /// <param name="entry">The key.</param>
    /// <param name="all">Its elements; most deletes do not look at them.</param>
    /// <param name="call">The call that deletes.</param>
    /// <param name="readsDirectly">Whether it is short of memory: see <c>DirectReads</c>.</param>
    public void Delete(KeyEntry entry, IEnumerable<StoredElement> all, KeyspaceCall call, bool readsDirectly)
    {
        Collection elements = entry.Elements!;
        if (context.Presence.IsHeld(entry.Partition)
            ? LargeKeyLimits.CostOf(elements) > call.WorkingBytes && !deltas.IsTidy(entry)
            : elements.Counts.Total > data.NamedRemovalsMax)
        {
            ClearThroughNewest(entry, all, call);
        }
        else if (elements.HasCounters && (elements.IsPaged || elements.Counts.Total > data.NamedRemovalsMax || readsDirectly) &&
            context.Cluster.IsAlone && deltas.IsTidy(entry))
        {
            // A reset by name only serves to spare concurrent increments, and a standalone node has none.
            deltas.Clear(entry, withCounters: true);
        }
        else
        {
            RemoveUncovered(entry, all);
            deltas.Clear(entry);
        }

        if (!elements.Register.IsEmpty && deltas.IsBeyondVector(entry, elements.Register))
        {
            effects.SetRegister(entry, deltas.RemoveRegister(entry));
        }

        effects.EmptyElements(entry);
    }

    /// <summary>Deletes the elements that a vector covers beyond the applied one, also those that have yet to come.</summary>
    public void ClearBeyond(KeyEntry entry, VersionVector beyond, KeyspaceCall call)
    {
        var clear = new PendingClear(entry.Partition, entry.Name, new ClearVector(deltas.Clear(entry, beyond)), deltas.Dot.Stamp);
        call.AfterCommit(() => context.Remember(clear));
    }

    private void ClearThroughNewest(KeyEntry entry, IEnumerable<StoredElement> all, KeyspaceCall call)
    {
        var newest = new VersionVector();
        foreach (Dot dot in all.SelectMany(static element => element.State.LiveDots()).Concat(entry.Elements!.Register.LiveDots()))
        {
            newest.Raise(dot.Origin, dot.Stamp);
        }

        if (entry.Elements.HasCounters)
        {
            RemoveByName(entry, all, onlyCounters: true);
        }

        ClearBeyond(entry, newest, call);
    }

    private void RemoveUncovered(KeyEntry entry, IEnumerable<StoredElement> all)
    {
        bool isTidy = deltas.IsTidy(entry);
        if (isTidy && entry.Elements is { HasCounters: true, IsPaged: false, Tree.IsPacked: true })
        {
            ResetCounters(entry);
        }
        else if (entry.Elements!.HasCounters || !isTidy)
        {
            RemoveByName(entry, all, onlyCounters: isTidy);
        }
    }

    /// <summary>The same as <see cref="RemoveByName"/> for one block that is about to be emptied: nothing is copied.</summary>
    private void ResetCounters(KeyEntry entry)
    {
        ReadOnlySpan<byte> block = entry.Elements!.Tree.Packed;
        for (int at = PackedElements.First; at < block.Length; at = PackedElements.Next(block, at))
        {
            if (!PackedElements.IsCounterAt(block, at))
            {
                continue;
            }

            ReadOnlySpan<byte> suffix = PackedElements.SuffixAt(block, at);
            RecordKind kind = data.Types.KindOf(suffix[0])!;
            RecordState left = deltas.Remove(entry, kind, ElementSuffix.NameIn(kind, suffix), PackedElements.StateAt(block, at));
            if (!left.IsEmpty)
            {
                effects.SetElement(entry, suffix, left);
            }
        }
    }

    public void RemoveByName(KeyEntry entry, IEnumerable<StoredElement> all, bool onlyCounters)
    {
        List<StoredElement> named =
            [.. all.Where(element => element.State.HasCounter || (!onlyCounters && deltas.IsBeyondVector(entry, element.State)))];
        foreach ((byte[] suffix, RecordState state) in named)
        {
            if (!entry.Elements!.Knows(suffix))
            {
                entry.Elements.Load(suffix, state);
            }

            RecordKind kind = data.Types.KindOf(suffix[0])!;
            effects.SetElement(entry, suffix, deltas.Remove(entry, kind, ElementSuffix.NameIn(kind, suffix), state));
        }
    }
}
