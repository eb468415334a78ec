using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>What memory keeps of the <see cref="StoredTombstones"/> with one <see cref="TombstoneKey.Origin"/> in one
/// partition: a Bloom filter of their keys, and bounds of their timestamps. It changes under the shard's lock.
/// </summary>
internal sealed class TombstoneGroup(ushort partition, Origin origin)
{
    private const int Words = 16;

    private readonly ulong[] _filter = new ulong[Words];

    public ushort Partition => partition;

    public Origin Origin => origin;

    public Stamp Oldest { get; private set; } = Stamp.Latest;

    /// <summary>The latest <see cref="TombstoneRow.Since"/>.</summary>
    public Stamp LatestSince { get; private set; }

    /// <summary>The number of rows. One that was replaced or deleted counts until the next sweep.</summary>
    public long Count { get; private set; }

    /// <summary>Replaces this group after the running sweep. It has the rows kept or added meanwhile.</summary>
    public TombstoneGroup? Successor { get; set; }

    public bool MayHave(ulong hash) => (_filter[hash / 64 % Words] & (1UL << (int)(hash % 64))) != 0;

    public void Add(ulong hash, Stamp since, Stamp stamp)
    {
        _filter[hash / 64 % Words] |= 1UL << (int)(hash % 64);
        Oldest = Stamp.Min(Oldest, stamp);
        LatestSince = Stamp.Max(LatestSince, since);
        Count++;
        Successor?.Add(hash, since, stamp);
    }
}
