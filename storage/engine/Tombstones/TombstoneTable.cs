namespace Marekvs.Storage.Engine;

/// <summary>
/// Lists the records with tombstones that pin their keys in memory. Most are pruned within a round trip. A key without
/// content could not be found in the store, so each also has a <see cref="TombstoneRow"/>, which lists it again after a
/// restart.
/// </summary>
/// <remarks>A record is added and removed under the lock of its shard, which is taken before this one's.</remarks>
internal sealed class TombstoneTable(KeyspaceData data)
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<ushort, Dictionary<TombstoneKey, KeyEntry>> _records = [];
    private readonly Dictionary<KeyEntry, int> _countsByKey = [];
    private readonly Queue<Tombstone> _turns = [];

    private int _count;
    private long _weight;

    public int Count => Volatile.Read(ref _count);

    /// <summary>The sum of <see cref="Tombstone.Weight"/>.</summary>
    public long Weight => Volatile.Read(ref _weight);

    /// <summary>The <see cref="Weight"/> that may stay in memory.</summary>
    public long WeightMax => WeightMaxInTests ?? (data.Memory.WorkingBytes / Tombstone.Bytes);

    public long? WeightMaxInTests { get; set; }

    /// <summary>Whether tombstones that have to wait become <see cref="StoredTombstones"/>. The other half is for those
    /// that are pruned at once, or cannot be stored.</summary>
    public bool IsHalfFull => Weight > WeightMax / 2;

    /// <summary>Adds a record.</summary>
    /// <param name="record">The record.</param>
    /// <param name="hasRow">Whether it may have a row already, as one of the <see cref="StoredTombstones"/>.</param>
    public void Add(Tombstone record, bool hasRow = false)
    {
        if (List(record) || hasRow)
        {
            data.TombstoneRows.Put(new TombstoneRow(record.Key, []), isNew: !hasRow);
        }
    }

    /// <summary>Removes a record and its row.</summary>
    public void Remove(Tombstone record)
    {
        if (Has(record))
        {
            Unlist(record);
            data.TombstoneRows.Retract(record.Key);
        }
    }

    /// <summary>Adds a record without writing its row.</summary>
    /// <returns>False if it was listed already.</returns>
    public bool List(Tombstone record)
    {
        lock (_lock)
        {
            if (!_records.TryGetValue(record.Entry.Partition, out Dictionary<TombstoneKey, KeyEntry>? records))
            {
                _records.Add(record.Entry.Partition, records = []);
            }

            if (!records.TryGetValue(record.Key, out KeyEntry? known))
            {
                _count++;
                _weight += record.Weight;
            }
            else if (known == record.Entry)
            {
                return false;
            }
            else
            {
                // The key was dropped and has come again.
                Pin(known, -1);
            }

            records[record.Key] = record.Entry;
            Pin(record.Entry, 1);
            _turns.Enqueue(record);
            return known is null;
        }
    }

    /// <summary>Removes a record, if it is listed under any entry of its key, and leaves its row.</summary>
    public void Unlist(Tombstone record)
    {
        lock (_lock)
        {
            if (!_records.TryGetValue(record.Entry.Partition, out Dictionary<TombstoneKey, KeyEntry>? records) ||
                !records.Remove(record.Key, out KeyEntry? known))
            {
                return;
            }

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

            Pin(known, -1);
        }
    }

    /// <summary>Takes the one whose turn it is. If it stays, it has to be given <see cref="Another"/>.</summary>
    public bool TryTakeTurn(out Tombstone record)
    {
        lock (_lock)
        {
            while (_turns.TryDequeue(out record))
            {
                if (Has(record))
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

    /// <summary>Whether a record is listed; not if its key was dropped and has come again.</summary>
    public bool Has(Tombstone record)
    {
        lock (_lock)
        {
            return _records.GetValueOrDefault(record.Entry.Partition)?.GetValueOrDefault(record.Key) == record.Entry;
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
            return _records.ContainsKey(partition) ? [.. RecordsIn(partition)] : [];
        }
    }

    /// <summary>Those of one key. Its partition is searched only if it has some.</summary>
    public Tombstone[] Of(KeyEntry entry)
    {
        lock (_lock)
        {
            return _countsByKey.TryGetValue(entry, out int count)
                ? [.. RecordsIn(entry.Partition).Where(record => record.Entry == entry).Take(count)]
                : [];
        }
    }

    public Tombstone[] All()
    {
        lock (_lock)
        {
            return [.. _records.Keys.SelectMany(RecordsIn)];
        }
    }

    private IEnumerable<Tombstone> RecordsIn(ushort partition) =>
        _records[partition].Select(static record => new Tombstone(record.Value, record.Key.Suffix));

    private void Pin(KeyEntry entry, int change)
    {
        Interlocked.Add(ref entry.Pins, change);
        if ((_countsByKey[entry] = _countsByKey.GetValueOrDefault(entry) + change) == 0)
        {
            _countsByKey.Remove(entry);
        }
    }
}

/// <summary>A record that holds what no reader sees.</summary>
/// <param name="Entry">Its key.</param>
/// <param name="Suffix">Its place in the key.</param>
internal readonly record struct Tombstone(KeyEntry Entry, byte[] Suffix)
{
    /// <summary>About the memory of one with short names.</summary>
    public const int Bytes = 512;

    /// <summary>Its memory, in units of that.</summary>
    public int Weight => 1 + ((Entry.Name.Length + Suffix.Length) / Bytes);

    public TombstoneKey Key => new(Entry.Hash, Entry.Name, Suffix);

    public bool Equals(Tombstone other) => Key.Equals(other.Key);

    public override int GetHashCode() => Key.GetHashCode();
}
