using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>A scratch file of the <see cref="DigestSpill"/>, with a fixed place for each slice of its spaces.</summary>
internal sealed class DigestFile(Func<FileStream> create) : IDisposable
{
    public const int DigestBytes = Limits.DigestBuckets * sizeof(ulong);

    private readonly Lock _lock = new();

    /// <summary>The position of each space.</summary>
    private readonly Dictionary<int, long> _regions = [];
    private FileStream? _file;
    private int _count;

    public long Bytes => _file?.Length ?? 0;

    /// <returns>False if the disk is full or has failed.</returns>
    public bool TryAdd(int space, ushort partition, ReadOnlySpan<ulong> buckets)
    {
        // First, so that the file stays open.
        Interlocked.Increment(ref _count);
        try
        {
            (SafeFileHandle file, long offset) = Locate(space, partition);
            RandomAccess.Write(file, MemoryMarshal.AsBytes(buckets), offset);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException or OutOfMemoryException)
        {
            ForgetOne();
            return false;
        }
    }

    /// <exception cref="StorageException">The disk failed.</exception>
    public void Read(int space, ushort partition, Span<ulong> buckets)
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

    public void ForgetOne() => Interlocked.Decrement(ref _count);

    public void ForgetAll() => Volatile.Write(ref _count, 0);

    public void CloseIfEmpty()
    {
        lock (_lock)
        {
            if (Volatile.Read(ref _count) == 0)
            {
                _file?.Dispose();
                _file = null;
                _regions.Clear();
            }
        }
    }

    public void Dispose() => _file?.Dispose();

    private (SafeFileHandle File, long Offset) Locate(int space, ushort partition)
    {
        lock (_lock)
        {
            _regions.TryAdd(space, (long)_regions.Count * Limits.Partitions * DigestBytes);
            return ((_file ??= create()).SafeFileHandle, _regions[space] + (partition * DigestBytes));
        }
    }
}
