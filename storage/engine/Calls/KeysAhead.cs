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
    /// <returns>Its partition.</returns>
    public ushort Add(scoped ReadOnlySpan<byte> name)
    {
        if (_count == Together || _leaseCount == Together)
        {
            Fetch();
        }

        KeyIdentity key = _data.Identify(name);
        if (_data.Indexes.Find(StoredName.SpaceOf(name), key.Partition) is { } index)
        {
            Slice? slice = _areWritten ? _data.Partitions.Fetch(StoredName.SpaceOf(name), key.Partition) : null;
            _addresses[_count++] = new Address(key.Hash, index, slice, slice is null ? 0 : XxHash3.HashToUInt64(name));
            CacheLines.Fetch(index, lines: 2);
        }

        if (_context?.Presence.IsHere(key.Partition) == false)
        {
            _leases[_leaseCount++] = _context.Cluster.Leases!.HashOf(name);
        }

        return key.Partition;
    }

    /// <summary>Has the processor fetch what was added. No lock need be held: what is read may be out of date, and nothing
    /// comes of it.</summary>
    public void Fetch()
    {
        Span<Address> keys = _addresses[.._count];
        foreach (ref Address key in keys)
        {
            key.Index.FetchDirectory();
            key.Slice?.Digest.Fetch(key.DigestSeed);
        }

        foreach (ref Address key in keys)
        {
            key.Index.PageOf(key.Hash).Fetch();
        }

        foreach (ref Address key in keys)
        {
            key.Entry = _data.ShardOf(key.Index.Partition).Table.Fetch(key.Index.PageOf(key.Hash), key.Hash);
        }

        foreach (ref Address key in keys)
        {
            key.Entry?.FetchName();
            CacheLines.Fetch((object?)key.Entry?.Value.Payload ?? key.Entry?.Elements, lines: 3);
        }

        if (_leaseCount > 0)
        {
            _context!.Cluster.Leases!.Fetch(_leases[.._leaseCount]);
        }

        (_count, _leaseCount) = (0, 0);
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
