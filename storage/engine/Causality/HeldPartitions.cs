using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>The partitions of which this node has a complete copy, and those whose data is still to be removed. A node alone
/// has all.</summary>
/// <remarks>A sweep spares keys that are in use, and its replay does not. So a partition is brought in again only once
/// the store has its sweep for good: else a crash would leave a vector that covers keys which are gone.</remarks>
internal sealed class HeldPartitions
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<ushort, Stamp> _dropped = [];
    private readonly HashSet<ushort> _swept = [];
    private readonly HashSet<ushort> _sweptAndWritten = [];
    private volatile PartitionSet _all = PartitionSet.All;
    private volatile PartitionSet _discarded = PartitionSet.None;
    private volatile bool _awaitsFlush;

    /// <summary>All of them, as of now.</summary>
    public PartitionSet All => _all;

    /// <summary>See <see cref="IPartitionHoldings.Discarded"/>. It changes while the <see cref="ApplyLock"/> is held exclusively.</summary>
    public PartitionSet Discarded
    {
        get => _discarded;
        set => _discarded = value;
    }

    /// <summary>Whether a partition waits for a checkpoint that is flushed.</summary>
    public bool AwaitsFlush => _awaitsFlush;

    public bool Contains(ushort partition) => _all.Contains(partition);

    public void Set(IEnumerable<ushort> partitions, bool isHeld)
    {
        lock (_lock)
        {
            PartitionSet changed = PartitionSet.Of(partitions);
            _all = isHeld ? _all.Union(changed) : _all.Except(changed);
        }
    }

    /// <summary>Partitions that were dropped and may still have data, and up to where what this node wrote there is with the
    /// owners.</summary>
    public IReadOnlyList<(ushort Partition, Stamp Written)> Dropped
    {
        get
        {
            lock (_lock)
            {
                return [.. _dropped.Select(dropped => (dropped.Key, dropped.Value))];
            }
        }
    }

    /// <summary>The first of them behind a partition, or else the first of all; null when there is none.</summary>
    public (ushort Partition, Stamp Written)? DroppedAfter(ushort last)
    {
        lock (_lock)
        {
            return _dropped.Count > 0 && _dropped.FirstOrDefault(next => next.Key > last, _dropped.First()) is var (partition, written)
                ? (partition, written)
                : null;
        }
    }

    public bool IsDropped(ushort partition)
    {
        lock (_lock)
        {
            return _dropped.ContainsKey(partition);
        }
    }

    public void AddDropped(ushort partition, Stamp written)
    {
        lock (_lock)
        {
            _dropped[partition] = written;
        }
    }

    public void RemoveDropped(ushort partition)
    {
        lock (_lock)
        {
            _dropped.Remove(partition);
            _swept.Add(partition);
        }
    }

    /// <summary>See <see cref="IPartitionHoldings.TryPrepare"/>.</summary>
    public bool TryPrepare(ushort partition)
    {
        lock (_lock)
        {
            bool isUnflushed = _swept.Contains(partition) || _sweptAndWritten.Contains(partition);
            _awaitsFlush |= isUnflushed;
            return !isUnflushed && !_dropped.ContainsKey(partition);
        }
    }

    /// <summary>A checkpoint begins.</summary>
    public void BeginCheckpoint()
    {
        lock (_lock)
        {
            _sweptAndWritten.UnionWith(_swept);
            _swept.Clear();
        }
    }

    /// <summary>The last checkpoint is durable.</summary>
    public void NoteDurable()
    {
        lock (_lock)
        {
            _sweptAndWritten.Clear();
            _awaitsFlush = false;
        }
    }

    /// <summary><c>set (see PartitionSet) | n u16 x { partition u16 that was dropped | written u64 } | set of the discarded, unless it is empty</c></summary>
    public void Write(RecordWriter writer)
    {
        All.Write(writer);
        IReadOnlyList<(ushort Partition, Stamp Written)> dropped = Dropped;
        writer.WriteUInt16((ushort)dropped.Count);
        foreach ((ushort partition, Stamp written) in dropped)
        {
            writer.WriteUInt16(partition);
            writer.WriteUInt64(written.Value);
        }

        if (Discarded.Count > 0)
        {
            Discarded.Write(writer);
        }
    }

    public static HeldPartitions Read(ref RecordReader reader)
    {
        var held = new HeldPartitions();
        PartitionSet all = PartitionSet.Read(ref reader);
        held.Set(PartitionSet.All.Except(all).Members, isHeld: false);
        for (int n = reader.ReadUInt16(); n > 0; n--)
        {
            ushort partition = reader.ReadUInt16();
            RecordFormat.Require(partition < Limits.Partitions, "partition out of range");
            held.AddDropped(partition, new Stamp(reader.ReadUInt64()));
        }

        held.Discarded = reader.Remaining > 0 ? PartitionSet.Read(ref reader) : PartitionSet.None;
        return held;
    }
}
