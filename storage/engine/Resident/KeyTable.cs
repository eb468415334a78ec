using System.Numerics;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The keys of a shard by hash: an extendible hash table. A directory over the leading hash bits points to pages that
/// split one at a time, so growth never stops the shard for long, and pages stand in the order of their hashes, which
/// makes SCAN a walk.
/// <code>
/// hash (63 bits):  [ directory index: depth bits ][ rest ][ bucket in page: 7 bits ]
/// </code>
/// </summary>
internal sealed class KeyTable
{
    private const int HashBits = 63;
    private const int BucketBits = 7;
    private const int SplitAbove = 64;
    private const int DepthMax = 30;
    private const int ShrinkFrom = 64;
    private const int LeftPerPage = 4;

    private readonly KeyEntry?[] _byPartition = new KeyEntry?[Limits.Partitions];
    private Page[] _directory = [new Page(0, 0)];
    private ulong _hand;

    public int Count { get; private set; }

    /// <summary>How many steps the eviction hand needs to come round.</summary>
    public int Pages { get; private set; } = 1;

    private int Depth => DepthOf(_directory);

    public KeyEntry? Find(ulong hash, ReadOnlySpan<byte> name)
    {
        for (KeyEntry? entry = PageOf(hash)?.BucketOf(hash); entry is not null; entry = entry.Next)
        {
            if (entry.Hash == hash && name.SequenceEqual(entry.Name))
            {
                return entry;
            }
        }

        return null;
    }

    /// <summary>Has the processor fetch what <see cref="Find"/> reads first. The lock need not be held: what is seen may be
    /// out of date, and nothing comes of it.</summary>
    public void FetchBucket(ulong hash)
    {
        // Else the page itself would be read, to see that it is there.
        if (PageOf(hash) is { } page)
        {
            CacheLines.Fetch(ref page.BucketOf(hash));
        }
    }

    /// <summary>And what it reads then.</summary>
    public void FetchEntry(ulong hash) => CacheLines.Fetch(PageOf(hash)?.BucketOf(hash), lines: 4);

    /// <summary>And what a command reads of the key.</summary>
    /// <returns>False when there is no such key.</returns>
    public bool FetchContent(ulong hash)
    {
        KeyEntry? entry = FirstWith(hash);
        CacheLines.Fetch(entry?.Name, lines: 1);
        CacheLines.Fetch((object?)entry?.Value.Payload ?? entry?.Elements, lines: 3);
        return entry is not null;
    }

    public void Add(KeyEntry entry)
    {
        Page page = PageOf(entry.Hash);
        while (page.Count >= SplitAbove && page.Depth < DepthMax)
        {
            Split(page);
            page = PageOf(entry.Hash);
        }

        page.Add(entry);
        Count++;
        ref KeyEntry? first = ref _byPartition[entry.Partition];
        entry.NextInPartition = first;
        if (first is not null)
        {
            first.PreviousInPartition = entry;
        }

        first = entry;
    }

    /// <summary>The keys of a partition.</summary>
    public IEnumerable<KeyEntry> OfPartition(ushort partition)
    {
        for (KeyEntry? entry = _byPartition[partition]; entry is not null; entry = entry.NextInPartition)
        {
            yield return entry;
        }
    }

    public void Remove(KeyEntry entry)
    {
        Page page = PageOf(entry.Hash);
        ref KeyEntry? link = ref page.BucketOf(entry.Hash);
        while (!ReferenceEquals(link, entry))
        {
            link = ref link!.Next;
        }

        link = entry.Next;
        entry.Next = null;
        entry.IsDropped = true;
        page.Count--;
        Count--;
        if (entry.PreviousInPartition is { } previous)
        {
            previous.NextInPartition = entry.NextInPartition;
        }
        else
        {
            _byPartition[entry.Partition] = entry.NextInPartition;
        }

        if (entry.NextInPartition is { } next)
        {
            next.PreviousInPartition = entry.PreviousInPartition;
        }

        entry.NextInPartition = entry.PreviousInPartition = null;
    }

    /// <summary>The name of a key that has a hash, or null.</summary>
    public byte[]? NameOf(ulong hash) => FirstWith(hash)?.Name;

    /// <summary>Collects entries of whole pages, in hash order within the result, from a hash on.</summary>
    /// <returns>The first hash not looked at, or null at the end.</returns>
    public ulong? Collect(ulong from, int atLeast, List<KeyEntry> found)
    {
        int start = found.Count;
        ulong at = from;
        while (true)
        {
            Page page = PageOf(at);
            foreach (KeyEntry? head in page.Buckets)
            {
                for (KeyEntry? entry = head; entry is not null; entry = entry.Next)
                {
                    if (entry.Hash >= from)
                    {
                        found.Add(entry);
                    }
                }
            }

            if (page.End > ulong.MaxValue >> 1)
            {
                return null;
            }

            at = page.End;
            if (found.Count - start >= atLeast)
            {
                return at;
            }
        }
    }

    /// <summary>An entry chosen at random, every one with the same chance; null when the draw hits nothing.</summary>
    public KeyEntry? Draw(Random random)
    {
        // A page fills as many directory slots as its range is wide; only the first stands for it. Accepting by fill
        // then gives every entry the same chance.
        int slot = random.Next(_directory.Length);
        Page page = _directory[slot];
        if (slot != (int)(page.Prefix << (Depth - page.Depth)))
        {
            return null;
        }

        int pick = random.Next(Math.Max(SplitAbove, page.Count));
        foreach (KeyEntry? head in page.Buckets)
        {
            for (KeyEntry? entry = head; entry is not null; entry = entry.Next)
            {
                if (pick-- == 0)
                {
                    return entry;
                }
            }
        }

        return null;
    }

    /// <summary>The next page under the eviction hand.</summary>
    public void NextUnderHand(List<KeyEntry> entries)
    {
        Page page = PageOf(_hand);
        _hand = page.End > ulong.MaxValue >> 1 ? 0 : page.End;
        foreach (KeyEntry? head in page.Buckets)
        {
            for (KeyEntry? entry = head; entry is not null; entry = entry.Next)
            {
                entries.Add(entry);
            }
        }
    }

    /// <summary>Begins anew with fewer pages when nearly all keys have gone: looking for one that is not here would
    /// wait for memory for nothing.</summary>
    public void Shrink()
    {
        if (Pages < ShrinkFrom || Count > Pages * LeftPerPage)
        {
            return;
        }

        var left = new List<KeyEntry>(Count);
        Collect(0, int.MaxValue, left);
        ulong hand = _hand;
        Clear();
        _hand = hand;
        left.ForEach(Add);
    }

    public void Clear()
    {
        foreach (KeyEntry? first in _byPartition)
        {
            for (KeyEntry? entry = first; entry is not null;)
            {
                KeyEntry? next = entry.NextInPartition;
                entry.NextInPartition = entry.PreviousInPartition = null;
                entry = next;
            }
        }

        Array.Clear(_byPartition);
        _directory = [new Page(0, 0)];
        _hand = 0;
        Count = 0;
        Pages = 1;
    }

    private KeyEntry? FirstWith(ulong hash)
    {
        KeyEntry? entry = PageOf(hash)?.BucketOf(hash);
        while (entry is not null && entry.Hash != hash)
        {
            entry = entry.Next;
        }

        return entry;
    }

    /// <summary>The page of a hash, by the directory alone: <see cref="FetchBucket"/> may see it while it
    /// doubles.</summary>
    private Page PageOf(ulong hash)
    {
        Page[] directory = _directory;
        return directory[hash >> (HashBits - DepthOf(directory))];
    }

    private static int DepthOf(Page[] directory) => BitOperations.Log2((uint)directory.Length);

    private void Split(Page page)
    {
        if (page.Depth == Depth)
        {
            var doubled = new Page[_directory.Length * 2];
            for (int i = 0; i < _directory.Length; i++)
            {
                doubled[2 * i] = doubled[(2 * i) + 1] = _directory[i];
            }

            _directory = doubled;
        }

        var low = new Page(page.Prefix << 1, page.Depth + 1);
        var high = new Page((page.Prefix << 1) | 1, page.Depth + 1);
        foreach (KeyEntry? head in page.Buckets)
        {
            for (KeyEntry? entry = head; entry is not null;)
            {
                KeyEntry? next = entry.Next;
                bool upper = ((entry.Hash >> (HashBits - 1 - page.Depth)) & 1) == 1;
                (upper ? high : low).Add(entry);
                entry = next;
            }
        }

        int span = 1 << (Depth - low.Depth);
        int first = (int)(low.Prefix << (Depth - low.Depth));
        Array.Fill(_directory, low, first, span);
        Array.Fill(_directory, high, first + span, span);
        Pages++;
    }

    /// <summary>Twice as many as a page has keys at most: each step along a chain waits for memory.</summary>
    [InlineArray(1 << BucketBits)]
    private struct Chains
    {
        private KeyEntry? _first;
    }

    private sealed class Page(ulong prefix, int depth)
    {
        public Chains Buckets;

        public int Count;

        public ulong Prefix => prefix;

        public int Depth => depth;

        /// <summary>The first hash beyond the page.</summary>
        public ulong End => (prefix + 1) << (HashBits - depth);

        public ref KeyEntry? BucketOf(ulong hash) => ref Buckets[(int)hash & ((1 << BucketBits) - 1)];

        public void Add(KeyEntry entry)
        {
            ref KeyEntry? head = ref BucketOf(entry.Hash);
            entry.Next = head;
            head = entry;
            Count++;
        }
    }
}
