using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>Sorts small items by partition in memory.
/// <code>item = header u32 | content        header = length of the content, 25 bits | flag | partition within its group, 6 bits</code></summary>
/// <remarks>Items go to a group of partitions first, which is divided when it is read. Appending to all partitions at once would miss
/// the processor's cache for each item.</remarks>
internal sealed class PartitionBuffers
{
    private const int GroupSize = 64;
    private const int Flag = GroupSize;
    private const int LengthUnit = 2 * Flag;

    private readonly RecordWriter[] _groups = NewBuffers(Limits.Partitions / GroupSize, Limits.ScratchBytesKept);
    private readonly RecordWriter[] _divided = NewBuffers(GroupSize, Limits.ScratchBytesKept / 16);
    private int? _dividedGroup;

    public int Bytes { get; private set; }

    /// <summary>Reads the next item of a section.</summary>
    public static ReadOnlySpan<byte> ReadItem(scoped ref RecordReader section, out bool flag)
    {
        uint header = section.ReadUInt32();
        flag = (header & Flag) != 0;
        return section.ReadBytes((int)(header / LengthUnit));
    }

    /// <returns>The size of the item.</returns>
    public int Add(ushort partition, bool flag, ReadOnlySpan<byte> content)
    {
        Span<byte> item = _groups[partition / GroupSize].Reserve(sizeof(int) + content.Length);
        BinaryPrimitives.WriteInt32LittleEndian(item, (content.Length * LengthUnit) | (flag ? Flag : 0) | (partition % GroupSize));
        content.CopyTo(item[sizeof(int)..]);
        (Bytes, _dividedGroup) = (Bytes + item.Length, null);
        return item.Length;
    }

    /// <summary>The items of a partition, valid until the next call. Ask in the order of the partitions.</summary>
    public ReadOnlySpan<byte> SectionOf(int partition)
    {
        if (_dividedGroup != partition / GroupSize)
        {
            Divide(_groups[partition / GroupSize].Written);
            _dividedGroup = partition / GroupSize;
        }

        return _divided[partition % GroupSize].Written;
    }

    public void Clear()
    {
        Array.ForEach(_groups, static group => group.Clear());
        (Bytes, _dividedGroup) = (0, null);
    }

    private static RecordWriter[] NewBuffers(int count, int kept) =>
        [.. Enumerable.Range(0, count).Select(_ => new RecordWriter(kept: kept) { Room = HeapRoom.OfProcess })];

    private void Divide(ReadOnlySpan<byte> items)
    {
        Array.ForEach(_divided, static section => section.Clear());
        while (!items.IsEmpty)
        {
            uint header = BinaryPrimitives.ReadUInt32LittleEndian(items);
            int length = sizeof(int) + (int)(header / LengthUnit);
            _divided[header % GroupSize].WriteBytes(items[..length]);
            items = items[length..];
        }
    }
}
