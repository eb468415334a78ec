using System.Diagnostics.CodeAnalysis;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Prefetches the keys that commands will soon ask for. A lookup is a chain of cache misses. Each new key takes the keys before it one
/// link further, so their misses overlap with each other, and with the commands that run in between.
/// </summary>
/// <remarks>No lock need be held: what is read may be out of date, and nothing depends on it.</remarks>
public ref struct KeysAhead
{
    /// <summary>A key has been fetched when so many have been added after it.</summary>
    public const int Distance = 4;

    /// <summary>The keys that are worth loading from the store together.</summary>
    public const int Together = 16;

    private const int RingSize = 8;

    private readonly KeyspaceData _data;
    private readonly bool _areWritten;
    private readonly CausalContext? _context;
    private Ring _ring;
    private LeaseHashes _leases;
    private int _added;
    private int _leaseCount;

    /// <param name="data">The data.</param>
    /// <param name="areWritten">Whether the commands probably write.</param>
    /// <param name="context">Where the leases of keys held elsewhere are to be fetched too.</param>
    internal KeysAhead(KeyspaceData data, bool areWritten = false, CausalContext? context = null) =>
        (_data, _areWritten, _context) = (data, areWritten, context);

    /// <summary>The key that was added <see cref="Distance"/> before the last.</summary>
    public readonly HashedKey Fetched => _ring[(_added - 1 - Distance) & (RingSize - 1)].Key;

    /// <summary>Adds a key.</summary>
    /// <param name="name">The key.</param>
    /// <param name="offset">See <see cref="HashedKey.Offset"/>.</param>
    /// <returns>Its partition.</returns>
    public ushort Add(scoped ReadOnlySpan<byte> name, int offset = 0)
    {
        KeyIdentity key = _data.Identify(name);
        int space = StoredName.SpaceOf(name);
        ref Address added = ref Advance();
        (added.Key, added.Index) = (new HashedKey(offset, key.Hash), _data.Indexes.Find(space, key.Partition));
        CacheLines.Fetch(added.Index, lines: 2);
        if (_areWritten)
        {
            (added.Slice, added.DigestSeed) = (_data.Partitions.Fetch(space, key.Partition), XxHash3.HashToUInt64(name));
        }

        if (_context?.Presence.IsHere(key.Partition) == false)
        {
            _leases[_leaseCount++] = _context.Cluster.Leases!.HashOf(name);
            FetchLeases(atLeast: Distance);
        }

        return key.Partition;
    }

    /// <summary>Takes the keys one link further without adding one.</summary>
    public void Skip() => Advance();

    /// <summary>Completes the keys that were added.</summary>
    public void Fetch()
    {
        for (int i = 0; i < Distance && _added > 0; i++)
        {
            Advance();
        }

        FetchLeases(atLeast: 1);
    }

    /// <returns>An empty place for the next key.</returns>
    [UnscopedRef]
    [MethodImpl(MethodImplOptions.NoInlining)]
    private ref Address Advance()
    {
        ref Address key = ref Before(1);
        key.Index?.FetchDirectory(key.Key.Hash);
        key.Slice?.Digest.Fetch(key.DigestSeed);

        key = ref Before(2);
        key.Index?.PageOf(key.Key.Hash).Fetch();

        key = ref Before(3);
        if (key.Index is { } index)
        {
            key.Entry = _data.ShardOf(index.Partition).Table.Fetch(index.PageOf(key.Key.Hash), key.Key.Hash);
        }

        if (Before(4).Entry is { } entry)
        {
            entry.FetchName();
            CacheLines.Fetch((object?)entry.Value.Payload ?? entry.Elements, lines: 3);
        }

        key = ref _ring[_added++ & (RingSize - 1)];
        key = default;
        return ref key;
    }

    [UnscopedRef]
    private ref Address Before(int keys) => ref _ring[(_added - keys) & (RingSize - 1)];

    private void FetchLeases(int atLeast)
    {
        if (_leaseCount >= atLeast)
        {
            _context!.Cluster.Leases!.Fetch(_leases[.._leaseCount]);
            _leaseCount = 0;
        }
    }

    /// <summary>The slice and the digest seed are those of a key that will be written.</summary>
    private record struct Address(HashedKey Key, SliceIndex? Index, Slice? Slice, ulong DigestSeed, KeyEntry? Entry);

    [InlineArray(RingSize)]
    private struct Ring
    {
        private Address _first;
    }

    [InlineArray(Distance)]
    private struct LeaseHashes
    {
        private int _first;
    }
}

/// <summary>An argument of a command that has been hashed as a key, so that the command need not do so again.</summary>
/// <param name="Offset">Where it begins in the command's <see cref="Abstractions.Commands.CommandArgs.Bytes"/>; 0 for none.</param>
/// <param name="Hash">Its <see cref="KeyHash"/>.</param>
public readonly record struct HashedKey(int Offset, ulong Hash);
