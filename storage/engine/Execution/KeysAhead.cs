using System.IO.Hashing;
using System.Runtime.CompilerServices;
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
    private Addresses _addresses;
    private int _count;

    internal KeysAhead(KeyspaceData data, bool areWritten = false) => (_data, _areWritten) = (data, areWritten);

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
            _data.Partitions.Fetch(key.Partition, XxHash3.HashToUInt64(name));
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

        _count = 0;
    }

    [InlineArray(Together)]
    private struct Addresses
    {
        private (ulong Hash, int Shard) _first;
    }
}
