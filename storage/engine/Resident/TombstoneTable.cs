using System.Runtime.InteropServices;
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
    private readonly Lock _lock = new();
    private readonly SortedDictionary<ushort, HashSet<Tombstone>> _records = [];
    private readonly Dictionary<KeyEntry, int> _countsByKey = [];
    private readonly Queue<Tombstone> _turns = [];
    private readonly Dictionary<ushort, TombstoneChanges> _changes = [];

    private int _count;
    private long _weight;
    private long _unsavedCount;

    public int Count => Volatile.Read(ref _count);

    /// <summary>The sum of <see cref="Tombstone.Weight"/>.</summary>
    public long Weight => Volatile.Read(ref _weight);

    /// <summary>The sum of <see cref="TombstoneChanges.Rows"/>.</summary>
    public long UnsavedCount => Volatile.Read(ref _unsavedCount);

    /// <summary>Adds a record, which keeps its key in memory. The lock of its shard is held.</summary>
    /// <param name="record">The record.</param>
    /// <param name="hasRow">Whether it was one of the <see cref="StoredRemovals"/>, so that its row has to be deleted with it.</param>
    public void Add(Tombstone record, bool hasRow = false)
    {
        lock (_lock)
        {
            if (!_records.TryGetValue(record.Entry.Partition, out HashSet<Tombstone>? records))
            {
                _records.Add(record.Entry.Partition, records = []);
            }

            bool isListed = records.TryGetValue(record, out Tombstone known);
            if (hasRow || !isListed)
            {
                _unsavedCount += ChangesOf(record).List(record, hasRow);
            }

            if (!isListed)
            {
                _count++;
                _weight += record.Weight;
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

            _unsavedCount += ChangesOf(record).Delete(record);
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
                .. _changes.Where(one => one.Key == (partition ?? one.Key)).SelectMany(static one => one.Value.All)
                    .Where(static one => one.Value.Removed != Stamp.Zero)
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

    /// <summary>The partitions that have rows to write.</summary>
    public ushort[] FindUnsaved()
    {
        lock (_lock)
        {
            return [.. _changes.Keys];
        }
    }

    /// <summary>Takes the changes of a partition for a batch; the lock of its shard is held. If the batch fails, the next one gets them too.</summary>
    public IEnumerable<KeyValuePair<Tombstone, TombstoneChange>> BeginSave(ushort partition)
    {
        lock (_lock)
        {
            if (!_changes.TryGetValue(partition, out TombstoneChanges? changes))
            {
                return [];
            }

            _unsavedCount -= changes.Rows;
            return changes.BeginSave();
        }
    }

    /// <summary>The store has what was taken of these partitions.</summary>
    public void EndSave(List<ushort> partitions)
    {
        lock (_lock)
        {
            foreach (ushort partition in partitions)
            {
                if (_changes.TryGetValue(partition, out TombstoneChanges? changes) && changes.EndSave())
                {
                    _changes.Remove(partition);
                }
            }
        }
    }

    /// <summary>All records so far were read from their rows.</summary>
    public void MarkSaved()
    {
        lock (_lock)
        {
            _changes.Clear();
            _unsavedCount = 0;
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
            _unsavedCount += ChangesOf(record).Unlist(record, change);
        }
    }

    private TombstoneChanges ChangesOf(Tombstone record) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_changes, record.Entry.Partition, out _) ??= new TombstoneChanges();

    /// <summary>Whether a record is still one of these; not when its key was dropped and has come again.</summary>
    private bool IsKnown(Tombstone record) => ReferenceEquals(Find(record)?.Entry, record.Entry);

    private Tombstone? Find(Tombstone record) =>
        _records.TryGetValue(record.Entry.Partition, out HashSet<Tombstone>? records) &&
        records.TryGetValue(record, out Tombstone known) ? known : null;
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

    public bool Equals(Tombstone other) => Suffix.AsSpan().SequenceEqual(other.Suffix) &&
        (ReferenceEquals(Entry, other.Entry) ||
            (Entry.Hash == other.Entry.Hash && Entry.Name.AsSpan().SequenceEqual(other.Entry.Name)));

    public override int GetHashCode() => (int)System.IO.Hashing.XxHash3.HashToUInt64(Suffix, (long)Entry.Hash);
}
