using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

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
            _addresses[_count++] = (key.Hash, index, null);
            CacheLines.Fetch(index, lines: 2);
        }

        if (_areWritten)
        {
            _data.Partitions.Fetch(StoredName.SpaceOf(name), key.Partition, XxHash3.HashToUInt64(name));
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
        Span<(ulong Hash, SliceIndex Index, KeyEntry? Entry)> keys = _addresses[.._count];
        foreach ((_, SliceIndex index, _) in keys)
        {
            index.FetchDirectory();
        }

        foreach ((ulong hash, SliceIndex index, _) in keys)
        {
            index.PageOf(hash).Fetch();
        }

        foreach (ref (ulong Hash, SliceIndex Index, KeyEntry? Entry) key in keys)
        {
            key.Entry = _data.ShardOf(key.Index.Partition).Table.Fetch(key.Index.PageOf(key.Hash), key.Hash);
        }

        foreach ((_, _, KeyEntry? entry) in keys)
        {
            CacheLines.Fetch(entry?.Name, lines: 1);
            CacheLines.Fetch((object?)entry?.Value.Payload ?? entry?.Elements, lines: 3);
        }

        if (_leaseCount > 0)
        {
            _context!.Cluster.Leases!.Fetch(_leases[.._leaseCount]);
        }

        (_count, _leaseCount) = (0, 0);
    }

    [InlineArray(Together)]
    private struct Addresses
    {
        private (ulong Hash, SliceIndex Index, KeyEntry? Entry) _first;
    }

    [InlineArray(Together)]
    private struct LeaseHashes
    {
        private int _first;
    }
}
