using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Keeps the digests that exceed their share of memory in scratch files. Those of one database take up to 8 MB. A spilled slice has only
/// its later changes in <see cref="Slice.Digest"/>; its digest is the XOR of both parts, so writes never read a file.
/// </summary>
/// <remarks>The partition's lock shard is held. The slice rows cannot serve instead, because checkpoints and bulk loads change them
/// without that lock.</remarks>
internal sealed class DigestSpill(Func<FileStream> createFile, Func<long> memoryMax) : IDisposable
{
    /// <summary>Digests get one in this many bytes of the budget, or what one database needs.</summary>
    private const int MemoryShare = 8;

    /// <summary>A smaller digest saves too little.</summary>
    private const int SpilledBytesMin = 128;

    /// <summary>Each of the default databases has its own file, which goes with its keys. Further ones share them, to save descriptors.</summary>
    private const int FilesMax = 16;

    private readonly DigestFile[] _files = [.. Enumerable.Repeat(createFile, FilesMax).Select(static create => new DigestFile(create))];

    /// <summary>The XOR of each partition's spilled parts, once a peer has asked for its digest.</summary>
    private readonly ulong[]?[] _sums = new ulong[]?[Limits.Partitions];

    public long FileBytes => _files.Sum(static file => file.Bytes);

    public static bool IsWorthSpilling(Slice slice) => slice is { IsSpilled: false, Digest.Bytes: >= SpilledBytesMin };

    /// <summary>Spills those slices of a partition for which there is no room. On a full disk they stay in memory.</summary>
    public void SpillExcess(ushort partition, IEnumerable<(int Space, Slice Slice)> slices)
    {
        long room = Math.Max(DigestFile.DigestBytes, memoryMax() / MemoryShare / Limits.Partitions);
        foreach ((int space, Slice slice) in slices)
        {
            if (room <= 0 && IsWorthSpilling(slice))
            {
                Spill(space, partition, slice);
            }

            room -= slice.Digest.Bytes;
        }
    }

    /// <summary>Makes the digest of a slice complete in memory.</summary>
    /// <exception cref="StorageException">The disk failed.</exception>
    public void Load(int space, ushort partition, Slice slice)
    {
        if (slice.IsSpilled)
        {
            Span<ulong> buckets = stackalloc ulong[Limits.DigestBuckets];
            FileOf(space).Read(space, partition, buckets);
            slice.Digest.Restore(buckets);
            Xor(buckets, _sums[partition]);
            Forget(space, slice);
        }
    }

    /// <summary>XORs the spilled part of a slice into a digest.</summary>
    /// <exception cref="StorageException">The disk failed.</exception>
    public void AddTo(int space, ushort partition, Slice slice, Span<ulong> digest)
    {
        if (slice.IsSpilled)
        {
            Span<ulong> buckets = stackalloc ulong[Limits.DigestBuckets];
            FileOf(space).Read(space, partition, buckets);
            Xor(buckets, digest);
        }
    }

    /// <summary>XORs the spilled parts of all slices of a partition into a digest.</summary>
    /// <exception cref="StorageException">The disk failed.</exception>
    public void AddTo(ushort partition, IEnumerable<(int Space, Slice Slice)> slices, Span<ulong> digest)
    {
        if (_sums[partition] is not { } sum)
        {
            sum = new ulong[Limits.DigestBuckets];
            foreach ((int space, Slice slice) in slices)
            {
                AddTo(space, partition, slice, sum);
            }

            _sums[partition] = sum;
        }

        Xor(sum, digest);
    }

    /// <summary>Forgets a slice that a flush has dropped, without touching the file.</summary>
    public void Drop(int space, ushort partition, Slice slice)
    {
        if (slice.IsSpilled)
        {
            _sums[partition] = null;
            Forget(space, slice);
        }
    }

    /// <summary>The same for all slices; all shards are locked.</summary>
    public void Clear()
    {
        Array.Clear(_sums);
        Array.ForEach(_files, static file => file.ForgetAll());
    }

    /// <summary>Returns the disk space of the files that are no longer used; needs no lock shard.</summary>
    public void CloseEmptyFiles() => Array.ForEach(_files, static file => file.CloseIfEmpty());

    public void Dispose() => Array.ForEach(_files, static file => file.Dispose());

    /// <summary>Does nothing if the target is empty.</summary>
    private static void Xor(ReadOnlySpan<ulong> buckets, Span<ulong> target)
    {
        for (int i = 0; i < target.Length; i++)
        {
            target[i] ^= buckets[i];
        }
    }

    private void Spill(int space, ushort partition, Slice slice)
    {
        Span<ulong> buckets = stackalloc ulong[Limits.DigestBuckets];
        buckets.Clear();
        slice.Digest.AddTo(buckets);
        if (FileOf(space).TryAdd(space, partition, buckets))
        {
            Xor(buckets, _sums[partition]);
            slice.Digest.Unload();
            slice.IsSpilled = true;
        }
    }

    private void Forget(int space, Slice slice)
    {
        slice.IsSpilled = false;
        FileOf(space).ForgetOne();
    }

    private DigestFile FileOf(int space) => _files[space % FilesMax];
}
