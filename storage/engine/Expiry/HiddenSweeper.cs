using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>The job that applies the <see cref="Collection.PendingCut"/> of large collections, and purges hidden
/// elements, a batch of each key in turn. The mark <see cref="Tombstones.Expired"/> pins those keys, and restarts the
/// work after a stop.</summary>
internal sealed class HiddenSweeper(
    KeyspaceData data, CausalContext context, ColdReader reader, Tombstones tombstones, ChangeCommit changes)
{
    private readonly CallEffects _effects = new(data, tombstones);
    private readonly KeyLives _lives = new(data, context, reader);
    private readonly KeyRange _ranges = new(data, reader);
    private readonly TombstoneSpill _spill = new(data, context);
    private readonly Dictionary<KeyEntry, (Stamp Cut, KeySweep Sweep)> _cuts = [];
    private readonly Dictionary<KeyEntry, HiddenPurge> _purges = [];

    public IEnumerable<JobStatus> SweepAll()
    {
        while (!data.HiddenSweeps.IsEmpty)
        {
            foreach (HiddenSweeps.Request request in data.HiddenSweeps.All())
            {
                Shard shard = data.ShardOf(request.Entry.Partition);
                if (data.Memory.FillsBatch(shard, request.Entry.Partition))
                {
                    yield return JobStatus.Checkpoint;
                }

                Advance(shard, request);
                if (data.Jobs.IsPaced)
                {
                    shard.Queue.GiveWay();
                }
            }

            yield return JobStatus.More;
        }
    }

    private void Advance(Shard shard, HiddenSweeps.Request request)
    {
        KeyEntry entry = request.Entry;
        KeySweep? sweep = _cuts.GetValueOrDefault(entry).Sweep ?? _purges.GetValueOrDefault(entry)?.Sweep;
        using PreloadedRange rows = sweep?.Preload() ?? default;
        lock (shard.Lock)
        {
            if (entry is { IsDropped: false, IsDamaged: false, Elements: { } elements } && Step(request, elements))
            {
                return;
            }

            _cuts.Remove(entry);
            AbandonPurge(entry);
            data.HiddenSweeps.Complete(request);
        }
    }

    /// <returns>Whether there are more steps.</returns>
    private bool Step(HiddenSweeps.Request request, Collection elements)
    {
        KeyEntry entry = request.Entry;
        if (request.EndsLife && elements is { PendingCut: null, HasContent: true } && !entry.Value.IsVisible &&
            context.Times.Read().IsPast(entry.Deadline))
        {
            // The register is cut last: until then the key has simply expired, and can be purged whole.
            elements.PendingCut = entry.Life.End;
            changes.Retain(_effects, entry);
            return true;
        }

        return elements.PendingCut is { } cut ? ApplyCut(entry, cut) : !request.EndsLife && !_cuts.ContainsKey(entry) && Purge(entry);
    }

    private bool ApplyCut(KeyEntry entry, Stamp cut)
    {
        AbandonPurge(entry);
        if (!_cuts.TryGetValue(entry, out (Stamp Cut, KeySweep Sweep) running) || running.Cut != cut)
        {
            _cuts[entry] = (cut, new KeySweep(data, reader, entry, record =>
                !_ranges.IsOther(record.Suffix) && record.State.TryHide(cut, out RecordState hidden) ? hidden : null));
            return true;
        }

        running.Sweep.Remove(_effects);
        if (running.Sweep.IsDone)
        {
            entry.Elements!.PendingCut = null;
            _lives.MoveCut(entry, cut, cut, _effects);
            _effects.NoteTrimmed(entry);
        }

        changes.Conclude(_effects, ChangeCause.Peer);
        return !running.Sweep.IsDone;
    }

    private bool Purge(KeyEntry entry)
    {
        if (!_purges.TryGetValue(entry, out HiddenPurge? purge))
        {
            _purges.Add(entry, purge = new HiddenPurge(data, context, reader, entry));
        }

        if (!purge.IsValid)
        {
            return false;
        }

        bool hasMore = purge.Step(_effects);
        changes.Conclude(_effects, ChangeCause.Upkeep);
        if (!hasMore)
        {
            _purges.Remove(entry);
            if (purge.RetainedSince is { } since)
            {
                _spill.Retain(new Tombstone(entry, Tombstones.Expired), since);
            }
        }

        return hasMore;
    }

    private void AbandonPurge(KeyEntry entry)
    {
        if (_purges.Remove(entry, out HiddenPurge? purge))
        {
            purge.Abandon();
        }
    }
}
