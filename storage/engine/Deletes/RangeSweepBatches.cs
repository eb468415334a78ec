using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Removes the next few elements of a <see cref="RangeSweep"/>. The store is read without the key's lock. Nothing is journaled,
/// because the tombstone is kept until a checkpoint has the result.</summary>
internal sealed class RangeSweepBatches(KeyspaceData data, ColdReader reader, ChangeCommit changes, EngineCall call)
{
    private const int PageBytes = 64 * 1024;

    /// <summary>Looking up the element of an index entry in the store takes as long as scanning about so many.</summary>
    private const int ScannedPerLookup = 4;

    // Reused, so that a sweep causes few collections. Methods of a list of these would also be compiled under the lock.
    private readonly StoredElement[] _records = new StoredElement[LargeKeyLimits.BatchRecordsMax];
    private readonly CallTicket _ticket = new();
    private readonly SweepSurvivors _survivors = new(data, call);

    /// <summary>The elements that are visited while a lock is held.</summary>
    private int Length { get; } = Math.Clamp(data.RangeSweeps.Threshold / 8, 1, LargeKeyLimits.BatchRecordsMax);

    /// <summary>The memory of the empty records that stand for removed rows until a checkpoint.</summary>
    public long EmptiedBytes { get; set; }

    /// <summary>Runs one batch, and completes the sweep after its last.</summary>
    /// <param name="sweep">The sweep.</param>
    /// <returns>Whether it has read the store.</returns>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public bool Run(RangeSweep sweep)
    {
        try
        {
            bool hasRead = false;
            while (TryRun(sweep) is { } missing)
            {
                reader.ReadAtOnce(missing with { ElementPages = Array.ConvertAll(missing.ElementPages, static page => page with { IsReadOnce = !page.Reverse }) });
                hasRead = true;
            }

            return hasRead;
        }
        finally
        {
            _ticket.Finish();
            Array.Clear(_records);
        }
    }

    /// <returns>What has to be read first; null when the batch is done.</returns>
    private ColdRequest? TryRun(RangeSweep sweep)
    {
        (Shard shard, ulong hash) = (data.ShardOf(sweep.Partition), data.HashOf(sweep.Name));
        lock (shard.Lock)
        {
            if (sweep.Tombstone.IsSwept)
            {
                // A rename has ended it, and the name may stand for another collection.
                return null;
            }

            call.Begin(Moment.At(-1), dot: default, readOnly: true, _ticket);
            KeyEntry? entry = shard.Find(hash, sweep.Name);
            if (entry is null ? shard.MayHaveCold(hash, sweep.Name) : data.Unswept.IsStale(entry))
            {
                call.Needs.Add(new ColdKey(hash, sweep.Partition, sweep.Name));
            }
            else if (entry?.Elements is { } elements)
            {
                sweep.Pins.Pin(entry);

                // A sweep adds no write, so it counts as the oldest change: a later delete or flush can still cover the slice.
                call.Effects.Streamed = new Stamp(1);
                if (elements.Hidden is not { } hidden || !_survivors.AreFew(entry, hidden))
                {
                    Sweep(sweep, entry, elements);
                }
                else if (_survivors.TryRebuild(entry, hidden))
                {
                    changes.Conclude(call.Effects, ChangeCause.Expiry);
                    Array.ForEach(hidden.Sweeps, data.RangeSweeps.Complete);
                }
            }
            else
            {
                data.RangeSweeps.Complete(sweep);
            }

            call.End();
            return call.Needs.IsEmpty ? null : call.Needs.For(_ticket);
        }
    }

    private void Sweep(RangeSweep sweep, KeyEntry entry, Collection elements)
    {
        if (elements.IsPaged && sweep.Rest.From[0] != sweep.Kind.Tag && ScannedPerLookup * sweep.Remaining > elements.CountOf(sweep.Kind.Tag))
        {
            sweep.VisitAll();
        }

        (byte[] from, byte[] to) = sweep.Rest;
        int count = Read(entry, from, to, out byte[]? next);
        bool isByIndex = from[0] != sweep.Kind.Tag;
        for (int i = 0; isByIndex && i < count; i++)
        {
            _records[i] = call.Elements.Resolve(entry, sweep.Kind, _records[i].Suffix);
        }

        if (!call.Needs.IsEmpty)
        {
            return;
        }

        // A sweep that is not hidden may remove the elements of those that are.
        HiddenRanges? hidden = elements.Hidden?.Sweeps.Contains(sweep) == true ? elements.Hidden : null;
        elements.Hidden = null;
        int removed = Remove(sweep, entry, count);
        (elements.Hidden, sweep.Remaining) = (hidden, sweep.Remaining - removed);
        if (elements.IsPaged && removed == count)
        {
            elements.ResidentRanges.Add(from, next ?? to);
        }

        // Clients were notified with the tombstone. As with expiry, only Redis replicas have to be told now.
        changes.Conclude(call.Effects, ChangeCause.Expiry);
        if (next is not null)
        {
            sweep.Rest = (next, to);
        }
        else if (isByIndex && hidden is null && ((elements.HasCounters && !sweep.Tombstone.WithCounters) || elements.HasEndedLife))
        {
            // A concurrent increment moves an element in the index, and hiding it takes it out.
            sweep.VisitAll();
        }
        else
        {
            if (elements.IsPaged && hidden is not null && from[0] != sweep.Tombstone.OrderTag)
            {
                // Walks need not read the deleted index rows.
                elements.ResidentRanges.Add(sweep.Tombstone.From, sweep.Tombstone.To);
            }

            elements.Hidden = hidden?.Without(sweep);
            data.RangeSweeps.Complete(sweep);
        }
    }

    /// <summary>Reads the records of a batch, which ends with its page at the latest.</summary>
    /// <returns>Their number.</returns>
    private int Read(KeyEntry entry, byte[] from, byte[] to, out byte[]? next)
    {
        int count = 0;
        next = null;

        // The next batch would read the rest of a longer page again.
        ElementPage? page = entry.Elements!.IsPaged ? PagedCursor.FindPage(call, entry, from[0], from, reverse: false, PageBytes, Length) : null;
        if (!call.Needs.IsEmpty)
        {
            return count;
        }

        next = page is not null && page.High.AsSpan().SequenceCompareTo(to) < 0 ? page.High : null;
        RecordCursor walk = call.Elements.ScanFrom(entry, call.KindOf(from[0])!, from);
        for (long visited = 0, bytes = 0; walk.Step() && walk.Suffix is var suffix && suffix.AsSpan().SequenceCompareTo(next ?? to) < 0; visited++)
        {
            if (visited == Length || bytes >= LargeKeyLimits.SweptBytesMax)
            {
                next = suffix;
                break;
            }

            if (walk.State is { IsEmpty: false } state)
            {
                _records[count++] = new StoredElement(suffix, state);
                bytes += suffix.Length + state.Cost;
            }
        }

        // The walk may have asked for the page after this one.
        call.Needs.Clear();
        return count;
    }

    /// <returns>The number of elements that are gone.</returns>
    private int Remove(RangeSweep sweep, KeyEntry entry, int count)
    {
        (Collection elements, CallEffects effects, int removed) = (entry.Elements!, call.Effects, 0);
        try
        {
            for (int i = 0; i < count; i++)
            {
                (byte[] suffix, RecordState state) = _records[i];
                if (sweep.Tombstone.TryRemove(sweep.Kind, suffix, state, out RecordState left))
                {
                    ElementTree.Position at = elements.Tree.Find(suffix);
                    effects.SetElement(entry, suffix, at.IsValid ? at : elements.Load(suffix, state), state, left);
                    removed += left.IsVisible ? 0 : 1;
                }
            }

            for (int step = 0; elements.IsPaged && step < effects.Steps.Count; step++)
            {
                EmptiedBytes += LargeKeyLimits.RecordCost + effects.SuffixOf(effects.Steps[step]).Length;
            }

            return removed;
        }
        catch (OutOfMemoryException)
        {
            effects.Undo();
            throw;
        }
    }
}
