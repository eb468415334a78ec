using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The second round of a multi-key read, as in RAMP transactions (Bailis et al., 2014), with the replicas' journals as the store of
/// versions. Writers keep changing the live keys meanwhile, so reading those again might never succeed.
/// </summary>
/// <remarks>If the keys are too large to copy, the repair still lets the replicas catch up, and the read is retried.</remarks>
internal sealed class ReadSnapshot(
    KeyspaceData data, CausalContext context, KeyRange ranges, RecordJoins joins, IReadValidation validation, ReadCut cut) : IReadSnapshot
{
    private readonly VersionVector _cut = cut.Vector.Clone();
    private readonly Dictionary<ulong, KeyEntry> _entries = [];
    private readonly Dictionary<ushort, List<KeyPosition>> _lagging = [];
    private readonly List<byte[]?> _answers = [];
    private readonly RecordWriter _record = new();
    private long _bytes;
    private int _unanswered;
    private bool _isUsable = true;

    /// <summary>Copies keys that are in memory or absent. Their shards are locked.</summary>
    public ReadSnapshot Capture(UsedKeys keys, long journalEnd)
    {
        bool isAppliedHere = cut.IsAppliedHere();
        context.Clears.In(JournalEntry.EveryPartition).ForEach(joins.Clears.Add);
        for (int i = 0; i < keys.Count; i++)
        {
            var copy = new KeyEntry(keys[i].Name.ToArray(), keys[i].Hash, keys[i].Partition);
            _isUsable = _isUsable && TryFill(copy);
            if (context.Presence.IsHere(copy.Partition))
            {
                AddLagging(!isAppliedHere, context.Origin.Node, new KeyPosition(copy.Name, journalEnd));
            }
            else if (validation.ProgressOf(copy.Name) is { } progress)
            {
                AddLagging(!cut.IsWithin(progress.Applied), progress.Node, new KeyPosition(copy.Name, progress.Position));
            }
        }

        return this;
    }

    public void Repair(Action done)
    {
        _unanswered = _lagging.Count;
        if (_lagging.Count == 0)
        {
            done();
        }

        foreach ((ushort node, List<KeyPosition> keys) in _lagging)
        {
            validation.ReadWrites(node, _isUsable ? keys : [], _cut, writes =>
            {
                _answers.Add(writes);
                if (Interlocked.Decrement(ref _unanswered) == 0)
                {
                    done();
                }
            });
        }
    }

    public bool TryComplete()
    {
        if (Volatile.Read(ref _unanswered) > 0 || !_isUsable || !_answers.TrueForAll(TryApply))
        {
            return false;
        }

        _answers.Clear();
        foreach (KeyEntry copy in _entries.Values)
        {
            // Keeps expiry from treating it as a live key.
            copy.IsDropped = true;
        }

        return true;
    }

    public KeyEntry? Find(scoped in KeyIdentity key) =>
        _entries.TryGetValue(key.Hash, out KeyEntry? copy) && key.Name.SequenceEqual(copy.Name) ? copy : null;

    private void AddLagging(bool lags, ushort node, KeyPosition key)
    {
        if (lags && !_lagging.TryAdd(node, [key]))
        {
            _lagging[node].Add(key);
        }
    }

    private bool TryFill(KeyEntry copy)
    {
        KeyEntry? live = data.ShardOf(copy.Partition).Find(copy.Hash, copy.Name);
        _bytes += (live ?? copy).Cost + (live?.Value.PagedBytes ?? 0);
        if (_bytes > Limits.SnapshotBytesMax || live is { Elements.IsPaged: true } or { Elements.HasEndedLife: true } ||
            data.RangeSweeps.Find(copy.Name) is not null ||
            (_bytes >= HeapRoom.AskFrom && !data.Room.Has(_bytes)))
        {
            _entries.Clear();
            return false;
        }

        foreach ((byte[] suffix, RecordState state) in live is null ? [] : ranges.Read(data.Unswept.Sweep(live), from: [], to: null))
        {
            // Through its encoding, because writers change payloads in place.
            _record.Clear();
            state.Write(_record);
            joins.Effects.Set(copy, suffix, RecordState.Read(_record.Written));
        }

        context.Clears.OfKey(copy.Partition, copy.Name).ToList().ForEach(joins.Clears.Add);
        _entries.Add(copy.Hash, copy);
        return true;
    }

    private bool TryApply(byte[]? writes)
    {
        try
        {
            for (ReadOnlySpan<byte> rest = writes; !rest.IsEmpty;)
            {
                ReplicatedEntry entry = ReplicatedEntry.Read(rest);
                Apply(entry);
                rest = rest[entry.Length..];
            }

            return writes is not null;
        }
        catch (RecordFormatException)
        {
            return false;
        }
    }

    private void Apply(in ReplicatedEntry entry)
    {
        joins.BeginEntry();
        for (JournalEntry.RecordEnumerator record = entry.Records; record.MoveNext();)
        {
            RecordCheck.Delta(data.Types, context.Origins, record.Tag, record.Element, record.Delta);
            RecordFormat.Require(record.Tag != RangeTombstone.Tag, "a snapshot cannot be swept");

            // The record of an entry's wall-clock time names any of its keys.
            KeyEntry? copy = JournalEntry.IsMoment(record, out _) ? _entries.Values.First() : Find(data.Identify(record.Name));
            joins.Join(copy ?? throw new RecordFormatException("a replica sent the wrong key"), record, entry.Stamp, isReplay: true);
        }
    }
}
