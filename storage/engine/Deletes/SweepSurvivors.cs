using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Ends the sweeps of a paged collection in one step if few elements survive: it is emptied, as by a delete, and those are put back.
/// The removed rows are never read. The key's lock is held.</summary>
internal sealed class SweepSurvivors(KeyspaceData data, EngineCall call)
{
    /// <summary>As a multiple of the threshold for range tombstones. A shorter sweep is over within seconds.</summary>
    private const int HiddenMin = 64;

    /// <summary>Whether they are few, and all else that an emptied collection would lose is in the tombstone table.</summary>
    public bool AreFew(KeyEntry entry, HiddenRanges hidden) =>
        entry is { Elements: { IsPaged: true, HasEndedLife: false, Restamp: null } elements } &&
        elements.Counts.Total - hidden.Records <= data.RangeSweeps.Threshold && hidden.Records >= (long)HiddenMin * data.RangeSweeps.Threshold &&
        !data.StoredTombstones.MayHaveInRecords(entry.Hash) && !StoredKindsOf(elements).Contains(null) &&
        !Array.Exists(hidden.Sweeps, static sweep => sweep.NeedsCheckpoint || sweep.LeavesTooMuch);

    /// <returns>False if the call has missed data, or the survivors are too large.</returns>
    public bool TryRebuild(KeyEntry entry, HiddenRanges hidden)
    {
        Collection elements = entry.Elements!;
        List<StoredElement> survivors = [];
        long room = LargeKeyLimits.BytesInOneStep(data.Memory.WorkingBytes);
        foreach (StoredElement survivor in StoredKindsOf(elements).SelectMany(kind => Walk(entry, kind!, hidden)))
        {
            room -= survivor.Suffix.Length + survivor.State.Cost;
            if (room < 0)
            {
                break;
            }

            survivors.Add(survivor);
        }

        if (!call.Needs.IsEmpty)
        {
            return false;
        }

        if (survivors.Count != StoredKindsOf(elements).Sum(kind => elements.CountOf(kind!.Tag) - hidden.CountOf(kind)))
        {
            Array.ForEach(hidden.Sweeps, static sweep => sweep.LeavesTooMuch = true);
            return false;
        }

        survivors.Add(new StoredElement([StorageKeys.RegisterTag], elements.Register));
        try
        {
            call.Effects.EmptyElements(entry);
            survivors.ForEach(survivor => call.Effects.Set(entry, survivor.Suffix, survivor.State));
            return true;
        }
        catch (OutOfMemoryException)
        {
            call.Effects.Undo();
            throw;
        }
    }

    /// <summary>Null stands for a kind whose module is not loaded.</summary>
    private IEnumerable<RecordKind?> StoredKindsOf(Collection elements)
    {
        for (int i = 0; i < elements.Counts.Kinds; i++)
        {
            if (elements.Counts[i] is (byte tag, > 0) && !data.Types.IsDerived(tag))
            {
                yield return data.Types.KindOf(tag);
            }
        }
    }

    /// <summary>Follows the order in which the hidden elements are contiguous.</summary>
    private IEnumerable<StoredElement> Walk(KeyEntry entry, RecordKind kind, HiddenRanges hidden)
    {
        RecordKind order = hidden.AreScatteredIn(kind) ? kind.Index!.Kind : kind;
        RecordCursor scanFrom(byte[] suffix) => call.Elements.ScanFrom(entry, order, suffix);
        var walk = new SkippingCursor(call, order, hidden, scanFrom([order.Tag]), range => scanFrom(range.To));
        while (walk.Step())
        {
            yield return order == kind ? new StoredElement(walk.Suffix, walk.State) : call.Elements.Resolve(entry, kind, walk.Suffix);
        }
    }
}
