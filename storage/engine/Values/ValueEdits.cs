using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Changes a part of a key's single record at the cost of that part: by an edit in a cluster, and by a patch
/// where only one node writes the value.</summary>
internal sealed class ValueEdits(
    KeyspaceData data, CausalContext context, CallDeltas deltas, CallEffects effects, PagedValueReads reads)
{
    /// <summary>Up to here it is as cheap to write the whole, and the record stays a plain one.</summary>
    private const int WholeBytesMax = 1024;

    /// <summary>So it is when more than this part of the value changes.</summary>
    private const int PatchedPartMax = 4;

    /// <summary>Edits that are not stable after so long are not waited for.</summary>
    private const int StableWithinMilliseconds = 10_000;

    /// <summary>Whether a record takes edits. An edit cannot apply to the text of a counter, which changes on its own.
    /// </summary>
    public bool TakesEdits(RecordKind kind, in RecordState value) =>
        kind is { Merge: null, Test: null } && !value.HasCounter && (!context.Cluster.IsAlone || value.HasEdits);

    /// <summary>What a call has to wait for before it edits a key, if that has too many pending edits.</summary>
    /// <remarks>It is not asked again once the call has changed the key, or a long script would wait for itself.</remarks>
    public ICallObstacle? FindObstacle(KeyEntry entry, long now)
    {
        if (entry.IsTouched || entry.Value.EditCost < Limits.PendingEditBytesMax(data.Memory.BytesMax))
        {
            return null;
        }

        Stamp oldest = entry.Value.Cell!.OldestPendingEdit;
        bool isStalled = now - oldest.UnixMilliseconds > StableWithinMilliseconds &&
            (oldest > context.CompleteThrough(entry.Partition) || entry.Value.IsHiding);
        return isStalled ? PendingEdits.Stalled : data.Edits;
    }

    public void Edit(KeyEntry entry, RecordKind kind, scoped in StringEdit edit) =>
        effects.SetValue(entry, kind.Tag, deltas.Edit(entry, kind, entry.Value, edit));

    /// <summary>Whether a write is better made a patch of the visible value.</summary>
    public bool TakesPatch(RecordKind kind, in RecordState state, int offset, int count, out CellDot value)
    {
        value = default;

        // A short value takes a patch only from the call that wrote it, for a gap that is too long to be written.
        bool isWorthwhile = (state.Length > WholeBytesMax && count <= state.Length / PatchedPartMax) ||
            (state.Dot == deltas.Dot && offset - state.Length >= Limits.ValueGapBytesMax);
        return isWorthwhile && context.Cluster.IsAlone && kind is { Merge: null, Test: null } &&
            state is { HasCounter: false, HasEdits: false, IsHiding: false } && state.TryGetBase(out value) && value.State != DotState.LiveUnion;
    }

    /// <summary>Patches a live dot, visible or not.</summary>
    public void Patch(KeyEntry entry, RecordKind kind, in CellDot value, int offset, ReadOnlySpan<byte> bytes, bool setsBits = false)
    {
        if (value.Paged is { } paged && !reads.Has(entry, paged, offset, offset + bytes.Length, readAhead: offset + bytes.Length))
        {
            // The call runs again.
            return;
        }

        var patch = Abstractions.Crdt.Patch.Of(value, offset, bytes, setsBits ? null : deltas.Dot);
        deltas.Patch(entry, kind, value.Dot, patch);
        effects.PatchValue(entry, kind.Tag, value, patch);
    }
}
