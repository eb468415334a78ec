using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>What a fence is around, and its place among all others.
/// <c>kind u8 | number i64 | is exclusive u8 | n u16 x partition u16</c></summary>
/// <param name="Node">Who raises it.</param>
/// <param name="Number">Larger than that of any fence which that node had heard of.</param>
/// <param name="IsExclusive">Whether its call may write.</param>
/// <param name="Partitions">In rising order.</param>
internal sealed record FenceClaim(ushort Node, long Number, bool IsExclusive, ushort[] Partitions)
{
    private const long NumberMax = long.MaxValue / 2;

    public bool IsBefore(FenceClaim other) => (Number, Node).CompareTo((other.Number, other.Node)) < 0;

    /// <summary>Whether the two must not stand at one time.</summary>
    public bool Excludes(FenceClaim other)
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
        var writer = new RecordWriter(32);
        writer.WriteByte((byte)MessageKind.Fence);
        writer.WriteInt64(Number);
        writer.WriteByte(IsExclusive ? (byte)1 : (byte)0);
        PartitionCodec.WritePartitions(writer, Partitions);
        return writer.ToArray();
    }

    public static FenceClaim Read(ushort node, ref RecordReader reader)
    {
        var claim = new FenceClaim(node, reader.ReadInt64(), reader.ReadByte() != 0, PartitionCodec.Partitions(ref reader));
        bool isValid = claim.Number is > 0 and < NumberMax;
        for (int i = 1; i < claim.Partitions.Length; i++)
        {
            isValid &= claim.Partitions[i - 1] < claim.Partitions[i];
        }

        return isValid ? claim : throw new RecordFormatException("invalid distributed lock request");
    }
}

/// <summary>Fenced and Lift: <c>kind u8 | number i64 | written i64</c></summary>
/// <param name="Number">The fence.</param>
/// <param name="Written">Where the sender's last write in its partitions ends in the sender's journal.</param>
internal readonly record struct FenceSignal(long Number, long Written)
{
    public byte[] Write(MessageKind kind)
    {
        var writer = new RecordWriter(32);
        writer.WriteByte((byte)kind);
        writer.WriteInt64(Number);
        writer.WriteInt64(Written);
        return writer.ToArray();
    }

    public static FenceSignal Read(ref RecordReader reader) => new(reader.ReadInt64(), reader.ReadInt64());
}
