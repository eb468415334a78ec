using System.Buffers;
using System.Collections.Concurrent;
using System.Numerics;

namespace Marekvs.Host.Resp;

/// <summary>Buffers for requests that arrive in parts. Large ones are kept only until the next full garbage collection: the shared
/// array pool would hold 32 of each size per core, regardless of the memory budget.</summary>
internal static class RequestBufferPool
{
    /// <summary>A longer buffer is not worth keeping for the next command.</summary>
    public const int BytesMax = 4 * 1024 * 1024;

    private const int SharedBytesMax = 64 * 1024;

    // By the logarithm of their length.
    private static readonly ConcurrentStack<WeakReference<byte[]>>[] Spare =
        [.. Enumerable.Range(0, int.Log2(BytesMax) + 1).Select(static _ => new ConcurrentStack<WeakReference<byte[]>>())];

    public static byte[] Rent(int bytes)
    {
        if (bytes <= SharedBytesMax)
        {
            return ArrayPool<byte>.Shared.Rent(bytes);
        }

        int length = (int)BitOperations.RoundUpToPowerOf2((uint)bytes);
        while (Spare[int.Log2(length)].TryPop(out WeakReference<byte[]>? spare))
        {
            if (spare.TryGetTarget(out byte[]? buffer))
            {
                return buffer;
            }
        }

        return GC.AllocateUninitializedArray<byte>(length);
    }

    public static void Return(byte[] buffer)
    {
        if (buffer.Length <= SharedBytesMax)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        else
        {
            Spare[int.Log2(buffer.Length)].Push(new WeakReference<byte[]>(buffer));
        }
    }
}
