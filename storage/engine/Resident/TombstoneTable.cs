using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The records that hold what no reader sees. While another node is away there may be millions, since its return is what
/// they wait for: so they are looked at in turns, and a checkpoint writes only which came and which went.
/// <para>The lock of a record's shard is always taken before this one's.</para>
/// </summary>
/// <remarks>Records without content belong to no key that the store lists, so they have rows of their own, written
/// when a tombstone comes and deleted when it goes. While a node is away there may be millions.</remarks>
internal sealed class TombstoneTable
{
    /// <summary>A short row takes about a quarter of a tombstone's memory.</summary>
    private const int RowsPerWeight = 4;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<ushort, HashSet<Tombstone>> _records = [];
    private readonly Dictionary<KeyEntry, int> _countsByKey = [];
    private readonly Queue<Tombstone> _turns = [];

    /// <summary>What came or went since the last checkpoint, and not both.</summary>
    private readonly Dictionary<Tombstone, TombstoneChange> _changed = [];

    /// <summary>The changes that a checkpoint has taken and the store may lack.</summary>
    private readonly Dictionary<Tombstone, TombstoneChange> _unwritten = [];

    private int _count;
    private long _weight;

    // What the long names in the changes weigh.
    private long _changedNameWeight;

    public int Count => Volatile.Read(ref _count);

    /// <summary>The sum of <see cref="Tombstone.Weight"/>.</summary>
    public long Weight => Volatile.Read(ref _weight);

    /// <summary>What the checkpoint under way has to write.</summary>
    public IReadOnlyDictionary<Tombstone, TombstoneChange> Unwritten => _unwritten;

    /// <summary>About how many rows wait for the next checkpoint. One with a long name counts as several.</summary>
    public long UnsavedCount => _changed.Count + (RowsPerWeight * _changedNameWeight);

    /// <summary>Adds a record, which keeps its key in memory. The lock of its shard is held.</summary>
    /// <param name="record">The record.</param>
    /// <param name="hasRow">Whether it was one of the <see cref="StoredRemovals"/>, so that its row has to be deleted with it.</param>
    public void Add(Tombstone record, bool hasRow = false)
    {
        lock (_lock)
        {
            if (hasRow)
            {
                _changed[record] = default;
            }

            if (!_records.TryGetValue(record.Entry.Partition, out HashSet<Tombstone>? records))
            {
                _records.Add(record.Entry.Partition, records = []);
            }

            if (!records.TryGetValue(record, out Tombstone known))
            {
                _count++;
                _weight += record.Weight;
                _changed[record] = new TombstoneChange(IsNew: !_changed.ContainsKey(record));
            }
            else if (ReferenceEquals(known.Entry, record.Entry))
            {
                return;
            }
            else
            {
                // The key was dropped and has come again.
                records.Remove(known);
                Pin(known.Entry, -1);
            }

            records.Add(record);
            Pin(record.Entry, 1);
            _turns.Enqueue(record);
        }
    }

    /// <summary>Adds records; the locks of their shards are held.</summary>
    public void Add(List<(KeyEntry Entry, byte[] Suffix)> marked)
    {
        foreach ((KeyEntry entry, byte[] suffix) in marked)
        {
            Add(new Tombstone(entry, suffix));
        }
    }

    /// <summary>Removes a record; the lock of its shard is held.</summary>
    public void Remove(Tombstone record)
    {
        lock (_lock)
        {
            if (!IsKnown(record))
            {
                return;
            }

            HashSet<Tombstone> records = _records[record.Entry.Partition];
            records.Remove(record);
            if (records.Count == 0)
            {
                _records.Remove(record.Entry.Partition);
            }

            _weight -= record.Weight;
            if (--_count == 0)
            {
                // No round would take the turns of records that were removed early.
                _turns.Clear();
            }

            if (!(_changed.Remove(record, out TombstoneChange change) && change.IsNew))
            {
                NoteUnlisted(record, new TombstoneChange(IsDeleted: true));
            }

            Pin(record.Entry, -1);
        }
    }

    /// <summary>Makes a record one of the <see cref="StoredRemovals"/>, whether or not it is listed; the lock of its shard is held.</summary>
    public void Store(Tombstone record, Stamp removed) => Unlist(record, new TombstoneChange(Removed: removed));

    /// <summary>Has the next checkpoint delete the row of a record that is gone; the lock of its shard is held.</summary>
    public void DeleteRow(Tombstone record) => Unlist(record, new TombstoneChange(IsDeleted: true));

    /// <summary>The <see cref="StoredRemovals"/> that the store may lack, of one partition or of all.</summary>
    public List<(Tombstone Record, Stamp Removed)> FindUnsavedRemovals(ushort? partition)
    {
        lock (_lock)
        {
            return
            [
                .. _changed.Concat(_unwritten)
                    .Where(one => one.Value.Removed != Stamp.Zero && (partition is null || partition == one.Key.Entry.Partition))
                    .Select(static one => (one.Key, one.Value.Removed)),
            ];
        }
    }

    /// <summary>Takes the one whose turn it is. If it stays, it has to be given <see cref="Another"/>.</summary>
    public bool TryTakeTurn(out Tombstone record)
    {
        lock (_lock)
        {
            while (_turns.TryDequeue(out record))
            {
                if (IsKnown(record))
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>Gives a record another turn, behind all others.</summary>
    public void Another(Tombstone record)
    {
        lock (_lock)
        {
            _turns.Enqueue(record);
        }
    }

    public bool Has(Tombstone record)
    {
        lock (_lock)
        {
            return IsKnown(record);
        }
    }

    public bool HasIn(ushort partition)
    {
        if (Count == 0)
        {
            return false;
        }

        lock (_lock)
        {
            return _records.ContainsKey(partition);
        }
    }

    public Tombstone[] In(ushort partition)
    {
        lock (_lock)
        {
            return _records.TryGetValue(partition, out HashSet<Tombstone>? records) ? [.. records] : [];
        }
    }

    /// <summary>Those of one key. Its partition is searched only if it has some.</summary>
    public Tombstone[] Of(KeyEntry entry)
    {
        lock (_lock)
        {
            return _countsByKey.TryGetValue(entry, out int count) ? [.. _records[entry.Partition].Where(record => record.Entry == entry).Take(count)] : [];
        }
    }

    public Tombstone[] All()
    {
        lock (_lock)
        {
            return [.. _records.Values.SelectMany(records => records)];
        }
    }

    /// <summary>A checkpoint begins: what has changed up to now is to be in it.</summary>
    public void BeginCheckpoint()
    {
        lock (_lock)
        {
            foreach ((Tombstone record, TombstoneChange change) in _changed)
            {
                _unwritten[record] = change;
            }

            _changed.Clear();
            _changed.TrimExcess();
            _changedNameWeight = 0;
        }
    }

    /// <summary>The store has what was untold. After a checkpoint that failed, the next one tells it.</summary>
    public void EndCheckpoint()
    {
        lock (_lock)
        {
            _unwritten.Clear();
            _unwritten.TrimExcess();
        }
    }

    private void Pin(KeyEntry entry, int change)
    {
        Interlocked.Add(ref entry.Pins, change);
        if ((_countsByKey[entry] = _countsByKey.GetValueOrDefault(entry) + change) == 0)
        {
            _countsByKey.Remove(entry);
        }
    }

    private void Unlist(Tombstone record, TombstoneChange change)
    {
        lock (_lock)
        {
            Remove(Find(record) ?? record);
            NoteUnlisted(record, change);
        }
    }

    private void NoteUnlisted(Tombstone record, TombstoneChange change)
    {
        _changed[record] = change;
        _changedNameWeight += record.Weight - 1;
    }

    /// <summary>Whether a record is still one of these; not when its key was dropped and has come again.</summary>
    private bool IsKnown(Tombstone record) => ReferenceEquals(Find(record)?.Entry, record.Entry);

    private Tombstone? Find(Tombstone record) =>
        _records.TryGetValue(record.Entry.Partition, out HashSet<Tombstone>? records) &&
        records.TryGetValue(record, out Tombstone known) ? known : null;
}

/// <summary>What a checkpoint has to do with a <see cref="TombstoneRow"/>.</summary>
/// <param name="Removed">See <see cref="TombstoneRow.Removed"/>.</param>
/// <param name="IsNew">Whether it has been listed since the last checkpoint, so that there is no row to delete.</param>
/// <param name="IsDeleted">Whether the row goes.</param>
internal readonly record struct TombstoneChange(Stamp Removed = default, bool IsNew = false, bool IsDeleted = false);

/// <summary>A record that holds what no reader sees.</summary>
/// <param name="Entry">Its key.</param>
/// <param name="Suffix">Its place in the key.</param>
internal readonly record struct Tombstone(KeyEntry Entry, byte[] Suffix)
{
    /// <summary>About the memory of one with short names.</summary>
    public const int Bytes = 512;

    /// <summary>Its memory, in units of that.</summary>
    public int Weight => 1 + ((Entry.Name.Length + Suffix.Length) / Bytes);

    public bool Equals(Tombstone other) => Suffix.AsSpan().SequenceEqual(other.Suffix) &&
        (ReferenceEquals(Entry, other.Entry) ||
            (Entry.Hash == other.Entry.Hash && Entry.Name.AsSpan().SequenceEqual(other.Entry.Name)));

    public override int GetHashCode() => (int)System.IO.Hashing.XxHash3.HashToUInt64(Suffix, (long)Entry.Hash);
}
