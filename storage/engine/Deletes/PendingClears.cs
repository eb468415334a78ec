using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Deletes of whole keys and of everything that this node has taken in, as long as something they delete may still
/// arrive: whatever is joined into a key passes through the vectors remembered for it. A vector is forgotten once the
/// applied vector says the same. The one of a FLUSHALL also turns away increments of counters that began before it, and
/// for that is kept until every node has taken the flush in, those that are away too. So is one that concerns
/// <see cref="Anchors"/>.
/// </summary>
/// <remarks>A node that joins or catches up keeps every delete of that time. If they outgrow memory, a checkpoint moves those of whole keys
/// to <see cref="StoredClears"/>, and a lookup by name then reads the store.</remarks>
internal sealed class PendingClears
{
    /// <summary>About the memory of a delete without its name.</summary>
    private const int ClearBytes = 320;

    private static readonly ClearList None = new();

    /// <summary>Marks a range tombstone in the partition field of the checkpoint state.</summary>
    private const ushort RangeFlag = 0x8000;

    private readonly Lock _lock = new();

    /// <summary>By partition: every record that is joined looks through those of its own, and there may be thousands.
    /// </summary>
    /// <remarks>The runtime has precompiled code for these types. With others, the first flush would wait for the JIT under its locks.</remarks>
    private readonly Dictionary<int, ClearList> _clears = [];

    // The partitions whose rows are obsolete, and what the running checkpoint deletes and writes.
    private List<int> _obsolete = [];
    private (List<int> Obsolete, HashSet<PendingClear> Moved) _saving = ([], []);
    private StoredClears? _rows;
    private long _generations;
    private bool _needsSpill;
    private bool _hasStored;

    private volatile bool _isEmpty = true;
    private volatile bool _mayHaveRanges;
    private ulong _newest;

    /// <summary>False if there is certainly no range tombstone.</summary>
    public bool MayHaveRanges => _mayHaveRanges;

    public bool IsEmpty => _isEmpty;

    /// <summary>Whether a checkpoint has rows to delete.</summary>
    public bool HasObsoleteRows => _obsolete.Count > 0;

    /// <summary>Whether a write is surely newer than all that any delete has seen. The one of everything may stay for
    /// as long as a node is away, and what is written meanwhile shall not take longer.</summary>
    public bool Spares(Dot dot) => _isEmpty || dot.Stamp.Value > Volatile.Read(ref _newest);

    /// <summary>The newest stamp that a delete of a key, or of everything, has seen: what is newer is spared. While a busy
    /// cluster fills a node, all it is sent is older than some delete of another key.</summary>
    public Stamp NewestOf(ushort partition, ReadOnlySpan<byte> name)
    {
        Stamp newest = Stamp.Zero;
        if (IsEmpty)
        {
            return newest;
        }

        lock (_lock)
        {
            foreach (PendingClear clear in Of(JournalEntry.EveryPartition).All)
            {
                newest = clear.Vector.Reaches(name) ? Stamp.Max(newest, clear.Vector.In(partition).Newest) : newest;
            }
        }

        return OfKey(partition, name).Aggregate(newest, static (most, clear) => Stamp.Max(most, clear.Vector.Common.Newest));
    }

    /// <summary>What the remembered flushes delete of a key.</summary>
    public VersionVector FlushedIn(ushort partition, byte[] name)
    {
        var flushed = new VersionVector();
        foreach (PendingClear flush in In(JournalEntry.EveryPartition).Where(flush => flush.Vector.Reaches(name)))
        {
            flushed.Join(flush.Vector.In(partition));
        }

        return flushed;
    }

    /// <summary>Remembers a delete.</summary>
    public void Add(PendingClear clear)
    {
        lock (_lock)
        {
            ClearList others = ListFor(clear);
            if (clear.IsOfEverything)
            {
                // Else whoever flushes again and again while a node is away would collect them.
                others.RemoveAll(clear.Includes);
            }

            others.Add(clear);
        }
    }

    /// <summary>Takes out of a record what is deleted already.</summary>
    /// <param name="partition">The key's.</param>
    /// <param name="name">The key.</param>
    /// <param name="cell">The record.</param>
    /// <param name="isValue">Whether it is the key's single record. The delete of a collection leaves that as it is, so it must
    /// not take the place of a removal there.</param>
    /// <returns>Whether anything was taken out.</returns>
    public bool Filter(ushort partition, ReadOnlySpan<byte> name, Cell cell, bool isValue)
    {
        if (IsEmpty)
        {
            return false;
        }

        int before = cell.Size;
        lock (_lock)
        {
            foreach (PendingClear clear in Of(JournalEntry.EveryPartition).All)
            {
                if (clear.Vector.Reaches(name))
                {
                    cell.Clear(clear.Vector.In(partition), withCounters: true);
                }
            }
        }

        foreach (PendingClear clear in isValue ? [] : OfKey(partition, name, cell))
        {
            if (clear.Range is null)
            {
                cell.Clear(clear.Vector.Common);
            }
        }

        return cell.Size != before;
    }

    /// <summary>Whether a delete of a key, or of everything, removes its elements with an anchor.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public bool RemovesAnchor(ushort partition, byte[] name, Dot anchor) => !IsEmpty &&
        (FlushedIn(partition, name).Covers(anchor) ||
            OfKey(partition, name).Any(clear => clear.Vector.RemovesAnchor(anchor)));

    /// <summary>Whether some delete reaches beyond the applied vector of a partition.</summary>
    public bool IsAwaited(ushort partition, Func<ushort, Dot, bool> isApplied)
    {
        lock (_lock)
        {
            return Of(JournalEntry.EveryPartition).All.Concat(Of(partition).WithStored).Any(clear => IsAwaited(clear, partition, isApplied));
        }
    }

    /// <summary>The deletes of one key that are unswept, or reach beyond the applied vector, and can be sent.</summary>
    public List<PendingClear> Awaited(ushort partition, byte[] name, Func<ushort, Dot, bool> isApplied) =>
        [.. OfKey(partition, name).Where(clear => clear.IsJoin && (clear.IsUnswept || IsAwaited(clear, partition, isApplied)))];

    /// <summary>The range tombstones of one key that are unswept, or reach beyond the applied vector. They are all in memory.</summary>
    public List<PendingClear> AwaitedRanges(ushort partition, byte[] name, Func<ushort, Dot, bool> isApplied)
    {
        lock (_lock)
        {
            return Of(partition).Find(name)?.FindAll(clear => clear.Range is not null && (clear.IsUnswept || IsAwaited(clear, partition, isApplied))) ?? [];
        }
    }

    /// <summary>The deletes of one key. Given a record, it reads the store only if a stored one may affect that.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public IReadOnlyList<PendingClear> OfKey(ushort partition, ReadOnlySpan<byte> name, Cell? record = null)
    {
        IReadOnlyList<PendingClear>? found;
        lock (_lock)
        {
            found = Of(partition).Find(name);
        }

        // Memory first: a checkpoint may move them meanwhile.
        return StoredVectorOf(partition) is { } vector && (record is null || CoversAny(vector, record)) && _rows!.Find(partition, name) is { } stored
            ? [stored, .. found ?? []]
            : found ?? [];
    }

    /// <summary>All that the stored deletes of a partition cover; null if it has none.</summary>
    public VersionVector? StoredVectorOf(ushort partition)
    {
        if (!_hasStored || IsEmpty)
        {
            return null;
        }

        lock (_lock)
        {
            return Of(partition).Stored?.Vector.Common;
        }
    }

    /// <summary>The deletes that <see cref="In"/> leaves out now. They are read as they are asked for.</summary>
    public IEnumerable<PendingClear> StoredIn(ushort partition) => StoredVectorOf(partition) is null ? [] : _rows!.In(partition, partition + 1);

    /// <summary>See <see cref="Abstractions.Cluster.IPartitionStore.RemovalsGenerationOf"/>.</summary>
    public long GenerationOf(ushort partition)
    {
        lock (_lock)
        {
            return Of(partition).Generation;
        }
    }

    /// <summary>Whether some key of a partition was deleted; or everything was.</summary>
    public bool HasIn(ushort partition)
    {
        if (IsEmpty)
        {
            return false;
        }

        lock (_lock)
        {
            return _clears.ContainsKey(partition);
        }
    }

    /// <summary>The deletes of keys of a partition that are in memory; or those of everything.</summary>
    public List<PendingClear> In(ushort partition)
    {
        lock (_lock)
        {
            return [.. Of(partition).All];
        }
    }

    /// <summary>Whether a delete, or one that deletes all that it does, is remembered already.</summary>
    public bool Has(PendingClear clear) => !IsEmpty && OfKey(clear.Partition, clear.Name).Any(known =>
        known.Includes(clear) && known.Vector.AnchorsSinceWith(clear.Vector) == known.Vector.AnchorsSince);

    /// <summary>The origins that deletes speak of.</summary>
    public IEnumerable<Origin> Origins
    {
        get
        {
            lock (_lock)
            {
                return [.. SortedKeys().SelectMany(key => _clears[key].WithStored).SelectMany(clear => clear.Vector.Largest.Entries).Select(entry => entry.Key).Distinct()];
            }
        }
    }

    /// <summary>The partitions in which keys were deleted.</summary>
    public IEnumerable<ushort> Partitions
    {
        get
        {
            lock (_lock)
            {
                return IsEmpty ? [] : [.. SortedKeys().Where(partition => partition != JournalEntry.EveryPartition).Select(partition => (ushort)partition)];
            }
        }
    }

    /// <summary>Forgets what no longer says anything new.</summary>
    /// <param name="isHeld">Whether a partition is held. Of others the owners may be told no vector, so deletes stay as tombstones do.
    /// </param>
    /// <param name="isApplied">Whether a dot is applied in a partition, or in all.</param>
    /// <param name="stable">Everything up to here is applied everywhere.</param>
    /// <param name="isActive">Whether an origin writes among the active replicas of a partition, or of all.</param>
    /// <param name="unswept">Flushes are kept until these are swept.</param>
    /// <param name="isRetained">Whether the delete of a key is kept for concurrent writes.</param>
    public void Forget(
        Func<ushort, bool> isHeld, Func<ushort, Dot, bool> isApplied, Stamp stable, Func<ushort, Origin, bool> isActive,
        UnsweptSlices unswept, Predicate<PendingClear> isRetained)
    {
        if (IsEmpty)
        {
            return;
        }

        lock (_lock)
        {
            foreach (int key in SortedKeys())
            {
                if (key == JournalEntry.EveryPartition ? unswept.IsEmpty : isHeld((ushort)key))
                {
                    Drop((ushort)key, clear => clear.SaysNothing(isApplied, stable, isActive) && !isRetained(clear));
                }
            }
        }
    }

    /// <summary>Forgets deletes in a partition that is not held; the lock of its shard is held.</summary>
    public void Drop(ushort partition, Predicate<PendingClear> isWithOwners)
    {
        lock (_lock)
        {
            ClearList clears = Of(partition);
            clears.RemoveAll(clear => !clear.IsUnswept && isWithOwners(clear));
            if (clears.Stored is { } stored && isWithOwners(stored))
            {
                (clears.Stored, clears.Generation) = (null, 0);
                _obsolete.Add(partition);
            }

            Tidy(partition, clears);
        }
    }

    /// <summary>Summarizes the stored ones, when the node opens.</summary>
    public void Load(IStore store)
    {
        _rows = new StoredClears(store);
        foreach (PendingClear clear in _rows.In(0, Limits.Partitions))
        {
            NoteStored(clear);
        }
    }

    /// <summary>Has the next checkpoint move deletes to the store if they take more than so much memory.</summary>
    /// <returns>Whether it will.</returns>
    public bool SpillBeyond(long bytesMax)
    {
        lock (_lock)
        {
            return _needsSpill = !IsEmpty &&
                All.Where(clear => clear.IsOfWholeKey && !_saving.Moved.Contains(clear)).Sum(static clear => (long)ClearBytes + clear.Name.Length) > bytesMax;
        }
    }

    /// <summary>A checkpoint takes its watermark. What an earlier one has failed to do is done again.</summary>
    public void BeginCheckpoint()
    {
        lock (_lock)
        {
            _obsolete.AddRange(_saving.Obsolete.Where(partition => Of((ushort)partition).Stored is null));
            _saving = (_obsolete, new HashSet<PendingClear>(_needsSpill ? All.Where(static clear => clear.IsOfWholeKey) : [], ReferenceEqualityComparer.Instance));
            (_obsolete, _needsSpill) = ([], false);
            foreach (PendingClear clear in _saving.Moved)
            {
                NoteStored(clear);
            }
        }
    }

    /// <summary>Adds its rows to the batch with the watermark. A replay from an earlier one may need the rows that it deletes.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void WriteRows(WriteBatch batch)
    {
        _saving.Obsolete.ForEach(partition => StoredClears.DeleteAll(batch, partition));
        _rows?.Write(batch, _saving.Moved);
    }

    /// <summary>That batch is committed.</summary>
    public void EndCheckpoint()
    {
        lock (_lock)
        {
            foreach (ushort partition in _saving.Moved.Select(static clear => clear.Partition).Distinct())
            {
                Of(partition).RemoveAll(_saving.Moved.Contains);
                Tidy(partition, Of(partition));
            }

            _saving = ([], []);
        }
    }

    /// <summary><c>n u32 x { partition u16 | length varint, name | stamp u64 | ClearVector }</c>; under <see cref="RangeFlag"/>,
    /// <c>length varint, range | swept u8</c> follows.</summary>
    public void Write(RecordWriter writer)
    {
        lock (_lock)
        {
            PendingClear[] kept = [.. All.Where(clear => !_saving.Moved.Contains(clear))];
            writer.WriteUInt32((uint)kept.Length);
            foreach (PendingClear clear in kept)
            {
                writer.WriteUInt16(clear.Range is null ? clear.Partition : (ushort)(clear.Partition | RangeFlag));
                writer.WriteLength(clear.Name.Length);
                writer.WriteBytes(clear.Name);
                writer.WriteUInt64(clear.Stamp.Value);
                clear.Vector.Write(writer);
                if (clear.Range?.ToElement() is { } range)
                {
                    writer.WriteLength(range.Length);
                    writer.WriteBytes(range);
                    writer.WriteByte(clear.IsUnswept ? (byte)0 : (byte)1);
                }
            }
        }
    }

    public static PendingClears Read(ref RecordReader reader, ReadOnlySpan<byte> source)
    {
        var clears = new PendingClears();
        for (uint n = reader.ReadUInt32(); n > 0; n--)
        {
            ushort partition = reader.ReadUInt16();
            byte[] name = reader.ReadBytes(reader.ReadLength()).ToArray();
            var stamp = new Stamp(reader.ReadUInt64());
            var clear = new PendingClear(partition, name, ClearVector.Read(ref reader, source), stamp);
            if (!clear.IsOfEverything && partition >= RangeFlag)
            {
                var range = RangeTombstone.Read(reader.ReadBytes(reader.ReadLength()), clear.Vector.Common);
                range.IsSwept = reader.ReadByte() != 0;
                clear = PendingClear.OfRange((ushort)(partition - RangeFlag), name, range, stamp);
            }

            clears.Add(clear);
        }

        return clears;
    }

    private IEnumerable<PendingClear> All => SortedKeys().SelectMany(partition => _clears[partition].All);

    private List<int> SortedKeys()
    {
        var partitions = new List<int>(_clears.Keys);
        partitions.Sort();
        return partitions;
    }

    private ClearList Of(ushort partition) => _clears.GetValueOrDefault(partition) ?? None;

    /// <summary>The list that a delete is about to be added to.</summary>
    private ClearList ListFor(PendingClear clear)
    {
        Volatile.Write(ref _newest, Math.Max(_newest, clear.Vector.Newest.Value));
        _mayHaveRanges |= clear.Range is not null;
        _isEmpty = false;
        return _clears.TryGetValue(clear.Partition, out ClearList? list) ? list : _clears[clear.Partition] = new ClearList();
    }

    private void NoteStored(PendingClear clear)
    {
        ClearList list = ListFor(clear);
        list.Generation = list.Stored is null ? ++_generations : list.Generation;
        (list.Stored, _hasStored) = (list.Stored?.Join(clear) ?? clear with { Name = [] }, true);
    }

    private static bool CoversAny(VersionVector vector, Cell cell) =>
        cell.Dots.Any(dot => dot.HasPayload && (vector.Covers(dot.Dot) || (dot.IsUpdate && vector.Covers(dot.Root)))) ||
        cell.Slots.Any(slot => slot.IsPresent && vector.Covers(new Dot(slot.Updated, slot.Origin))) || cell.Deadlines.Any(entry => entry.IsLive && vector.Covers(new Dot(entry.Stamp, entry.Origin)));

    private static bool IsAwaited(PendingClear clear, ushort partition, Func<ushort, Dot, bool> isApplied) =>
        clear.Vector.In(partition).Entries.Any(entry => !isApplied(partition, new Dot(entry.Value, entry.Key)));

    /// <summary>Lets go of the list of a partition when nothing is in it.</summary>
    private void Tidy(ushort partition, ClearList clears)
    {
        if (clears is { All.Count: 0, Stored: null })
        {
            _clears.Remove(partition);
            _isEmpty = _clears.Count == 0;
            _mayHaveRanges &= !_isEmpty;
            Volatile.Write(ref _newest, _isEmpty ? 0 : _newest);
        }
    }
}
