using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// Keeps the digests that exceed their share of memory in a scratch file. Those of one database take up to 8 MB. A spilled slice has only
/// its later changes in <see cref="Slice.Digest"/>; its digest is the XOR of both parts, so writes never read the file.
/// </summary>
/// <remarks>The partition's lock shard is held. The slice rows cannot serve instead, because checkpoints and bulk loads change them
/// without that lock.</remarks>
internal sealed class DigestSpill(Func<FileStream> createFile, Func<long> memoryMax) : IDisposable
{
    private const int DigestBytes = Limits.DigestBuckets * sizeof(ulong);

    /// <summary>Digests get one in this many bytes of the budget, or what one database needs.</summary>
    private const int MemoryShare = 8;

    /// <summary>A smaller digest saves too little.</summary>
    private const int SpilledBytesMin = 128;

    private readonly Lock _lock = new();

    /// <summary>The position of each space in the file.</summary>
    private readonly Dictionary<int, long> _regions = [];

    /// <summary>The XOR of each partition's spilled parts, once a peer has asked for its digest.</summary>
    private readonly ulong[]?[] _sums = new ulong[]?[Limits.Partitions];
    private FileStream? _file;
    private int _count;

    public bool IsEmpty => Volatile.Read(ref _count) == 0;

    /// <summary>Spills those slices of a partition for which there is no room. On a full disk they stay in memory.</summary>
    public void SpillExcess(ushort partition, IEnumerable<(int Space, Slice Slice)> slices)
    {
        long room = Math.Max(DigestBytes, memoryMax() / MemoryShare / Limits.Partitions);
        foreach ((int space, Slice slice) in slices)
        {
            if (room <= 0 && slice is { IsSpilled: false, Digest.Bytes: >= SpilledBytesMin })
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
            Read(space, partition, buckets);
            slice.Digest.Restore(buckets);
            Xor(buckets, _sums[partition]);
            SetSpilled(slice, false);
        }
    }

    /// <summary>XORs the spilled part of a slice into a digest.</summary>
    /// <exception cref="StorageException">The disk failed.</exception>
    public void AddTo(int space, ushort partition, Slice slice, Span<ulong> digest)
    {
        if (slice.IsSpilled)
        {
            Span<ulong> buckets = stackalloc ulong[Limits.DigestBuckets];
            Read(space, partition, buckets);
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
    public void Drop(ushort partition, Slice slice)
    {
        if (slice.IsSpilled)
        {
            _sums[partition] = null;
            SetSpilled(slice, false);
        }
    }

    /// <summary>The same for all slices; all shards are locked.</summary>
    public void Clear()
    {
        Array.Clear(_sums);
        Volatile.Write(ref _count, 0);
    }

    /// <summary>Returns the disk space if nothing is spilled any more; needs no lock shard.</summary>
    public void CloseIfEmpty()
    {
        lock (_lock)
        {
            if (IsEmpty)
            {
                _file?.Dispose();
                _file = null;
                _regions.Clear();
            }
        }
    }

    public void Dispose() => _file?.Dispose();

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

        // First, so that the file stays open.
        SetSpilled(slice, true);
        try
        {
            (SafeFileHandle file, long offset) = Locate(space, partition);
            RandomAccess.Write(file, MemoryMarshal.AsBytes(buckets), offset);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException or OutOfMemoryException)
        {
            SetSpilled(slice, false);
            return;
        }

        Xor(buckets, _sums[partition]);
        slice.Digest.Unload();
    }

    private void Read(int space, ushort partition, Span<ulong> buckets)
    {
        try
        {
            (SafeFileHandle file, long offset) = Locate(space, partition);
            if (RandomAccess.Read(file, MemoryMarshal.AsBytes(buckets), offset) != DigestBytes)
            {
                throw new EndOfStreamException();
            }
        }
        catch (IOException e)
        {
            throw new StorageException($"cannot read the digest of partition {partition} from its scratch file: {e.Message}", e);
        }
    }

    private (SafeFileHandle File, long Offset) Locate(int space, ushort partition)
    {
        lock (_lock)
        {
            _regions.TryAdd(space, (long)_regions.Count * Limits.Partitions * DigestBytes);
            return ((_file ??= createFile()).SafeFileHandle, _regions[space] + (partition * DigestBytes));
        }
    }

    private void SetSpilled(Slice slice, bool isSpilled)
    {
        slice.IsSpilled = isSpilled;
        Interlocked.Add(ref _count, isSpilled ? 1 : -1);
    }
}
