using System.Buffers.Binary;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;

namespace Marekvs.Modules.Probabilistic.TopK;

/// <summary>The min-heap of a part's k heaviest items. Ties fall as in Redis, so that the same item is expelled.</summary>
internal readonly struct TopKHeap(PageBuffer pages, TopKPart part)
{
    public const int EntriesPerPage = TopKSketch.PageBytes / EntryBytes;

    private const int EntryBytes = 12;

    /// <returns>Null if there is none, as after a concurrent delete of the key.</returns>
    public byte[]? ItemOf(Key key, Entry entry) => entry.Item != 0 && pages.Read(key, part.Items, entry.Item) is [.. var item, _] ? item.ToArray() : null;

    public Entry Get(Key key, int index) => Entry.In(pages.Read(key, part.Heap, index / EntriesPerPage), index);

    /// <returns>The position of an item, or -1.</returns>
    public int IndexOf(Key key, ReadOnlySpan<byte> item, uint fingerprint)
    {
        ReadOnlySpan<byte> page = default;
        for (int i = 0; i < part.Settings.K; i++)
        {
            page = i % EntriesPerPage == 0 ? pages.Read(key, part.Heap, i / EntriesPerPage) : page;
            var entry = Entry.In(page, i);
            if (entry.Fingerprint == fingerprint && ItemOf(key, entry) is { } found && item.SequenceEqual(found))
            {
                return i;
            }
        }

        return -1;
    }

    /// <summary>Sets an item's count. A new item replaces the lightest.</summary>
    /// <returns>The item that was expelled.</returns>
    public byte[]? Update(Key key, ReadOnlySpan<byte> item, uint fingerprint, uint count)
    {
        int index = IndexOf(key, item, fingerprint);
        Entry old = Get(key, Math.Max(0, index));
        byte[]? expelled = index < 0 ? ItemOf(key, old) : null;
        var entry = new Entry(count, fingerprint, old.Item == 0 ? ++part.LastItem : old.Item);
        if (index < 0 || !key.Call.IsAlone)
        {
            SetItem(entry, item);
        }

        // The entry passes an equal child only in the first step.
        index = Math.Max(0, index);
        for (bool isFirst = true; (2 * index) + 1 < part.Settings.K; isFirst = false)
        {
            int child = (2 * index) + 1;
            child += child + 1 < part.Settings.K && Get(key, child + 1).Count < Get(key, child).Count ? 1 : 0;
            Entry lighter = Get(key, child);
            if (lighter.Count > count || (lighter.Count == count && !isFirst))
            {
                break;
            }

            Set(key, index, lighter);
            index = child;
        }

        Set(key, index, entry);
        return expelled;
    }

    public void SetItem(Entry entry, ReadOnlySpan<byte> item) => pages.Replace(part.Items, entry.Item, [.. item, 1]);

    public void Set(Key key, int index, Entry entry)
    {
        Span<byte> bytes = pages.Edit(key, part.Heap, index / EntriesPerPage, TopKSketch.PageBytes)[(index % EntriesPerPage * EntryBytes)..];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, entry.Count);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[4..], entry.Fingerprint);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[8..], entry.Item);
    }

    public readonly record struct Entry(uint Count, uint Fingerprint, uint Item)
    {
        public static Entry In(ReadOnlySpan<byte> page, int index)
        {
            int at = index % EntriesPerPage * EntryBytes;
            return new Entry(PageBuffer.UInt32In(page, at), PageBuffer.UInt32In(page, at + 4), PageBuffer.UInt32In(page, at + 8));
        }
    }
}
