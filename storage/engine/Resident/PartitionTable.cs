using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Per partition: the list of changed keys, the key counts and the digest. A digest is the XOR of one contribution
/// per live record in each of 256 buckets, kept up to date by every change, so it is always ready. All records
/// of a key fall into the key's bucket.
/// </summary>
internal sealed class PartitionTable
{
    public const int RowBytes = 16 + (Limits.DigestBuckets * sizeof(ulong));

    private static readonly ulong[] EmptyDigest = new ulong[Limits.DigestBuckets];

    /// <summary>Null where nothing has ever been: a node with little data touches few partitions.</summary>
    private readonly PartitionDigest?[] _digests = new PartitionDigest[Limits.Partitions];
    private readonly long[] _versions = new long[Limits.Partitions];

    public readonly KeyEntry?[] DirtyKeys = new KeyEntry?[Limits.Partitions];
    public readonly bool[] IsQueued = new bool[Limits.Partitions];
    public readonly long[] Keys = new long[Limits.Partitions];
    public readonly long[] KeysWithDeadline = new long[Limits.Partitions];

    public ReadOnlySpan<ulong> Digest(ushort partition) => _digests[partition] is { } digest ? digest.Sums : EmptyDigest.AsSpan();

    /// <summary>Grows with every change of a digest.</summary>
    public long VersionOf(ushort partition) => Volatile.Read(ref _versions[partition]);

    public void Toggle(ushort partition, ulong keyHash, ulong contribution)
    {
        // Apart, or the compiler tests for null by reading the head of the digest, which nobody has fetched.
        int bucket = (int)(keyHash % Limits.DigestBuckets);
        if (_digests[partition] is { } digest)
        {
            digest.Sums[bucket] ^= contribution;
        }
        else
        {
            Buckets(partition)[bucket] = contribution;
        }

        _versions[partition]++;
    }

    /// <summary>Has the processor fetch what a change of a key writes here. No lock need be held.</summary>
    public void Fetch(ushort partition, ulong keyHash)
    {
        if (_digests[partition] is { } digest)
        {
            CacheLines.Fetch(ref digest.Sums[(int)(keyHash % Limits.DigestBuckets)]);
        }

        CacheLines.Fetch(ref _versions[partition]);
    }

    /// <summary>Forgets everything.</summary>
    public void Clear()
    {
        Array.Clear(_digests);
        for (int p = 0; p < _versions.Length; p++)
        {
            _versions[p]++;
        }

        Array.Clear(DirtyKeys);
        Array.Clear(IsQueued);
        Array.Clear(Keys);
        Array.Clear(KeysWithDeadline);
    }

    public void WriteRow(ushort partition, Span<byte> row)
    {
        BinaryPrimitives.WriteInt64LittleEndian(row, Keys[partition]);
        BinaryPrimitives.WriteInt64LittleEndian(row[8..], KeysWithDeadline[partition]);
        ReadOnlySpan<ulong> digest = Digest(partition);
        for (int i = 0; i < digest.Length; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(row[(16 + (i * 8))..], digest[i]);
        }
    }

    /// <summary>Adds what <see cref="WriteRow"/> has written.</summary>
    /// <returns>The counts in it.</returns>
    public (long Keys, long KeysWithDeadline) AddRow(ushort partition, ReadOnlySpan<byte> row)
    {
        (long keys, long keysWithDeadline) = (BinaryPrimitives.ReadInt64LittleEndian(row), BinaryPrimitives.ReadInt64LittleEndian(row[8..]));
        Keys[partition] += keys;
        KeysWithDeadline[partition] += keysWithDeadline;
        _versions[partition]++;
        Span<ulong> digest = Buckets(partition);
        for (int i = 0; i < digest.Length; i++)
        {
            digest[i] ^= BinaryPrimitives.ReadUInt64LittleEndian(row[(16 + (i * 8))..]);
        }

        return (keys, keysWithDeadline);
    }

    private Span<ulong> Buckets(ushort partition) => (_digests[partition] ??= new PartitionDigest()).Sums;

    [InlineArray(Limits.DigestBuckets)]
    private struct BucketSums
    {
        private ulong _first;
    }

    /// <summary>No array, whose length would be another wait for memory.</summary>
    private sealed class PartitionDigest
    {
        public BucketSums Sums;
    }
}
