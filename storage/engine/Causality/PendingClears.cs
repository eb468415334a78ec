using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Causality;

/// <summary>
/// Deletes of whole keys and of everything that this node has taken in, as long as something they delete may still
/// arrive: whatever is joined into a key passes through the vectors remembered for it. A vector is forgotten once the
/// applied vector says the same. The one of a FLUSHALL also turns away increments of counters that began before it, and
/// for that is kept until every node has taken the flush in, those that are away too.
/// </summary>
internal sealed class PendingClears
{
    private static readonly List<PendingClear> None = [];

    /// <summary>Marks a range tombstone in the partition field of the checkpoint state.</summary>
    private const ushort RangeFlag = 0x8000;

    private readonly Lock _lock = new();

    /// <summary>By partition: every record that is joined looks through those of its own, and there may be thousands.
    /// </summary>
    /// <remarks>The runtime has precompiled code for these types. With others, the first flush would wait for the JIT under its locks.</remarks>
    private readonly Dictionary<int, List<PendingClear>> _clears = [];

    private volatile bool _isEmpty = true;
    private volatile bool _mayHaveRanges;
    private ulong _newest;

    /// <summary>False if there is certainly no range tombstone.</summary>
    public bool MayHaveRanges => _mayHaveRanges;

    public bool IsEmpty => _isEmpty;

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
            foreach (PendingClear clear in Of(JournalEntry.EveryPartition))
            {
                newest = clear.Vector.Reaches(name) ? Stamp.Max(newest, clear.Vector.In(partition).Newest) : newest;
            }

            foreach (PendingClear clear in Of(partition))
            {
                newest = name.SequenceEqual(clear.Name) ? Stamp.Max(newest, clear.Vector.Common.Newest) : newest;
            }
        }

        return newest;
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
            if (!_clears.TryGetValue(clear.Partition, out List<PendingClear>? others))
            {
                _clears.Add(clear.Partition, others = []);
            }

            if (clear.IsOfEverything)
            {
                // Else whoever flushes again and again while a node is away would collect them.
                others.RemoveAll(clear.Includes);
            }

            others.Add(clear);
            Volatile.Write(ref _newest, Math.Max(_newest, clear.Vector.Newest.Value));
            _mayHaveRanges |= clear.Range is not null;
            _isEmpty = false;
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

        int before = cell.Dots.Count + cell.Slots.Count + cell.Deadlines.Count;
        lock (_lock)
        {
            foreach (PendingClear clear in Of(JournalEntry.EveryPartition))
            {
                if (clear.Vector.Reaches(name))
                {
                    cell.Clear(clear.Vector.In(partition), withCounters: true);
                }
            }

            foreach (PendingClear clear in Of(partition))
            {
                if (!isValue && clear.Range is null && name.SequenceEqual(clear.Name))
                {
                    cell.Clear(clear.Vector.Common);
                }
            }
        }

        return cell.Dots.Count + cell.Slots.Count + cell.Deadlines.Count != before;
    }

    /// <summary>Whether some delete reaches beyond the applied vector of a partition.</summary>
    public bool IsAwaited(ushort partition, Func<ushort, Dot, bool> isApplied)
    {
        lock (_lock)
        {
            return Of(JournalEntry.EveryPartition).Concat(Of(partition)).Any(clear => IsAwaited(clear, partition, isApplied));
        }
    }

    /// <summary>The deletes of one key that are unswept, or reach beyond the applied vector.</summary>
    public List<PendingClear> Awaited(ushort partition, byte[] name, Func<ushort, Dot, bool> isApplied)
    {
        lock (_lock)
        {
            return Of(partition).FindAll(clear => name.AsSpan().SequenceEqual(clear.Name) &&
                (clear.IsUnswept || IsAwaited(clear, partition, isApplied)));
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
            return Of(partition).Count > 0;
        }
    }

    /// <summary>The deletes of keys of a partition; or those of everything.</summary>
    public List<PendingClear> In(ushort partition)
    {
        lock (_lock)
        {
            return [.. Of(partition)];
        }
    }

    /// <summary>Whether a delete, or one that deletes all that it does, is remembered already.</summary>
    public bool Has(PendingClear clear)
    {
        if (IsEmpty)
        {
            return false;
        }

        lock (_lock)
        {
            return Of(clear.Partition).Exists(known => known.Includes(clear));
        }
    }

    /// <summary>The origins that deletes speak of.</summary>
    public IEnumerable<Origin> Origins
    {
        get
        {
            lock (_lock)
            {
                return [.. All.SelectMany(clear => clear.Vector.Largest.Entries).Select(entry => entry.Key).Distinct()];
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
    public void Forget(
        Func<ushort, bool> isHeld, Func<ushort, Dot, bool> isApplied, Stamp stable, Func<ushort, Origin, bool> isActive, UnsweptSlices unswept)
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
                    _clears[key].RemoveAll(clear => !clear.IsUnswept && clear.SaysNothing(isApplied, stable, isActive));
                    Tidy((ushort)key, _clears[key]);
                }
            }
        }
    }

    /// <summary>Forgets deletes in a partition that is not held; the lock of its shard is held.</summary>
    public void Drop(ushort partition, Predicate<PendingClear> isWithOwners)
    {
        lock (_lock)
        {
            Of(partition).RemoveAll(clear => !clear.IsUnswept && isWithOwners(clear));
            Tidy(partition, Of(partition));
        }
    }

    /// <summary><c>n u32 x { partition u16 | length varint, name | stamp u64 | ClearVector }</c>; under <see cref="RangeFlag"/>,
    /// <c>length varint, range | swept u8</c> follows.</summary>
    public void Write(RecordWriter writer)
    {
        lock (_lock)
        {
            writer.WriteUInt32((uint)All.Count());
            foreach (PendingClear clear in All)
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

    private IEnumerable<PendingClear> All => SortedKeys().SelectMany(partition => _clears[partition]);

    private List<int> SortedKeys()
    {
        var partitions = new List<int>(_clears.Keys);
        partitions.Sort();
        return partitions;
    }

    private List<PendingClear> Of(ushort partition) => _clears.GetValueOrDefault(partition) ?? None;

    private static bool IsAwaited(PendingClear clear, ushort partition, Func<ushort, Dot, bool> isApplied) =>
        clear.Vector.In(partition).Entries.Any(entry => !isApplied(partition, new Dot(entry.Value, entry.Key)));

    /// <summary>Lets go of the list of a partition when nothing is in it.</summary>
    private void Tidy(ushort partition, List<PendingClear> clears)
    {
        if (clears.Count == 0)
        {
            _clears.Remove(partition);
            _isEmpty = _clears.Count == 0;
            _mayHaveRanges &= !_isEmpty;
            Volatile.Write(ref _newest, _isEmpty ? 0 : _newest);
        }
    }
}

/// <summary>A delete that something may still arrive for.</summary>
/// <param name="Partition">The key's partition, or <see cref="JournalEntry.EveryPartition"/>.</param>
/// <param name="Name">The key; empty for everything.</param>
/// <param name="Vector">What it deletes.</param>
/// <param name="Stamp">When it was made.</param>
internal sealed record PendingClear(ushort Partition, byte[] Name, ClearVector Vector, Stamp Stamp)
{
    public bool IsOfEverything => Partition == JournalEntry.EveryPartition;

    /// <summary>The part of the collection that it deletes; null for all.</summary>
    public RangeTombstone? Range { get; private init; }

    public bool IsUnswept => Range is { IsSwept: false };

    public static PendingClear OfRange(ushort partition, byte[] name, RangeTombstone range, Stamp stamp) =>
        new(partition, name, new ClearVector(range.Vector), stamp) { Range = range };

    /// <summary>How far the delete of a key reaches into the writes of a node; it covers its own.</summary>
    public Stamp NewestBy(ushort node) =>
        Vector.Common.Entries.Where(entry => entry.Key.Node == node).Select(entry => entry.Value).DefaultIfEmpty().Max();

    /// <summary>Whether it says all that an earlier delete of the same does.</summary>
    public bool Includes(PendingClear earlier) =>
        earlier.Partition == Partition && earlier.Stamp <= Stamp && earlier.Name.AsSpan().SequenceEqual(Name) &&
        Vector.Includes(earlier.Vector) && (Range is null || Range.ToElement().AsSpan().SequenceEqual(earlier.Range?.ToElement()));

    /// <summary>Whether it only says what is known without it.</summary>
    /// <param name="isApplied">Whether a dot is applied in a partition, or in all.</param>
    /// <param name="stable">Everything up to here is applied everywhere.</param>
    /// <param name="isActive">Whether an origin writes among the active replicas of a partition, or of all.</param>
    public bool SaysNothing(Func<ushort, Dot, bool> isApplied, Stamp stable, Func<ushort, Origin, bool> isActive) =>
        (!IsOfEverything || Stamp <= stable) && Vector.All.All(of => of.Vector.Entries.All(
            entry => isApplied(IsOfEverything ? of.Partition : Partition, new Dot(entry.Value, entry.Key)) &&
                (!IsOfEverything || isActive(of.Partition, entry.Key))));
}
