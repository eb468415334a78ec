namespace Marekvs.Storage.Engine;

/// <summary>Where a key is in the index; the default value means nowhere. Valid until a key is added to its page or removed.</summary>
internal readonly struct KeySlot(SliceIndex index, IndexPage page, int at)
{
    public SliceIndex Index => index;

    public IndexPage Page => page;

    public int At => at;

    public bool Exists => index is not null;

    public ref SlotMarks Marks => ref page.MarksAt(at);

    public ref uint Place => ref page.PlaceAt(at);

    /// <summary>The key's block; 0 unless it is packed.</summary>
    public uint Block => Exists && !page.Has(at, SlotMarks.Entry) ? Place : 0;

    public bool Has(SlotMarks any) => Exists && page.Has(at, any);

    /// <summary>The slots of some pages that have any of the marks.</summary>
    public static IEnumerable<KeySlot> In(SliceIndex index, IEnumerable<IndexPage> pages, SlotMarks any)
    {
        foreach (IndexPage page in pages)
        {
            for (int at = 0; at < page.Count; at++)
            {
                if (page.Has(at, any))
                {
                    yield return new KeySlot(index, page, at);
                }
            }
        }
    }

    public static IEnumerable<KeySlot> UnsavedIn(SliceIndex index) =>
        In(index, index.UnsavedPages.Select(start => index.PageOf(start)), SlotMarks.Unsaved);
}
