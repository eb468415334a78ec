using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Tracks the slices that a flush could not drop, because they may hold concurrent writes. Their keys are <em>stale</em> until they have
/// been swept. Readers treat a stale key like one on disk: <see cref="ColdReader.Load"/> sweeps it.
/// </summary>
internal sealed class UnsweptSlices(PartitionTable partitions, JobWorker worker) : ICallObstacle
{
    private int _count;

    /// <summary>Sweeps one stale key, for whoever loads it. Set when the keyspace is assembled.</summary>
    public Action<KeyEntry> SweepKey { private get; set; } = null!;

    public byte[]? Refusal =>
        worker.HasFailed ? [.. "TRYAGAIN a flush could not be finished yet: see the log"u8] : null;

    public bool IsEmpty => Volatile.Read(ref _count) == 0;

    /// <summary>The number of the latest flush; raised while all shards are locked.</summary>
    public int LatestFlush { get; set; } = 1;

    /// <summary>Marks a slice for the latest flush; its shard is locked.</summary>
    public void Add(Slice slice)
    {
        Interlocked.Add(ref _count, slice.AwaitedFlush == 0 ? 1 : 0);
        slice.AwaitedFlush = LatestFlush;
    }

    /// <summary>A slice was swept or dropped; its shard is locked.</summary>
    public void Remove(Slice slice)
    {
        Interlocked.Add(ref _count, slice.AwaitedFlush == 0 ? 0 : -1);
        slice.AwaitedFlush = 0;
    }

    public bool Contains(int space, ushort partition) => !IsEmpty && partitions.Find(space, partition) is { AwaitedFlush: > 0 };

    public bool HasIn(int space) => !IsEmpty && Array.Exists(partitions.SlicesIn(space), static slice => slice is { AwaitedFlush: > 0 });

    /// <summary>Parks a call until a pass over all unswept slices has ended.</summary>
    public void Park(IKeyWaiter call) => call.ParkUntil(worker.RunAsync());

    /// <summary>Sweeps a key if it is stale. It stays in memory, and no other key is unloaded.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public KeyEntry Sweep(KeyEntry entry)
    {
        if (Contains(entry.Space, entry.Partition))
        {
            SweepKey(entry);
        }

        return entry;
    }

    /// <summary>A key that the running change has touched was swept before, or is new.</summary>
    public bool IsStale(KeyEntry entry) => !IsEmpty && entry is { IsTouched: false, IsBlank: false, IsDropped: false } &&
        entry.SweptFlush < partitions.Find(entry.Space, entry.Partition)?.AwaitedFlush;

    /// <summary>The same for a key in any form; its shard is locked.</summary>
    public bool IsStale(Shard shard, ulong hash, ReadOnlySpan<byte> name) =>
        !IsEmpty && Contains(StoredName.SpaceOf(name), KeyHash.PartitionOf(hash)) &&
        (shard.Table.Find(hash, name) is { } entry ? IsStale(entry) : shard.Has(hash, name) || shard.MayHaveCold(hash, name));
}
