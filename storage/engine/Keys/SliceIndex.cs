using System.Numerics;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The index of the resident keys of one space in one partition: an extendible hash table (Fagin et al., 1979). Pages split one at a
/// time, so growth causes no pause, and they are in hash order, so a SCAN cursor stays valid. The shard's lock guards it.
/// </summary>
internal sealed class SliceIndex(int space, ushort partition)
{
    public const int PageKeys = 32;

    private const int FirstPageKeys = 4;
    private const int DepthMax = 28;

    private IndexPage[] _directory = [FirstPage(partition)];
    private int _depth;

    /// <summary>The slice's share of its shard's counts.</summary>
    public KeyCounts Counts;

    /// <summary>Whether a flush has removed the slice. Its entries count as dropped, and its memory is freed later.</summary>
    public bool IsDetached { get; set; }

    /// <summary>The first hash of each page that may have <see cref="SlotMarks.Unsaved"/> keys.</summary>
    public List<ulong> UnsavedPages => field ??= [];

    public int Space => space;

    public ushort Partition => partition;

    public ulong Start => KeyHash.FirstOf(partition);

    public ulong End => KeyHash.FirstOf(partition + 1);

    /// <summary>The pages in hash order.</summary>
    public IEnumerable<IndexPage> Pages
    {
        get
        {
            for (ulong at = Start; at < End; at = PageOf(at).End)
            {
                yield return PageOf(at);
            }
        }
    }

    /// <summary>Safe without the lock, for prefetching.</summary>
    public ref IndexPage PageOf(ulong hash)
    {
        IndexPage[] directory = Volatile.Read(ref _directory);
        return ref directory[PositionOf(hash, directory)];
    }

    /// <summary>Prefetches the length of the directory and the place of a hash in it, without reading the array.</summary>
    public void FetchDirectory(ulong hash, ref Prefetches lines)
    {
        lines.Add(_directory, lines: 1);
        lines.AddElement(_directory, (int)(hash >> (KeyHash.SeededBits - _depth)) & ((1 << _depth) - 1));
    }

    public static bool CanSplit(IndexPage page) => page is { Capacity: PageKeys, Depth: < DepthMax };

    public void List(IndexPage page)
    {
        if (!page.IsListed)
        {
            UnsavedPages.Add(page.Start);
            page.IsListed = true;
        }
    }

    /// <summary>Replaces a page with one of twice the capacity.</summary>
    public void Grow(IndexPage page)
    {
        var grown = new IndexPage(page.Start, page.Depth, 2 * page.Capacity) { IsListed = page.IsListed };
        for (int slot = 0; slot < page.Count; slot++)
        {
            page.CopySlot(slot, grown);
        }

        Put(grown);
    }

    /// <summary>Moves the upper half of a page's range to a new page.</summary>
    /// <param name="page">The page.</param>
    /// <param name="hashes">The hash of each of its slots.</param>
    public void Split(IndexPage page, ReadOnlySpan<ulong> hashes)
    {
        if (1 << page.Depth == _directory.Length)
        {
            var doubled = new IndexPage[2 * _directory.Length];
            for (int i = 0; i < doubled.Length; i++)
            {
                doubled[i] = _directory[i / 2];
            }

            Volatile.Write(ref _directory, doubled);
            _depth++;
        }

        var upper = new IndexPage(page.Start + ((page.End - page.Start) / 2), page.Depth + 1, PageKeys);
        if (page.IsListed)
        {
            List(upper);
        }

        page.Depth++;
        for (int slot = page.Count - 1; slot >= 0; slot--)
        {
            if (hashes[slot] >= upper.Start)
            {
                page.CopySlot(slot, upper);
                page.RemoveAt(slot);
            }
        }

        Put(upper);
    }

    /// <summary>Releases the pages once the last key has gone.</summary>
    public void ShrinkIfEmpty()
    {
        if (Counts.Resident == 0 && _directory[0].Capacity > FirstPageKeys)
        {
            Volatile.Write(ref _directory, [FirstPage(partition)]);
            _depth = 0;
            UnsavedPages.Clear();
            UnsavedPages.TrimExcess();
        }
    }

    private static IndexPage FirstPage(ushort partition) => new(KeyHash.FirstOf(partition), depth: 0, FirstPageKeys);

    private static int PositionOf(ulong hash, IndexPage[] directory) =>
        (int)(hash >> (KeyHash.SeededBits - BitOperations.Log2((uint)directory.Length))) & (directory.Length - 1);

    private void Put(IndexPage page) => Array.Fill(_directory, page, PositionOf(page.Start, _directory), _directory.Length >> page.Depth);
}
