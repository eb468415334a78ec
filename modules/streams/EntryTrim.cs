using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>An entry that a trim has walked over.</summary>
/// <param name="Origin">Who wrote it.</param>
/// <param name="Id">Its ID.</param>
/// <param name="Dot">That write.</param>
/// <param name="IsHeld">Whether a group still needs it.</param>
internal record struct VisitedEntry(uint Origin, StreamId Id, Dot Dot, bool IsHeld = false);

/// <summary>A trim that cannot go by rank alone. It walks the oldest entries, and checks them against the groups in batches.</summary>
/// <param name="key">The stream.</param>
/// <param name="trim">The options.</param>
/// <param name="unseen">The entry that a sliced run has appended, and that its reads do not see.</param>
internal ref struct EntryTrim(Key key, TrimOptions trim, StreamId? unseen)
{
    private const int BatchLengthMax = 256;
    private const int BatchBytesMax = 64 * 1024;

    /// <summary>Walking past so many entries on disk takes about 7 ms, which is as long as other clients should wait.</summary>
    private const int HeldMax = 2048;

    private const int RecordsPerHeld = Limits.SlicedTrimElementsMin / HeldMax;

    /// <summary>What is read from disk for an entry that stays, besides its fields.</summary>
    private const int HeldBytes = 256;

    private readonly Key _key = key;
    private readonly KeyspaceCall _call = key.Call;
    private readonly EntryReferences _references = new(key.Call, key, trim.Policy);
    private readonly List<VisitedEntry> _batch = [];
    private readonly List<VisitedEntry> _going = [];
    private readonly EntryRuns? _runs = key.Call.IsSliced ? new EntryRuns() : null;
    private long _removed;

    private readonly long Length => _key.CountOf(StreamRecords.Entry);

    /// <summary>Removes up to a number of entries.</summary>
    /// <returns>How many went; 0 if the command is deferred to run in slices.</returns>
    internal long Remove(long count)
    {
        // The writes of peers would shift the ranks in a sliced run.
        long length = Length;
        StreamId start = count < OldestEntries.RankedFrom || _call.IsSliced ? StreamId.Zero
            : StreamId.Min(_references.FindFirst(), OldestEntries.IdAfter(_key, count));
        _removed = start == StreamId.Zero ? 0 : OldestEntries.RemoveBelow(_key, start);

        // If they are still there, the engine could not write a range tombstone.
        return (Length > length - _removed && _call.TryRunInSlices()) || !TryWalk(start, count) ? 0 : _removed;
    }

    /// <returns>False if the command is deferred, or lacks data without which held entries seem removable.</returns>
    private bool TryWalk(StreamId start, long count)
    {
        (WriteMeter meter, bool isRepeated) = (WriteMeter.ForTrim(_call), _call.HasRunInSlices);
        StreamId last = StreamId.Min(_references.LastRemovable, trim.Strategy == TrimStrategy.MinId ? trim.MinId.Previous : StreamId.Max);
        EntryWalk walk = EntryWalk.Forward(_key, start, last);

        // After its sliced trim, an XADD does not walk past all held entries again.
        long heldMax = isRepeated ? HeldMax : long.MaxValue;
        for (long held = 0; held < heldMax && Wanted(count) is > 0 and long wanted && TryRead(walk, Math.Max(wanted, held), out long bytes);)
        {
            int taken = Take(Wanted(count));
            int kept = _batch.Count - taken;
            held += kept;
            if (_call.HasMissed || !(isRepeated || meter.TryAdd(bytes + (kept * HeldBytes), taken + (kept * RecordsPerHeld))))
            {
                return false;
            }
        }

        _runs?.EndAll(_key);
        if (unseen is { } newest && newest <= last && Wanted(count) > 0 && !_references.Hold(_call.Origin.Value, newest))
        {
            _going.Add(new VisitedEntry(_call.Origin.Value, newest, Dot: default));
            _removed++;
        }

        // Outside a sliced run, a write would have disturbed the walk.
        _references.Drop(_going, bytes => isRepeated || meter.TryAdd(bytes, records: 2));
        for (int i = 0; i < _going.Count && !meter.IsDeferred; i++)
        {
            StreamRecords.RemoveEntry(_key, _going[i].Origin, _going[i].Id);
        }

        return !meter.IsDeferred;
    }

    /// <summary>How many more should go. A peer may trim the stream during a sliced run.</summary>
    private readonly long Wanted(long count) =>
        (_call.IsSliced && trim.Strategy == TrimStrategy.MaxLength ? Math.Min(count, Length + (unseen is null ? 0 : 1) - trim.MaxLength) : count) - _removed;

    private readonly bool TryRead(EntryWalk walk, long count, out long bytes)
    {
        _batch.Clear();
        for (bytes = 0; _batch.Count < Math.Min(count, BatchLengthMax) && bytes < BatchBytesMax && walk.MoveNext(); bytes += walk.Payload.Length)
        {
            _batch.Add(new VisitedEntry(walk.Origin, walk.Id, walk.Dot));
        }

        return _batch.Count > 0;
    }

    /// <summary>Takes entries of the batch that are not held.</summary>
    /// <returns>Their number.</returns>
    private int Take(long atMost)
    {
        _references.MarkHeld(_batch);
        int taken = 0;
        for (int i = 0; i < _batch.Count; i++)
        {
            if (_batch[i].IsHeld || taken >= atMost)
            {
                _runs?.End(_key, _batch[i].Origin);
                continue;
            }

            _runs?.Add(_key, _batch[i]);
            _going.Add(_batch[i]);
            taken++;
        }

        if (_runs is not null)
        {
            _references.Drop(_going, static _ => true);
            _going.Clear();
        }

        _removed += taken;
        return taken;
    }
}
