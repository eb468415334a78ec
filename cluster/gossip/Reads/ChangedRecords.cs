using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>What a holder of leases has to be told of: which records changed, however often, partition by partition.
/// </summary>
internal sealed class ChangedRecords
{
    private readonly ReadOptions _options;
    private readonly Dictionary<byte[], ChangedCopy> _keys;
    private readonly Dictionary<byte[], ChangedCopy>.AlternateLookup<ReadOnlySpan<byte>> _lookup;
    private readonly Dictionary<ushort, List<ChangedCopy>> _partitions = [];
    private readonly Queue<ushort> _line = new();
    private int _records;
    private long _bytes;

    public ChangedRecords(ReadOptions options)
    {
        _options = options;

        // Only names of keys that were leased get here, which have been chosen by a member of the cluster.
        _keys = new Dictionary<byte[], ChangedCopy>(new NameComparer(seed: 0));
        _lookup = _keys.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    /// <summary>Partitions that stand in line.</summary>
    public int Count => _line.Count;

    /// <summary>How many have ever left the line.</summary>
    public long Served { get; private set; }

    /// <param name="key">The key.</param>
    /// <param name="record">Which record of it; empty for all.</param>
    /// <returns>False when that are too many.</returns>
    public bool Add(ChangedKey key, ReadOnlySpan<byte> record)
    {
        if (!_lookup.TryGetValue(key.Name, out ChangedCopy? copy))
        {
            copy = new ChangedCopy(new KeyName(key.Partition, key.Name.ToArray()));
            Return(copy);
        }

        if (record.IsEmpty)
        {
            copy.IsWhole = true;
            copy.From = [];
        }
        else if (copy is not { IsWhole: true, From: [] } && copy.Add(record))
        {
            _records++;
            _bytes += record.Length;
        }

        return _records <= _options.ChangesMax && _bytes <= _options.ChangesBytesMax;
    }

    public bool Has(ushort partition) => _partitions.ContainsKey(partition);

    /// <summary>What has to be read for a partition, in the order in which it is sent.</summary>
    public IEnumerable<KeyPart> PartsOf(ushort partition) => _partitions.GetValueOrDefault(partition)?.SelectMany(static copy => copy.Parts) ?? [];

    /// <summary>The partition that waits longest.</summary>
    public ushort Peek() => _line.Peek();

    /// <summary>The partition that waits longest leaves the line; <see cref="Take"/> has to follow.</summary>
    public ushort Next()
    {
        Served++;
        return _line.Dequeue();
    }

    /// <summary>Takes the keys of a partition, in its turn or before.</summary>
    public List<ChangedCopy> Take(ushort partition)
    {
        if (!_partitions.Remove(partition, out List<ChangedCopy>? copies))
        {
            return [];
        }

        copies.ForEach(Forget);
        return copies;
    }

    /// <summary>Takes some keys of a partition out. The partition keeps its place in line.</summary>
    public List<ChangedCopy> Remove(ushort partition, Predicate<ChangedCopy> isRemoved)
    {
        List<ChangedCopy> removed = _partitions.GetValueOrDefault(partition)?.FindAll(isRemoved) ?? [];
        if (removed.Count > 0)
        {
            _partitions[partition].RemoveAll(isRemoved);
            removed.ForEach(Forget);
        }

        return removed;
    }

    /// <summary>Puts a key in line, with the others of its partition.</summary>
    public void Return(ChangedCopy copy)
    {
        if (!_partitions.TryGetValue(copy.Key.Partition, out List<ChangedCopy>? copies))
        {
            _partitions.Add(copy.Key.Partition, copies = []);
            _line.Enqueue(copy.Key.Partition);
        }

        copies.Add(copy);
        _keys.Add(copy.Key.Name, copy);
        _records += copy.Count + 1;
        _bytes += copy.Bytes;
    }

    public void Clear()
    {
        Served += _line.Count;
        _keys.Clear();
        _partitions.Clear();
        _line.Clear();
        (_records, _bytes) = (0, 0);
    }

    private void Forget(ChangedCopy copy)
    {
        _keys.Remove(copy.Key.Name);
        _records -= copy.Count + 1;
        _bytes -= copy.Bytes;
    }
}

/// <summary>A copied key of which something has to be told.</summary>
internal sealed class ChangedCopy(KeyName key)
{
    private readonly HashSet<byte[]> _records = new(new NameComparer(seed: 0));
    private readonly Queue<byte[]> _order = new();

    public KeyName Key => key;

    /// <summary>Records to be told of, one by one.</summary>
    public int Count => _records.Count;

    /// <summary>Bytes of its name and of those of the records.</summary>
    public long Bytes { get; private set; } = key.Name.Length;

    /// <summary>Whether all of it has to be told, from <see cref="From"/> on.</summary>
    public bool IsWhole { get; set; }

    public byte[] From { get; set; } = [];

    public bool IsTold => Count == 0 && !IsWhole;

    /// <summary>What is sent next, unless all is.</summary>
    public KeyPart NextPart => new(key, Count > 0 ? _order.Peek() : From, isOneRecord: Count > 0);

    /// <summary>All that is left to send.</summary>
    public IEnumerable<KeyPart> Parts
    {
        get
        {
            foreach (byte[] record in _order)
            {
                yield return new KeyPart(key, record, isOneRecord: true);
            }

            if (IsWhole)
            {
                yield return new KeyPart(key, From, isOneRecord: false);
            }
        }
    }

    /// <returns>False when it was there.</returns>
    public bool Add(ReadOnlySpan<byte> record)
    {
        if (_records.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(record))
        {
            return false;
        }

        byte[] kept = record.ToArray();
        _records.Add(kept);
        _order.Enqueue(kept);
        Bytes += kept.Length;
        return true;
    }

    /// <summary>Takes the record that waits longest.</summary>
    public byte[] Take()
    {
        byte[] record = _order.Dequeue();
        _records.Remove(record);
        Bytes -= record.Length;
        return record;
    }
}
