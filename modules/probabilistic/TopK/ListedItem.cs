using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Probabilistic.TopK;

/// <summary>One of a sketch's heaviest items, without its bytes: together those may exceed memory.</summary>
/// <param name="Hash">Identifies the item.</param>
/// <param name="Part">The index of a part that lists it, among the used ones.</param>
/// <param name="Index">Its position in the heap of that part.</param>
/// <param name="Length">The number of its bytes.</param>
/// <param name="Count">Its count in that part, or the sum over all.</param>
internal readonly record struct ListedItem(Guid Hash, int Part, int Index, int Length, long Count) : ISortItem<ListedItem>
{
    private const int HashBytes = 16;

    /// <summary>With the slack of a list that grows.</summary>
    public long Bytes => 80;

    public static int ByHash(ListedItem left, ListedItem right) => (left.Hash, left.Part, left.Index).CompareTo((right.Hash, right.Part, right.Index));

    public static int HeaviestFirst(ListedItem left, ListedItem right) => (right.Count, left.Part, left.Index).CompareTo((left.Count, right.Part, right.Index));

    public static int LightestFirst(ListedItem left, ListedItem right) => (left.Count, left.Part, left.Index).CompareTo((right.Count, right.Part, right.Index));

    public static ExternalSort<ListedItem> CreateSort(Key key, Comparison<ListedItem> order, long wanted = long.MaxValue) =>
        new(order, wanted, key.Call.WorkingBytes / 2, key.Call.CreateScratchFile);

    public static ListedItem Read(ref RecordReader reader) =>
        new(new Guid(reader.ReadBytes(HashBytes)), (int)reader.ReadUInt32(), (int)reader.ReadUInt32(), (int)reader.ReadUInt32(), reader.ReadInt64());

    public void Write(RecordWriter writer)
    {
        Hash.TryWriteBytes(writer.Reserve(HashBytes));
        writer.WriteUInt32((uint)Part);
        writer.WriteUInt32((uint)Index);
        writer.WriteUInt32((uint)Length);
        writer.WriteInt64(Count);
    }
}
