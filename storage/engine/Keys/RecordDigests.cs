using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>What records contribute to the digest of their partition: the same on every node. One object serves one
/// thread at a time.</summary>
internal sealed class RecordDigests(KeyTypeCatalog types)
{
    private readonly RecordWriter _input = new(64);

    /// <summary>Where a record is, as far as digests go.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static ulong AddressOf(KeyEntry entry, ReadOnlySpan<byte> suffix) => AddressOf(entry.DigestSeed, suffix);

    public static ulong AddressOf(long seed, ReadOnlySpan<byte> suffix) => XxHash3.HashToUInt64(suffix, seed);

    /// <summary>The <see cref="KeyEntry.DigestSeed"/> of a stored name.</summary>
    public static long SeedOf(ReadOnlySpan<byte> name) => (long)XxHash3.HashToUInt64(name);

    /// <summary>What a key contributes.</summary>
    public ulong Of(KeyEntry entry)
    {
        if (entry.Role == KeyRole.Retired)
        {
            return 0;
        }

        ulong all = entry.Elements?.DigestSum ?? 0;
        return types.Single is { } single ? all ^ ChangeOf(entry, [single.Kind.Tag], entry.Value, default) : all;
    }

    /// <summary>What the time to live of a collection contributes.</summary>
    public ulong OfRegister(KeyEntry entry) => ChangeOf(entry, [StorageKeys.RegisterTag], entry.Elements!.Register, default);

    /// <summary>What its elements contribute.</summary>
    public ulong OfElements(KeyEntry entry) => entry.Elements!.DigestSum ^ OfRegister(entry);

    /// <summary>What one record of a collection contributes.</summary>
    public ulong Of(KeyEntry entry, in StoredElement record) => ChangeOf(entry, record.Suffix, record.State, default);

    /// <summary>What a record at an address contributes.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public ulong Of(ulong address, byte tag, in RecordState state)
    {
        if (state.IsEmpty)
        {
            return 0;
        }

        _input.Clear();
        state.WriteDigestInput(_input);
        if (_input.Length == 0)
        {
            return 0;
        }

        if (types.KindOf(tag)?.Merge is not null)
        {
            _input.WriteBytes(state.Cell is null ? state.Visible : UnhiddenPayloadOf(state));
        }

        return XxHash3.HashToUInt64(_input.Written, (long)address);
    }

    /// <summary>What the records of a collection contribute, computed anew; all of it is resident.</summary>
    public ulong SumOf(KeyEntry entry) => SumOf(entry.Elements!, entry.DigestSeed);

    /// <summary>The same under a key's <see cref="KeyEntry.DigestSeed"/>.</summary>
    public ulong SumOf(Collection elements, long seed)
    {
        ulong sum = Of(XxHash3.HashToUInt64([StorageKeys.RegisterTag], seed), StorageKeys.RegisterTag, elements.Register);
        seed = elements.DigestSeed != 0 ? elements.DigestSeed : seed;
        for (ElementTree.Position at = elements.Tree.First(); at.IsValid; at = at.Next())
        {
            if (at.Tag is var tag && !types.IsDerived(tag))
            {
                // Only a merged payload is hashed.
                RecordState state = at.IsPacked && types.KindOf(tag)?.Merge is null ? at.ReadHead(out _) : at.State;
                sum ^= Of(XxHash3.HashToUInt64(at.SuffixBytes, seed), tag, state);
            }
        }

        return sum;
    }

    /// <summary>By how much the digest changes when a record does.</summary>
    public ulong ChangeOf(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState was, in RecordState state)
    {
        ulong address = entry.Elements is { DigestSeed: not 0 and long seed } &&
            suffix[0] != StorageKeys.RegisterTag && suffix[0] != types.Single?.Kind.Tag
            ? XxHash3.HashToUInt64(suffix, seed)
            : AddressOf(entry, suffix);
        return (was.IsEmpty ? 0 : Of(address, suffix[0], was)) ^ (state.IsEmpty ? 0 : Of(address, suffix[0], state));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static ReadOnlySpan<byte> UnhiddenPayloadOf(scoped in RecordState state) => state.Unhidden().Visible;
}
