using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// A request for a lock or a barrier.
/// <code>
/// kind u8 | number i64 | is exclusive u8 | n u16 x partition u16 |
/// barrier u64 | polls regions u8 | m u16 x key u64        m = 0: all keys of the partitions
/// </code>
/// </summary>
/// <param name="Node">The requester.</param>
/// <param name="Number">Larger than that of any request which that node had received.</param>
/// <param name="IsExclusive">Whether its call may write.</param>
/// <param name="Partitions">In ascending order. Writes are blocked by partition.</param>
internal sealed record LockRequest(ushort Node, long Number, bool IsExclusive, ushort[] Partitions)
{
    private const long NumberMax = long.MaxValue / 2;

    /// <summary>They decide who takes part; see <see cref="WritePermits.IdOf"/>. Null for all keys of the partitions.</summary>
    public ulong[]? Keys { get; init; }

    /// <summary>For a barrier, the timestamp that participants close; zero for a lock.</summary>
    public Stamp Barrier { get; init; }

    /// <summary>Whether the requester holds stream entries back, so that the participants should poll the other regions too.</summary>
    public bool PollsRegions { get; init; }

    public bool IsBarrier => Barrier > Stamp.Zero;

    public bool IsBefore(LockRequest other) => (Number, Node).CompareTo((other.Number, other.Node)) < 0;

    public bool Covers(ulong key) => Keys?.AsSpan().Contains(key) ?? Partitions.AsSpan().BinarySearch(WritePermits.PartitionOf(key)) >= 0;

    /// <summary>Whether they share a partition, and one of them may write.</summary>
    public bool ConflictsWith(LockRequest other)
    {
        if (!IsExclusive && !other.IsExclusive)
        {
            return false;
        }

        foreach (ushort partition in Partitions)
        {
            if (other.Partitions.AsSpan().BinarySearch(partition) >= 0)
            {
                return true;
            }
        }

        return false;
    }

    public byte[] Write()
    {
        var writer = new RecordWriter(64);
        writer.WriteByte((byte)MessageKind.Fence);
        writer.WriteInt64(Number);
        writer.WriteByte(IsExclusive ? (byte)1 : (byte)0);
        PartitionCodec.WritePartitions(writer, Partitions);
        writer.WriteUInt64(Barrier.Value);
        writer.WriteByte(PollsRegions ? (byte)1 : (byte)0);
        writer.WriteUInt16((ushort)(Keys?.Length ?? 0));
        Array.ForEach(Keys ?? [], writer.WriteUInt64);
        return writer.ToArray();
    }

    public static LockRequest Read(ushort node, ref RecordReader reader)
    {
        var request = new LockRequest(node, reader.ReadInt64(), reader.ReadByte() != 0, PartitionCodec.Partitions(ref reader))
        {
            Barrier = new Stamp(reader.ReadUInt64()),
            PollsRegions = reader.ReadByte() != 0,
            Keys = ReadKeys(ref reader),
        };
        bool isValid = request is { Number: > 0 and < NumberMax, Keys: not { Length: > Limits.LockedKeysMax } };
        for (int i = 1; i < request.Partitions.Length; i++)
        {
            isValid &= request.Partitions[i - 1] < request.Partitions[i];
        }

        return isValid ? request : throw new RecordFormatException("invalid distributed lock request");
    }

    private static ulong[]? ReadKeys(ref RecordReader reader)
    {
        ulong[] keys = new ulong[reader.ReadUInt16()];
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i] = reader.ReadUInt64();
        }

        return keys.Length == 0 ? null : keys;
    }
}

/// <summary>A grant or a release: <c>kind u8 | number i64 | written i64 | clock u64 | n u16 x (stamp u64, origin u32) | { node u16 }</c>.</summary>
/// <param name="Number">The request.</param>
/// <param name="Written">The end of the sender's last write to those partitions, in its journal.</param>
internal sealed record LockSignal(long Number, long Written)
{
    public Stamp Clock { get; init; }

    /// <summary>In a grant, how far the sender has the writes of other regions.</summary>
    public IReadOnlyList<Dot> RegionProgress { get; init; } = [];

    /// <summary>In a grant, other nodes that the requester has to ask.</summary>
    public IReadOnlyCollection<ushort> Referrals { get; init; } = [];

    public byte[] Write(MessageKind kind)
    {
        var writer = new RecordWriter(64);
        writer.WriteByte((byte)kind);
        writer.WriteInt64(Number);
        writer.WriteInt64(Written);
        writer.WriteUInt64(Clock.Value);
        writer.WriteUInt16((ushort)RegionProgress.Count);
        foreach (Dot progress in RegionProgress)
        {
            writer.WriteUInt64(progress.Stamp.Value);
            writer.WriteUInt32(progress.Origin.Value);
        }

        foreach (ushort node in Referrals)
        {
            writer.WriteUInt16(node);
        }

        return writer.ToArray();
    }

    public static LockSignal Read(ref RecordReader reader)
    {
        HashSet<ushort> referrals = [];
        List<Dot> progress = [];
        var signal = new LockSignal(reader.ReadInt64(), reader.ReadInt64())
        {
            Clock = new Stamp(reader.ReadUInt64()),
            RegionProgress = progress,
            Referrals = referrals,
        };
        for (int n = reader.ReadUInt16(); n > 0; n--)
        {
            progress.Add(new Dot(new Stamp(reader.ReadUInt64()), new Origin(reader.ReadUInt32())));
        }

        while (reader.Remaining > 0)
        {
            referrals.Add(reader.ReadUInt16());
        }

        return signal;
    }
}
