using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Probabilistic.TopK;

/// <summary>One of a sketch's heaviest items, without its bytes: together those may exceed memory.</summary>
internal sealed record ListedItem(TopKHeap Heap, TopKHeap.Entry Entry, Guid Hash, int Length)
{
    /// <summary>The sum over all parts.</summary>
    public long Count { get; set; }

    public byte[] Read(Key key) => Heap.ItemOf(key, Entry) ?? [];
}
