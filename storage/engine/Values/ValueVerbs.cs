using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>What a call does to a key's single record.</summary>
internal sealed class ValueVerbs(CallDeltas deltas, CallEffects effects)
{
    /// <returns>True when nothing was visible before.</returns>
    public bool Put(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> payload, in PutOptions options)
    {
        ref RecordState old = ref entry.Value;
        bool added = !old.IsVisible;
        deltas.RenewStamp(old);
        long deadline = old.DeadlineAfter(options);
        if (kind.Merge is null && deltas.IsPlain(old, options, isValue: true))
        {
            deltas.PutPlain(entry, kind, default, payload, deadline);
            effects.SetValue(entry, kind.Tag, deltas.Dot, payload, deadline);
        }
        else
        {
            Join(entry, kind, payload, options, deadline);
        }

        return added;
    }

    /// <summary>The same over a record that is not here.</summary>
    public bool Replace(KeyEntry entry, RecordKind kind, in RecordState old, ReadOnlySpan<byte> payload, in PutOptions options)
    {
        long deadline = old.DeadlineAfter(options);
        bool added = !old.IsVisible;
        effects.SetValue(entry, kind.Tag, deltas.Put(entry, kind, default, old, payload, options, deadline));
        return added;
    }

    public void Increment(KeyEntry entry, RecordKind kind, CounterSum amount)
    {
        ref RecordState old = ref entry.Value;
        deltas.RenewStamp(old);
        if (old.Cell is null || !TryIncrementInPlace(entry, kind, amount))
        {
            effects.SetValue(entry, kind.Tag, deltas.Increment(entry, kind, default, old, amount));
        }
    }

    /// <returns>True when something was visible.</returns>
    public bool Remove(KeyEntry entry, RecordKind kind)
    {
        bool wasVisible = entry.Value.IsVisible;
        if (wasVisible || entry.Value.IsHiding)
        {
            effects.SetValue(entry, kind.Tag, deltas.Remove(entry, kind, default, entry.Value));
        }

        return wasVisible;
    }

    /// <summary>Repeats the TTL of a value that was changed in part. Plain values and counters have done so already.</summary>
    public void Carry(KeyEntry entry, RecordKind kind)
    {
        if (entry.Value is { Cell: not null, Deadline: not Cell.NoDeadline } &&
            deltas.Carry(entry, kind.Tag, entry.Value) is var carried && carried.Cell != entry.Value.Cell)
        {
            effects.SetValue(entry, kind.Tag, carried);
        }
    }

    /// <summary>Removes what origins wrote up to a vector, here or not.</summary>
    public void RemoveThrough(KeyEntry entry, RecordKind kind, VersionVector through) =>
        effects.SetValue(entry, kind.Tag, deltas.RemoveThrough(entry, kind, entry.Value, through));

    public void Expire(KeyEntry entry, RecordKind kind, long deadline) =>
        effects.SetValue(entry, kind.Tag, deltas.Expire(entry, kind.Tag, default, entry.Value, deadline));

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Join(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> payload, in PutOptions options, long deadline) => effects.SetValue(
        entry, kind.Tag, deltas.Put(entry, kind, default, entry.Value, MergedPayloads.Over(kind, entry.Value, payload), options, deadline));

    /// <summary>Advances a counter that lies beside other things, if this node already counts in it.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryIncrementInPlace(KeyEntry entry, RecordKind kind, CounterSum amount)
    {
        if (entry.Value.Cell is not { IsHiding: false } cell || deltas.MustCarry(entry.Value.Deadline) ||
            cell.FindSlot(deltas.Dot.Origin) is not { IsPresent: true, EarlierSince.Value: 0 } current)
        {
            return false;
        }

        effects.SetSlot(entry, kind.Tag, current, deltas.Increment(entry, kind, current, amount));
        return true;
    }
}
