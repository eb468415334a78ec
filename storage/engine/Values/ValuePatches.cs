using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Changes a part of a key's single record at the cost of that part, where that can be done.</summary>
internal sealed class ValuePatches(
    CausalContext context, CallDeltas deltas, CallEffects effects, PagedValueReads reads, Action<KeyEntry> clearElements,
    Action<KeyEntry> beforeRewrite)
{
    /// <summary>Up to here it is as cheap to write the whole, and the record stays a plain one.</summary>
    public const int WholeBytesMax = 1024;

    /// <summary>So it is when more than this part of the value changes.</summary>
    private const int PatchedPartMax = 4;

    /// <returns>False when the whole has to be written.</returns>
    public bool TryPatch(KeyEntry entry, RecordKind kind, int offset, ReadOnlySpan<byte> bytes, PatchKind meaning)
    {
        if (!IsWorthwhile(entry.Value, offset, bytes.Length) || !TakesPatches(entry, kind, out CellDot value))
        {
            return false;
        }

        if (entry is { Elements.IsVisible: true })
        {
            // Like any write, it deletes a collection that concurrent writes have left under its name.
            clearElements(entry);
        }

        if (NeedsRewrite(entry, meaning))
        {
            beforeRewrite(entry);
            return false;
        }

        Write(entry, kind, value, offset, bytes, meaning);
        return true;
    }

    /// <summary>Patches a live dot, visible or not.</summary>
    public void Write(KeyEntry entry, RecordKind kind, in CellDot value, int offset, ReadOnlySpan<byte> bytes, PatchKind meaning)
    {
        if (value.Paged is { } paged && !reads.Has(entry, paged, offset, offset + bytes.Length, readAhead: offset + bytes.Length))
        {
            // The call runs again.
            return;
        }

        var patch = Patch.Of(value, offset, bytes, meaning == PatchKind.Bits ? null : deltas.Dot);
        deltas.Patch(entry, kind, value.Dot, patch);
        effects.PatchValue(entry, kind.Tag, value, patch);
    }

    private static bool TakesPatches(KeyEntry entry, RecordKind kind, out CellDot value) => entry.Value.TryGetLive(entry.Value.Dot, out value) &&
        value.State != DotState.LiveUnion && kind is { Merge: null, Test: null };

    private bool NeedsRewrite(KeyEntry entry, PatchKind meaning) =>
        !IsSettled(entry) || (meaning == PatchKind.Text && entry.Value.Origin != context.Origin && !context.Cluster.IsAlone);

    /// <summary>A short value takes a patch only from the call that wrote it, for a gap that is too long to be written.</summary>
    private bool IsWorthwhile(in RecordState value, int offset, int count) =>
        (value.Length > WholeBytesMax && count <= value.Length / PatchedPartMax) ||
        (value.Dot == deltas.Dot && offset - value.Length >= Limits.ValueGapBytesMax);

    /// <summary>Whether this node keeps the key, and the key holds nothing but its value: a write replaces what else it
    /// has seen, which a patch cannot.</summary>
    private bool IsSettled(KeyEntry entry)
    {
        int live = 0;
        for (int i = 0; i < entry.Value.Cell?.Dots.Count; i++)
        {
            live += entry.Value.Cell.Dots[i].IsLive ? 1 : 0;
        }

        return live <= 1 && entry is { Value: { HasCounter: false, IsHiding: false }, Elements: not { IsVisible: true } } &&
            context.Presence.IsHere(entry.Partition);
    }
}
