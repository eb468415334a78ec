using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Keys that commands will soon ask for. To find one means to wait for memory several times; of keys that are fetched
/// together the waits overlap. So each step of the way is taken for all of them before the next.
/// </summary>
public ref struct KeysAhead
{
    /// <summary>How many are fetched together; more are fetched in groups.</summary>
    public const int Together = 16;

    /// <summary>Fewer keys of a shard are probably in the processor's cache already.</summary>
    private const int CachedKeysMax = 512;

    private readonly KeyspaceData _data;
    private readonly bool _areWritten;
    private readonly CausalContext? _context;
    private Addresses _addresses;
    private LeaseHashes _leases;
    private int _count;
    private int _leaseCount;

    /// <param name="data">The data.</param>
    /// <param name="areWritten">Whether the commands probably write.</param>
    /// <param name="context">Where the leases of keys held elsewhere are to be fetched too.</param>
    internal KeysAhead(KeyspaceData data, bool areWritten = false, CausalContext? context = null) =>
        (_data, _areWritten, _context) = (data, areWritten, context);

    /// <summary>Adds a key.</summary>
    /// <param name="name">The key.</param>
    /// <returns>Its hash.</returns>
    public ulong Add(scoped ReadOnlySpan<byte> name)
    {
        if (_count == Together || _leaseCount == Together)
        {
            Fetch();
        }

        KeyIdentity key = _data.Identify(name);
        Add(StoredName.SpaceOf(name), key.Hash, _areWritten ? XxHash3.HashToUInt64(name) : 0);
        if (_context?.Presence.IsHere(key.Partition) == false)
        {
            _leases[_leaseCount++] = _context.Cluster.Leases!.HashOf(name);
        }

        return key.Hash;
    }

    /// <summary>Has the processor fetch what was added. No lock need be held: what is read may be out of date, and nothing
    /// comes of it.</summary>
    [SkipLocalsInit]
    public void Fetch()
    {
        Span<Address> keys = _addresses[.._count];
        var lines = new Prefetches(stackalloc nint[Prefetches.LinesMax]);
        foreach (ref Address key in keys)
        {
            lines.Add(key.Index, lines: 2);
            lines.Add(key.Slice, lines: 3);
            if (key.Slice is not null)
            {
                _data.Partitions.Fetch(KeyHash.PartitionOf(key.Hash), ref lines);
            }
        }

        lines.Issue();
        foreach (ref Address key in keys)
        {
            key.Index.FetchDirectory(key.Hash, ref lines);
            key.Slice?.Digest.Fetch(key.DigestSeed, ref lines);
        }

        lines.Issue();
        foreach (ref Address key in keys)
        {
            key.Index.PageOf(key.Hash).Fetch(ref lines);
            if (key.Index.Counts.Cold > 0)
            {
                _data.ShardOf(KeyHash.PartitionOf(key.Hash)).StoredFilter.Fetch(key.Hash, ref lines);
            }
        }

        lines.Issue();
        foreach (ref Address key in keys)
        {
            key.Entry = _data.ShardOf(KeyHash.PartitionOf(key.Hash)).Table.Fetch(key.Index.PageOf(key.Hash), key.Hash, ref lines);
        }

        lines.Issue();
        foreach (ref Address key in keys)
        {
            key.Entry?.FetchContent(ref lines);
        }

        lines.Issue();
        if (_leaseCount > 0)
        {
            _context!.Cluster.Leases!.Fetch(_leases[.._leaseCount]);
        }

        (_count, _leaseCount) = (0, 0);
    }

    /// <summary>Adds a key to a batch that is not full.</summary>
    internal void Add(int space, ulong hash, ulong digestSeed)
    {
        ushort partition = KeyHash.PartitionOf(hash);
        if (_data.ShardOf(partition).ResidentKeys >= CachedKeysMax && _data.Indexes.Find(space, partition) is { } index)
        {
            ref Address key = ref _addresses[_count++];
            (key.Hash, key.Index, key.Slice, key.DigestSeed) = (hash, index, _areWritten ? _data.Partitions.Find(space, partition) : null, digestSeed);
        }
    }

    /// <summary>The slice and the digest seed are those of a key that will be written.</summary>
    private record struct Address(ulong Hash, SliceIndex Index, Slice? Slice, ulong DigestSeed, KeyEntry? Entry = null);

    [InlineArray(Together)]
    private struct Addresses
    {
        private Address _first;
    }

    [InlineArray(Together)]
    private struct LeaseHashes
    {
        private int _first;
    }
}
