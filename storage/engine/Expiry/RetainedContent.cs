using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Purges expired content when its tombstone has its turn, or stores that tombstone until the absent members
/// are back. The key is locked.</summary>
internal sealed class RetainedContent(KeyspaceData data, CausalContext context, ChangeCommit changes, CallEffects effects)
{
    private readonly TombstoneSpill _spill = new(data, context);

    /// <summary>The turn of a key's <see cref="Tombstones.Expired"/> mark.</summary>
    /// <returns>Whether it stays in the table.</returns>
    public bool KeepsMark(Tombstone mark)
    {
        KeyEntry entry = mark.Entry;
        if (entry.IsDropped)
        {
            return false;
        }

        if (entry.IsAnnounced && context.PurgeRule.MayPurge(entry))
        {
            context.NoteReaped(entry.Partition);
            effects.Vanish(entry);
            changes.Conclude(effects, ChangeCause.Upkeep);
        }

        if (data.HiddenSweeps.Has(entry))
        {
            return true;
        }

        if (entry.Elements is { MayHide: true } or { HasEndedLife: true })
        {
            if (entry.Elements.PurgeDue >= context.ReapedThroughOf(entry))
            {
                return !_spill.TryStoreExcess(mark);
            }

            data.HiddenSweeps.Add(entry);
            return true;
        }

        return entry.IsAnnounced && !TryRetain(mark, entry.Oldest);
    }

    /// <summary>The turn of a value or field that has an ended life of its own.</summary>
    /// <returns>Whether it stays in the table.</returns>
    public bool KeepsRecord(Tombstone record, in RecordState state)
    {
        KeyEntry entry = record.Entry;
        if (!context.PurgeRule.MayPurge(entry, state.Oldest, state.Cut.UnixMilliseconds + 1))
        {
            return state.Cell!.HasMarkers || !TryRetain(record, state.Oldest);
        }

        RecordState left = state.Purged();
        context.NoteReaped(entry.Partition);
        effects.Set(entry, record.Suffix, left);
        changes.Conclude(effects, ChangeCause.Upkeep);
        return left.IsTombstone;
    }

    private bool TryRetain(Tombstone record, Stamp since)
    {
        if (context.IsReplaying || context.PurgeRule.IsUnknownToAbsent(since))
        {
            return _spill.TryStoreExcess(record);
        }

        _spill.Retain(record, since);
        return true;
    }
}
