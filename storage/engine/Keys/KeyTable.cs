using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The index of a shard's resident keys. Each key has one slot, which refers either to a packed block or to a <see cref="KeyEntry"/>,
/// and says whether the key is dirty. Packing and unpacking only change that reference.
/// </summary>
internal sealed class KeyTable(SliceIndexes slices, KeyBlocks blocks)
{
    private const int FetchedBytes = 256;
    private const int FetchedNameBytes = 40;

    private readonly EntryList _entries = new();
    private KeyCounts _counts;

    /// <summary>The sums over the slices; may be read without the lock.</summary>
    public ref readonly KeyCounts Counts => ref _counts;

    /// <summary>The number of entries.</summary>
    public int Count => _counts.Entries;

    /// <summary>All entries, unordered. Those of detached slices are included until they are freed.</summary>
    public ReadOnlySpan<KeyEntry> Entries => _entries.All;

    /// <summary>The shard's slices, unordered. Detached ones are included until they are freed.</summary>
    public List<SliceIndex> Slices { get; } = [];

    [MethodImpl(MethodImplOptions.NoInlining)]
    public KeySlot Locate(ulong hash, ReadOnlySpan<byte> name)
    {
        if (slices.Find(StoredName.SpaceOf(name), KeyHash.PartitionOf(hash)) is not { } index)
        {
            return default;
        }

        IndexPage page = index.PageOf(hash);
        ReadOnlySpan<byte> tags = page.Tags;
        for (int at = 0; tags[at..].IndexOf((byte)hash) is >= 0 and int distance; at++)
        {
            var slot = new KeySlot(index, page, at += distance);
            if (name.SequenceEqual(NameAt(slot)))
            {
                return slot;
            }
        }

        return default;
    }

    /// <summary>The entry of a key; null if it is packed or not resident.</summary>
    public KeyEntry? Find(ulong hash, ReadOnlySpan<byte> name) => EntryAt(Locate(hash, name));

    /// <summary>The block of a key; 0 unless it is packed.</summary>
    public uint FindBlock(ulong hash, ReadOnlySpan<byte> name) => Locate(hash, name).Block;

    public KeyEntry? EntryAt(in KeySlot slot) => slot.Has(SlotMarks.Entry) ? _entries.Peek(slot.Place) : null;

    public ReadOnlySpan<byte> NameAt(in KeySlot slot) => EntryAt(slot) is { } entry ? entry.NameSpan : KeyBlock.NameIn(blocks.At(slot.Place));

    public ulong HashAt(in KeySlot slot) => EntryAt(slot)?.Hash ?? blocks.HashOf(slot.Place);

    public static KeySlot SlotOf(KeyEntry entry)
    {
        IndexPage page = entry.Index!.PageOf(entry.Hash);
        return new KeySlot(entry.Index, page, page.SlotOfEntry((uint)entry.Position, entry.SlotHint));
    }

    /// <summary>A key with this hash in any space, for callers that keep no names.</summary>
    public KeySlot Locate(ulong hash)
    {
        foreach (int space in slices.Spaces)
        {
            if (slices.Find(space, KeyHash.PartitionOf(hash)) is not { } index)
            {
                continue;
            }

            IndexPage page = index.PageOf(hash);
            ReadOnlySpan<byte> tags = page.Tags;
            for (int at = 0; at < tags.Length; at++)
            {
                if (tags[at] == (byte)hash && new KeySlot(index, page, at) is var slot && HashAt(slot) == hash)
                {
                    return slot;
                }
            }
        }

        return default;
    }

    public byte[]? NameOf(ulong hash) => Locate(hash) is { Exists: true } slot ? NameAt(slot).ToArray() : null;

    /// <summary>The entries of a partition.</summary>
    public IEnumerable<KeyEntry> OfPartition(ushort partition) => slices.Of(partition).Where(static index => index.Counts.Entries > 0)
        .SelectMany(static index => KeySlot.In(index, index.Pages, SlotMarks.Entry)).Select(slot => EntryAt(slot)!);

    /// <summary>The packed keys of a partition that the store may not have as they are.</summary>
    public IEnumerable<KeySlot> UnsavedBlockSlotsOf(ushort partition) =>
        slices.Of(partition).SelectMany(KeySlot.UnsavedIn).Where(static slot => slot.Block != 0);

    /// <summary>The names of those keys.</summary>
    public IEnumerable<byte[]> UnsavedBlocksOf(ushort partition) => UnsavedBlockSlotsOf(partition).Select(slot => NameAt(slot).ToArray());

    /// <summary>Collects the keys of a space from a hash to the end of its page, unordered.</summary>
    /// <returns>The first hash that was not looked at; at most the start of the next partition.</returns>
    public ulong Collect(int space, ulong from, List<KeyEntry> entries, List<(ulong Hash, uint Block)>? packed)
    {
        ushort partition = KeyHash.PartitionOf(from);
        if (slices.Find(space, partition) is not { } index)
        {
            return KeyHash.FirstOf(partition + 1);
        }

        IndexPage page = index.PageOf(from);
        FetchBlocks(page);
        for (int at = 0; at < page.Count; at++)
        {
            var slot = new KeySlot(index, page, at);
            ulong hash = HashAt(slot);
            if (hash >= from && EntryAt(slot) is { } entry)
            {
                entries.Add(entry);
            }
            else if (hash >= from)
            {
                packed?.Add((hash, slot.Place));
            }
        }

        return page.End;
    }

    /// <summary>Prefetches the headers and names of a page's blocks, or the whole of the dirty ones.</summary>
    [SkipLocalsInit]
    public void FetchBlocks(IndexPage page, bool dirtyOnly = false)
    {
        var lines = new Prefetches(stackalloc nint[Prefetches.LinesMax]);
        Span<SlotMarks> marks = page.Marks[..page.Count];
        Span<uint> places = page.Places;
        SlotMarks wanted = dirtyOnly ? SlotMarks.Dirty : SlotMarks.None;
        for (int at = 0; at < marks.Length; at++)
        {
            if ((marks[at] & (SlotMarks.Entry | wanted)) == wanted)
            {
                blocks.Fetch(places[at], dirtyOnly ? FetchedBytes : FetchedNameBytes, ref lines);
            }
        }

        lines.Issue();
    }

    /// <summary>Prefetches a key. Safe without the lock, where it may fetch the wrong one.</summary>
    /// <returns>Its entry, if it seems to have one.</returns>
    public KeyEntry? Fetch(IndexPage page, ulong hash, ref Prefetches lines)
    {
        int at = page.Tags.IndexOf((byte)hash);
        if (at < 0)
        {
            return null;
        }

        uint place = page.PlaceAt(at);
        if (!page.Has(at, SlotMarks.Entry))
        {
            blocks.Fetch(place, FetchedBytes, ref lines);
            return null;
        }

        KeyEntry? entry = _entries.Peek(place);
        lines.Add(entry, lines: 4);
        return entry;
    }

    public SliceIndex SliceOf(int space, ushort partition)
    {
        if (slices.Find(space, partition) is not { } index)
        {
            Slices.Add(index = new SliceIndex(space, partition));
            slices.Set(space, partition, index);
        }

        return index;
    }

    public void Add(KeyEntry entry)
    {
        SliceIndex index = SliceOf(entry.Space, entry.Partition);
        IndexPage page = index.PageOf(entry.Hash);
        for (; page.Count == page.Capacity; page = index.PageOf(entry.Hash))
        {
            MakeRoom(index, page);
        }

        entry.SlotHint = (byte)page.Count;
        page.Add((byte)entry.Hash, SlotMarks.Entry, Enlist(index, entry));
        index.Counts.Resident++;
        _counts.Resident++;
    }

    /// <summary>Points the slot of a block to an entry.</summary>
    public void Replace(in KeySlot slot, KeyEntry entry)
    {
        (slot.Place, entry.SlotHint) = (Enlist(slot.Index, entry), (byte)slot.At);
        ref SlotMarks marks = ref slot.Marks;
        marks = (marks & SlotMarks.Unsaved) | SlotMarks.Entry;
    }

    /// <summary>Points the slot of an entry to a block.</summary>
    public void Replace(KeyEntry entry, uint block)
    {
        KeySlot slot = SlotOf(entry);
        slot.Place = block;
        ref SlotMarks marks = ref slot.Marks;
        marks = (marks & SlotMarks.Unsaved) | (entry.IsUnwritten ? SlotMarks.Unwritten : SlotMarks.None);
        Delist(entry);
    }

    /// <summary>Follows a block that was moved. No slice may be waiting to be freed.</summary>
    public void Move(uint from, uint to) => Locate(blocks.HashOf(from), KeyBlock.NameIn(blocks.At(from))).Place = to;

    /// <summary>Removes a key. The last slot of its page moves into its place.</summary>
    public void Remove(in KeySlot slot)
    {
        KeyEntry? entry = EntryAt(slot);
        SetDirty(slot, isDirty: false);
        slot.Page.RemoveAt(slot.At);
        slot.Index.Counts.Resident--;
        _counts.Resident -= ShareOf(slot.Index);
        if (entry is not null)
        {
            Delist(entry);
        }

        slot.Index.ShrinkIfEmpty();
    }

    public void SetDirty(in KeySlot slot, bool isDirty)
    {
        if (slot.Has(SlotMarks.Dirty) == isDirty)
        {
            return;
        }

        slot.Index.List(slot.Page);
        slot.Marks ^= SlotMarks.Dirty;
        int change = isDirty ? 1 : -1;
        slot.Index.Counts.Dirty += change;
        _counts.Dirty += change * ShareOf(slot.Index);
    }

    public void CountBytes(SliceIndex index, long change)
    {
        index.Counts.Bytes += change;
        _counts.Bytes += change * ShareOf(index);
    }

    public void CountCold(SliceIndex index, long change)
    {
        index.Counts.Cold += change;
        _counts.Cold += change * ShareOf(index);
    }

    /// <summary>Makes a slice unreachable and uncounts it, in constant time.</summary>
    /// <returns>The slice, whose keys still have to be removed; null if there was none.</returns>
    public SliceIndex? Detach(int space, ushort partition)
    {
        if (slices.Find(space, partition) is not { } index)
        {
            return null;
        }

        slices.Set(space, partition, index: null);
        index.IsDetached = true;
        _counts.Subtract(index.Counts);
        return index;
    }

    /// <summary>The same for all slices, which the caller removes from the <see cref="SliceIndexes"/>.</summary>
    public void DetachAll()
    {
        foreach (SliceIndex index in Slices)
        {
            index.IsDetached = true;
        }

        _counts = default;
    }

    private static int ShareOf(SliceIndex index) => index.IsDetached ? 0 : 1;

    private uint Enlist(SliceIndex index, KeyEntry entry)
    {
        _entries.Add(entry);
        entry.Index = index;
        index.Counts.Entries++;
        _counts.Entries++;
        return (uint)entry.Position;
    }

    /// <summary>Forgets an entry that no slot refers to any more.</summary>
    private void Delist(KeyEntry entry)
    {
        KeyEntry last = Entries[^1];
        if (last != entry)
        {
            SlotOf(last).Place = (uint)entry.Position;
        }

        _entries.Remove(entry);
        entry.Index!.Counts.Entries--;
        _counts.Entries -= ShareOf(entry.Index);
        (entry.Index, entry.IsDropped) = (null, true);
    }

    private void MakeRoom(SliceIndex index, IndexPage page)
    {
        if (!SliceIndex.CanSplit(page))
        {
            index.Grow(page);
            return;
        }

        FetchBlocks(page);
        Span<ulong> hashes = stackalloc ulong[SliceIndex.PageKeys];
        for (int at = 0; at < hashes.Length; at++)
        {
            hashes[at] = HashAt(new KeySlot(index, page, at));
        }

        index.Split(page, hashes);
    }
}
