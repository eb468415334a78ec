using System.IO.Hashing;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// The write permits that this replica has granted: up to which timestamp a peer may write to a key that it does not store.
/// Thread-safe.
/// </summary>
/// <remarks>The table has a fixed size. A collision only involves a node in a lock without need.</remarks>
internal sealed class WritePermits(int slots)
{
    /// <summary>Ends are rounded up to about a second, to fit in 32 bits.</summary>
    private const int Shift = Stamp.LogicalBits + 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<ushort, PartitionPermits[]> _byNode = [];
    private uint[]? _byKey;

    /// <summary>Identifies a key in a lock request: its partition in the low bits, and a hash of its name.</summary>
    public static ulong IdOf(ushort partition, ReadOnlySpan<byte> name) => (XxHash3.HashToUInt64(name) * Limits.Partitions) + partition;

    public static ushort PartitionOf(ulong key) => (ushort)(key % Limits.Partitions);

    public void Grant(ushort node, ulong key, Stamp through)
    {
        lock (_lock)
        {
            Raise(ref (_byKey ??= new uint[slots])[SlotOf(node, key)], through);
            Raise(ref PartitionsOf(node)[PartitionOf(key)].AnyKey, through);
        }
    }

    /// <summary>Extends the permits for all keys of a partition.</summary>
    public void Extend(ushort node, ushort partition, Stamp through)
    {
        lock (_lock)
        {
            Raise(ref PartitionsOf(node)[partition].AllKeys, through);
        }
    }

    /// <summary>The end of a node's permit for a key, or without a key for any key of the partition; zero for none.</summary>
    public Stamp EndOf(ushort node, ushort partition, ulong? key)
    {
        lock (_lock)
        {
            PartitionPermits permits = _byNode.GetValueOrDefault(node)?[partition] ?? default;
            uint ofKey = key is null || permits.AnyKey == 0 ? permits.AnyKey : Math.Min(permits.AnyKey, _byKey![SlotOf(node, key.Value)]);
            return new Stamp((ulong)Math.Max(permits.AllKeys, ofKey) << Shift);
        }
    }

    private static void Raise(ref uint end, Stamp through) => end = Math.Max(end, uint.CreateSaturating((through.Value >> Shift) + 1));

    private int SlotOf(ushort node, ulong key) => (int)(((key / Limits.Partitions) + node) % (uint)slots);

    private PartitionPermits[] PartitionsOf(ushort node) =>
        _byNode.GetValueOrDefault(node) ?? (_byNode[node] = new PartitionPermits[Limits.Partitions]);

    private struct PartitionPermits
    {
        public uint AnyKey;
        public uint AllKeys;
    }
}
