using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Range tombstones within a call: writes them, and shows a collection without its <see cref="HiddenRanges"/>. A call that needs more
/// than this view offers waits for the sweep. If the tombstone is its own, it runs again and removes the elements one by one.
/// </summary>
internal sealed class CallRanges(EngineCall call, KeyspaceData data, CausalContext context, CallDeltas deltas, ElementVerbs verbs)
{
    /// <summary>The number of elements from which a removal is written as a range tombstone, or else is refused at once.</summary>
    public long ThresholdOf(KeyEntry entry, RecordKind order) =>
        TombstoneThresholdOf(entry, order) ?? call.Effects.Limit.RecordsMax;

    /// <summary>Removes the elements from one name through another.</summary>
    public void Remove(KeyEntry entry, RecordKind order, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last, long count)
    {
        if (!call.Needs.IsEmpty)
        {
            return;
        }

        Collection elements = entry.Elements!;
        bool isAll = count == data.Types.TypeOf(order.Tag)!.Kinds.Sum(kind => CountOf(entry, kind));

        if (isAll)
        {
            verbs.Clear(entry, isTrim: true);
            return;
        }

        if (TombstoneThresholdOf(entry, order) is null)
        {
            throw new WriteLimitException();
        }

        var tombstone = new RangeTombstone([order.Tag, .. first], [order.Tag, .. last, 0], context.AppliedWith(entry.Partition, deltas.Dot))
        {
            Digest = new RecordDigests(data.Types).OfElements(entry),
            Count = count,
            WithCounters = elements.HasCounters,
        };
        var sweep = new RangeSweep(entry.Partition, entry.Name, tombstone, order.Indexed ?? order);

        if (!HiddenRanges.TryAdd(elements, sweep))
        {
            AwaitSweep(entry);
            return;
        }

        call.OnTakeBack(() => elements.Hidden = elements.Hidden?.Without(sweep));
        deltas.RemoveRange(entry, tombstone);
        call.Effects.Touch(entry);
        PendingClear clear = PendingClear.OfRange(entry.Partition, entry.Name, tombstone, deltas.Dot.Stamp);
        call.AfterCommit(() =>
        {
            context.Clears.Add(clear);
            data.RangeSweeps.Add(sweep, entry);
        });
    }

    /// <summary>Makes the call wait if a key that it has opened has an unswept range that is not hidden.</summary>
    public void CheckOpened(Key key, ReadOnlySpan<byte> stored)
    {
        if (data.RangeSweeps.Find(stored, except: EngineCall.Find(key)?.Elements?.Hidden) is { } sweep)
        {
            call.Needs.Obstacle ??= sweep;
        }
    }

    /// <summary>Makes the call wait if a collection has hidden ranges.</summary>
    /// <returns>Whether it has.</returns>
    public bool AwaitSweep(KeyEntry entry)
    {
        if (HiddenOf(entry) is not { } hidden)
        {
            return false;
        }

        // After a miss the call may have gone astray, and runs again anyway.
        if (call.Needs.IsEmpty)
        {
            RangeSweep sweep = Array.Find(hidden.Sweeps, static sweep => sweep.IsStarted) ?? hidden.Sweeps[0];
            call.Ticket!.AvoidsRangeTombstones |= !sweep.IsStarted;
            call.Needs.Obstacle = sweep;
        }

        return true;
    }

    public long CountOf(KeyEntry entry, RecordKind kind) => (entry.Elements?.CountOf(kind.Tag) ?? 0) - (HiddenOf(entry)?.CountOf(kind) ?? 0);

    public bool TryGet(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        bool isFound = verbs.TryGet(entry, kind, element, out value);
        if (isFound && (kind.Indexed is null ? HiddenOf(entry) : InOrderOf(entry, kind))?.Contains(kind, element, value) == true)
        {
            value = default;
            return false;
        }

        return isFound;
    }

    public ElementCursor Scan(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> from, bool reverse)
    {
        RecordCursor walk = verbs.Scan(entry, kind, from, reverse);
        return InOrderOf(entry, kind) is { } hidden ? Skipping(entry, kind, hidden, walk, reverse) : walk;
    }

    public ElementCursor ScanAt(KeyEntry entry, RecordKind kind, long index)
    {
        if (InOrderOf(entry, kind) is not { } hidden)
        {
            return verbs.ScanAt(entry, kind, index);
        }

        foreach (RangeSweep sweep in hidden.Sweeps)
        {
            bool isBefore = sweep.Tombstone.OrderTag == kind.Tag && verbs.RankOf(entry, kind, sweep.Tombstone.From.AsSpan(1)) <= index;
            index += isBefore ? sweep.Remaining : 0;
        }

        return verbs.ScanAt(entry, kind, index) is RecordCursor walk
            ? Skipping(entry, kind, hidden, walk, reverse: false)
            : NoElements.Cursor;
    }

    public long RankOf(KeyEntry entry, RecordKind kind, ReadOnlySpan<byte> element)
    {
        if (InOrderOf(entry, kind) is not { } hidden)
        {
            return verbs.RankOf(entry, kind, element);
        }

        byte[] suffix = [kind.Tag, .. element];
        suffix = hidden.RangeWith(suffix)?.From ?? suffix;
        long rank = verbs.RankOf(entry, kind, suffix.AsSpan(1));
        foreach (RangeSweep sweep in hidden.Sweeps)
        {
            rank -= sweep.Tombstone.OrderTag == kind.Tag && sweep.Tombstone.To.AsSpan().SequenceCompareTo(suffix) <= 0 ? sweep.Remaining : 0;
        }

        // A miss makes the rank 0.
        return Math.Max(0, rank);
    }

    /// <summary>There is no tombstone where the version vector may not cover all elements, or peers have to be sent the totals of counters.</summary>
    private long? TombstoneThresholdOf(KeyEntry entry, RecordKind order)
    {
        Collection elements = entry.Elements!;
        long bytesMax = LargeKeyLimits.BytesInOneStep(call.WorkingBytes);
        long threshold = Math.Min(data.RangeSweeps.Threshold, 2 + (bytesMax / (elements.AverageBytes + LargeKeyLimits.RecordCost)));
        bool isPossible = elements.CountOf(order.Tag) >= threshold && call.Ticket is { AvoidsRangeTombstones: false } &&
            !elements.HasEndedLife && (!elements.HasCounters || call.IsAlone) &&
            (data.Types.TypeOf(order.Tag)!.ElementsExpired is null || elements.CountOf(StorageKeys.ElementDeadlineTag) == 0) &&
            context.Presence.IsHeld(entry.Partition) && deltas.IsTidy(entry);
        return isPossible ? threshold : null;
    }

    private SkippingCursor Skipping(KeyEntry entry, RecordKind kind, HiddenRanges hidden, RecordCursor walk, bool reverse) =>
        new(call, kind, hidden, walk, range => verbs.ScanFrom(entry, kind, reverse ? range.From : range.To, reverse));

    /// <summary>The engine's own calls have no session, and see all elements.</summary>
    private HiddenRanges? HiddenOf(KeyEntry entry) => entry.Elements?.Hidden is { } hidden && call.Session is not null ? hidden : null;

    /// <summary>The hidden ranges, if they are ranges in the order of a kind; the call waits if they are not.</summary>
    private HiddenRanges? InOrderOf(KeyEntry entry, RecordKind kind) =>
        HiddenOf(entry) is { } hidden && !(hidden.AreScatteredIn(kind) && AwaitSweep(entry)) ? hidden : null;
}
