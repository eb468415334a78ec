using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// An upper bound, per key and origin, on the timestamps of multi-key writes that are visible in the key. It is the minimum of two
/// bounds of fixed size: one per partition and origin, and one per bucket of keys. A partition's shard lock guards its part.
/// </summary>
internal sealed class TransactionStamps
{
    private const int Buckets = 64;

    private readonly PartitionStamps?[] _partitions = new PartitionStamps[Limits.Partitions];
    private readonly VersionVector _flushes = new();

    public void Add(ushort partition, ulong key, Dot write)
    {
        PartitionStamps stamps = _partitions[partition] ??= new PartitionStamps();
        stamps.ByOrigin.Raise(write.Origin, write.Stamp);
        stamps.ByBucket[key % Buckets] = Stamp.Max(stamps.ByBucket[key % Buckets], write.Stamp);
    }

    /// <summary>Records a write to all keys. All shards are locked.</summary>
    public void AddFlush(Dot write) => _flushes.Raise(write.Origin, write.Stamp);

    /// <summary>Raises a vector to the bounds of a key.</summary>
    public void Find(ushort partition, ulong key, VersionVector transactions)
    {
        transactions.Join(_flushes);
        if (_partitions[partition] is { } stamps && stamps.ByBucket[key % Buckets] is var newest && newest > Stamp.Zero)
        {
            foreach ((Origin origin, Stamp stamp) in stamps.ByOrigin.Entries)
            {
                transactions.Raise(origin, Stamp.Min(stamp, newest));
            }
        }
    }

    private sealed class PartitionStamps
    {
        public VersionVector ByOrigin { get; } = new();

        public Stamp[] ByBucket { get; } = new Stamp[Buckets];
    }
}
