using System.Buffers.Binary;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>
/// A node of a <see cref="ScratchTree"/>: entries in the order of their keys.
/// <code>
/// node   1 for a leaf, else 0 | count i32 | count x (end of key i32 | end of value i32) | count x (key | value)
/// </code>
/// The ends count from the first key.
/// </summary>
internal readonly struct ScratchNode(byte[] bytes)
{
    private const int HeaderBytes = 1 + sizeof(int);
    private const int SlotBytes = 2 * sizeof(int);

    public byte[] Bytes => bytes;

    public bool IsLeaf => bytes[0] != 0;

    public int Count => BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(1));

    private int FirstKey => HeaderBytes + (Count * SlotBytes);

    public static ScratchNode Empty(bool isLeaf) => Allocate(isLeaf, count: 0, dataBytes: 0);

    public ReadOnlyMemory<byte> KeyAt(int index) => Field(2 * index);

    public Memory<byte> ValueAt(int index) => Field((2 * index) + 1);

    /// <summary>The number of entries whose key is less than the given one, or also equal to it.</summary>
    public int CountBefore(ReadOnlySpan<byte> key, bool orEqual)
    {
        ReadOnlySpan<byte> data = bytes.AsSpan(FirstKey);
        (int low, int high) = (0, Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = data[StartOf(2 * middle)..StartOf((2 * middle) + 1)].SequenceCompareTo(key) < (orEqual ? 1 : 0) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>A copy in which one entry replaces a range of entries. The range may be empty.</summary>
    public ScratchNode With(int from, int to, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        int start = StartOf(2 * from);
        ScratchNode copy = Allocate(IsLeaf, Count + 1 - (to - from), start + key.Length + value.Length + (StartOf(2 * Count) - StartOf(2 * to)));
        CopyTo(copy, at: 0, from: 0, to: from);
        key.CopyTo(copy.Bytes.AsSpan(copy.FirstKey + start));
        value.CopyTo(copy.Bytes.AsSpan(copy.FirstKey + start + key.Length));
        copy.SetEnd(2 * from, start + key.Length);
        copy.SetEnd((2 * from) + 1, start + key.Length + value.Length);
        CopyTo(copy, at: from + 1, from: to, to: Count);
        return copy;
    }

    /// <summary>A copy of a range of entries.</summary>
    public ScratchNode Part(int from, int to)
    {
        ScratchNode part = Allocate(IsLeaf, to - from, StartOf(2 * to) - StartOf(2 * from));
        CopyTo(part, at: 0, from, to);
        return part;
    }

    private static ScratchNode Allocate(bool isLeaf, int count, int dataBytes)
    {
        byte[] node = new byte[HeaderBytes + (count * SlotBytes) + dataBytes];
        node[0] = isLeaf ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt32LittleEndian(node.AsSpan(1), count);
        return new ScratchNode(node);
    }

    /// <summary>Keys and values alternate, and count as fields.</summary>
    private int StartOf(int field) => field == 0 ? 0 : BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(HeaderBytes + ((field - 1) * sizeof(int))));

    private void SetEnd(int field, int end) => BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(HeaderBytes + (field * sizeof(int))), end);

    private Memory<byte> Field(int field) => bytes.AsMemory(FirstKey)[StartOf(field)..StartOf(field + 1)];

    private void CopyTo(ScratchNode target, int at, int from, int to)
    {
        (int source, int start) = (StartOf(2 * from), target.StartOf(2 * at));
        bytes.AsSpan(FirstKey)[source..StartOf(2 * to)].CopyTo(target.Bytes.AsSpan(target.FirstKey + start));
        for (int field = 2 * from; field < 2 * to; field++)
        {
            target.SetEnd(field + (2 * (at - from)), StartOf(field + 1) + start - source);
        }
    }
}
