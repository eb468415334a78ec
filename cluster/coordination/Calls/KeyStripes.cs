using System.Buffers.Binary;
using System.Numerics;

namespace Marekvs.Cluster.Coordination;

/// <summary>Counts the running calls and the shared locks of each stripe, which is a hash class of key names. Both
/// counts share a word, so of a call and a lock that arrive together one sees the other. Thread-safe.</summary>
/// <param name="drained">Called when the last call has left a locked stripe.</param>
internal sealed class KeyStripes(Action drained)
{
    private const long OneLock = 1L << 32;

    private readonly long[] _counts = new long[ushort.MaxValue + 1];

    /// <summary>The stripe of a key: the same on all nodes, and in all databases.</summary>
    public static ushort Of(ReadOnlySpan<byte> key)
    {
        uint hash = uint.MaxValue;
        for (; key.Length >= sizeof(ulong); key = key[sizeof(ulong)..])
        {
            hash = BitOperations.Crc32C(hash, BinaryPrimitives.ReadUInt64LittleEndian(key));
        }

        foreach (byte rest in key)
        {
            hash = BitOperations.Crc32C(hash, rest);
        }

        return (ushort)(hash ^ (hash >> 16));
    }

    /// <summary>Counts a call in all its stripes, or in none if one is locked.</summary>
    public bool TryEnter(List<ushort> stripes)
    {
        bool isFree = true;
        foreach (ushort stripe in stripes)
        {
            isFree &= Interlocked.Increment(ref _counts[stripe]) < OneLock;
        }

        if (!isFree)
        {
            Leave(stripes);
        }

        return isFree;
    }

    public void Leave(List<ushort> stripes)
    {
        bool hasDrained = false;
        foreach (ushort stripe in stripes)
        {
            long left = Interlocked.Decrement(ref _counts[stripe]);
            hasDrained |= left >= OneLock && left % OneLock == 0;
        }

        if (hasDrained)
        {
            drained();
        }
    }

    public void Lock(ushort stripe) => Interlocked.Add(ref _counts[stripe], OneLock);

    public void Unlock(ushort stripe) => Interlocked.Add(ref _counts[stripe], -OneLock);

    public bool IsLocked(ushort stripe) => Volatile.Read(ref _counts[stripe]) >= OneLock;

    public bool HasCalls(ushort stripe) => Volatile.Read(ref _counts[stripe]) % OneLock != 0;
}
