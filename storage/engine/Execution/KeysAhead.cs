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
        if (_count == Together)
        {
            Fetch();
        }

        KeyIdentity key = _data.Identify(name);
        Shard shard = _data.ShardOf(key.Partition);
        _addresses[_count++] = (key.Hash, shard.Index);
        shard.Table.FetchBucket(key.Hash);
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
        Shard[] shards = _data.Shards;
        int notAwake = 0;
        foreach ((ulong hash, int shard) in _addresses[.._count])
        {
            shards[shard].Table.FetchEntry(hash);
        }

        foreach ((ulong hash, int shard) in _addresses[.._count])
        {
            if (!shards[shard].Table.FetchContent(hash))
            {
                shards[shard].Resting.FetchPage(hash);
                _addresses[notAwake++] = (hash, shard);
            }
        }

        foreach ((ulong hash, int shard) in _addresses[..notAwake])
        {
            shards[shard].Resting.FetchBlock(hash);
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
        private (ulong Hash, int Shard) _first;
    }

    [InlineArray(Together)]
    private struct LeaseHashes
    {
        private int _first;
    }
}
