using System.Numerics;
using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The keys of a shard that are at rest: each is one block outside the collected heap (<see cref="RestingForm"/>), and
/// the table that finds it has five bytes for it, one of them a part of the hash that answers most misses. As in
/// <see cref="KeyTable"/> pages stand in the order of their hashes and split one at a time.
/// </summary>
/// <remarks>A key that nobody holds and that the store has as it is needs no objects: they took more than its data, and
/// the collector traced, moved and aged them. A key is here or in the table of entries, never in both, so nothing has
/// to be kept in step.</remarks>
/// <param name="types">What the modules brought.</param>
/// <param name="hashSeed">What hashes of names begin with.</param>
internal sealed class RestingKeys(KeyTypeCatalog types, long hashSeed)
{
    private const int HashBits = 63;
    private const int SplitAbove = 64;
    private const int DepthMax = 30;

    /// <summary>What the table takes for a key.</summary>
    private const int PlaceCost = 8;

    private readonly BlockSlabs _blocks = new();
    private Page[] _directory = [Page.New(0, 0)];
    private ulong _hand;
    private long _bytes;
    private Action<uint, uint>? _move;

    /// <summary>Reads what the blocks hold.</summary>
    public RestingForm Form { get; } = new(types);

    public int Count { get; private set; }

    /// <summary>What all keys take; may be asked without the lock.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>How many steps the eviction hand needs to come round.</summary>
    public int Pages { get; private set; } = 1;

    private int Depth => DepthOf(_directory);

    /// <summary>The block of a key, or 0.</summary>
    public uint Find(ulong hash, ReadOnlySpan<byte> name)
    {
        Page page = PageOf(hash);
        ReadOnlySpan<byte> tags = page.Tags;
        int from = 0;
        while (tags[from..].IndexOf((byte)hash) is >= 0 and int distance)
        {
            uint block = page.Blocks[from + distance];
            if (name.SequenceEqual(RestingForm.NameIn(_blocks.At(block))))
            {
                return block;
            }

            from += distance + 1;
        }

        return 0;
    }

    /// <summary>The name of a key that has a hash, or null.</summary>
    public byte[]? NameOf(ulong hash)
    {
        Page page = PageOf(hash);
        for (int i = 0; i < page.Count; i++)
        {
            if (page.Tags[i] == (byte)hash && HashOf(page.Blocks[i]) == hash)
            {
                return RestingForm.NameIn(At(page.Blocks[i])).ToArray();
            }
        }

        return null;
    }

    /// <summary>Has the processor fetch what <see cref="Find"/> reads first. The lock need not be held.</summary>
    public void FetchPage(ulong hash) => PageOf(hash).Fetch();

    /// <summary>And what it reads then.</summary>
    public void FetchBlock(ulong hash)
    {
        Page page = PageOf(hash);
        int at = page.Tags.IndexOf((byte)hash);
        if (at >= 0)
        {
            _blocks.Fetch(page.Places[at], from: 0, lines: 3);
        }
    }

    /// <summary>The bytes of a key; see <see cref="RestingForm"/>.</summary>
    public Span<byte> At(uint block) => _blocks.At(block);

    public ulong HashOf(uint block) => KeyHash.Of(RestingForm.PartitionIn(At(block)), RestingForm.NameIn(At(block)), hashSeed);

    /// <summary>What a key takes.</summary>
    public int CostOf(uint block) => _blocks.At(block).Length + PlaceCost;

    /// <summary>Takes a key in that the store has as it is, or that is staged in a lot.</summary>
    /// <returns>What it takes, or 0 when it is too large or too rich for a block, or there is no memory.</returns>
    public int TryAdd(KeyEntry entry, byte typeOrder, int lot = 0)
    {
        int length = Form.LengthOf(entry);
        uint block = length == 0 ? 0 : _blocks.TryAllocate(length);
        if (block == 0)
        {
            return 0;
        }

        Form.Write(_blocks.At(block), entry, length, typeOrder, lot);
        return Add(entry.Hash, block);
    }

    /// <summary>Takes in nothing of a key but its name, for <see cref="StagedRemovals"/>.</summary>
    /// <returns>False when there is no memory.</returns>
    public bool TryAddName(KeyEntry entry, int lot)
    {
        int length = RestingForm.LengthOfName(entry);
        uint block = _blocks.TryAllocate(length);
        if (block != 0)
        {
            RestingForm.WriteName(_blocks.At(block), entry, length, lot);
            Add(entry.Hash, block);
        }

        return block != 0;
    }

    /// <summary>Makes an entry of a key, which then rests no longer.</summary>
    public KeyEntry Take(ulong hash, uint block)
    {
        KeyEntry entry = Copy(hash, block);
        Remove(hash, block);
        return entry;
    }

    /// <summary>An entry like a key, which rests on.</summary>
    public KeyEntry Copy(ulong hash, uint block)
    {
        ReadOnlySpan<byte> bytes = _blocks.At(block);
        var entry = new KeyEntry(RestingForm.NameIn(bytes).ToArray(), hash, RestingForm.PartitionIn(bytes));
        Form.Read(bytes, entry);
        return entry;
    }

    public void Remove(ulong hash, uint block)
    {
        Count--;
        _bytes -= CostOf(block);
        PageOf(hash).Remove(block);
        _blocks.Free(block);
    }

    /// <summary>Collects the keys of whole pages from a hash on, with their hashes.</summary>
    /// <returns>The first hash not looked at, or null at the end.</returns>
    public ulong? Collect(ulong from, int atLeast, List<(ulong Hash, uint Block)> found)
    {
        int start = found.Count;
        ulong at = from;
        while (true)
        {
            Page page = PageOf(at);
            FetchAll(page);
            foreach (uint block in page.Blocks)
            {
                if (HashOf(block) is var hash && hash >= from)
                {
                    found.Add((hash, block));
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

    /// <summary>A key chosen at random, every one with the same chance; 0 when the draw hits nothing.</summary>
    public uint Draw(Random random)
    {
        int slot = random.Next(_directory.Length);
        Page page = _directory[slot];
        int pick = random.Next(Math.Max(SplitAbove, page.Count));
        return slot == (int)(page.Prefix << (Depth - page.Depth)) && pick < page.Count ? page.Blocks[pick] : 0;
    }

    /// <summary>Some deadlines from all over the table.</summary>
    /// <param name="max">How many keys are looked at, or a few more.</param>
    /// <param name="space">The space of keys that is meant.</param>
    public IEnumerable<long> SampleDeadlines(int max, int space)
    {
        int step = Math.Max(1, _directory.Length / max);
        for (int slot = 0; slot < _directory.Length; slot += step)
        {
            if (_directory[slot].Count > 0 &&
                StoredName.SpaceOf(RestingForm.NameIn(_blocks.At(_directory[slot].Blocks[0]))) == space &&
                RestingForm.DeadlineIn(_blocks.At(_directory[slot].Blocks[0])) is not Cell.NoDeadline and long deadline)
            {
                yield return deadline;
            }
        }
    }

    /// <summary>The keys of the next page under the eviction hand that were not used since it last came by.</summary>
    public void NextUnderHand(List<(ulong Hash, uint Block)> unused)
    {
        Page page = PageOf(_hand);
        _hand = page.End > ulong.MaxValue >> 1 ? 0 : page.End;
        FetchAll(page);
        foreach (uint block in page.Blocks)
        {
            Span<byte> bytes = _blocks.At(block);
            if (RestingForm.IsUsed(bytes))
            {
                RestingForm.SetUsed(bytes, isUsed: false);
            }
            else
            {
                unused.Add((HashOf(block), block));
            }
        }
    }

    /// <summary>Gives back some memory that keys which went have left behind.</summary>
    /// <returns>Whether there was any.</returns>
    public bool TryShrink() => _blocks.TryJoin(_move ??= Move);

    /// <summary>Forgets all keys, and gives their memory back.</summary>
    public void Clear()
    {
        _blocks.Clear();
        _directory = [Page.New(0, 0)];
        _hand = 0;
        (Count, Pages, _bytes) = (0, 1, 0);
    }

    private int Add(ulong hash, uint block)
    {
        Page page = PageOf(hash);
        while (page.Count >= SplitAbove && page.Depth < DepthMax)
        {
            Split(page);
            page = PageOf(hash);
        }

        if (page.IsFull)
        {
            Page grown = page.Grow();
            Put(grown);
            page = grown;
        }

        page.Add((byte)hash, block);
        Count++;
        int cost = CostOf(block);
        _bytes += cost;
        return cost;
    }

    private void Move(uint from, uint to) => PageOf(HashOf(to)).Replace(from, to);

    private static int DepthOf(Page[] directory) => BitOperations.Log2((uint)directory.Length);

    private Page PageOf(ulong hash)
    {
        Page[] directory = _directory;
        return directory[hash >> (HashBits - DepthOf(directory))];
    }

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

        FetchAll(page);
        var low = Page.New(page.Prefix << 1, page.Depth + 1);
        var high = Page.New((page.Prefix << 1) | 1, page.Depth + 1);
        foreach (uint block in page.Blocks)
        {
            ulong hash = HashOf(block);
            ref Page half = ref ((hash >> (HashBits - 1 - page.Depth)) & 1) == 1 ? ref high : ref low;
            half = half.IsFull ? half.Grow() : half;
            half.Add((byte)hash, block);
        }

        Put(low);
        Put(high);
        Pages++;
    }

    private void FetchAll(Page page)
    {
        foreach (uint block in page.Blocks)
        {
            _blocks.Fetch(block, from: 0, lines: 2);
        }
    }

    /// <summary>Puts a page where its range is.</summary>
    private void Put(Page page) =>
        Array.Fill(_directory, page, (int)(page.Prefix << (Depth - page.Depth)), 1 << (Depth - page.Depth));

    /// <summary>
    /// The keys whose hashes begin alike, in one array, so that finding one waits for memory as seldom as can be.
    /// <code>
    /// count i32 | depth i32 | prefix u64 | a byte of each hash | the number of each block u32
    /// </code>
    /// </summary>
    private readonly struct Page(byte[] bytes)
    {
        private const int HeaderBytes = 16;
        private const int PlaceBytes = sizeof(byte) + sizeof(uint);
        private const int Growth = 16;

        public int Count => MemoryMarshal.Read<int>(bytes);

        public int Depth => MemoryMarshal.Read<int>(bytes.AsSpan(sizeof(int)));

        public ulong Prefix => MemoryMarshal.Read<ulong>(bytes.AsSpan(2 * sizeof(int)));

        /// <summary>The first hash beyond the page.</summary>
        public ulong End => (Prefix + 1) << (HashBits - Depth);

        public bool IsFull => Count == Capacity;

        public ReadOnlySpan<byte> Tags => bytes.AsSpan(HeaderBytes, Count);

        public ReadOnlySpan<uint> Blocks => Places[..Count];

        /// <summary>The places of all blocks, in use or not.</summary>
        public Span<uint> Places => MemoryMarshal.Cast<byte, uint>(bytes.AsSpan(HeaderBytes + Capacity));

        private Span<byte> Bytes => bytes;

        private int Capacity => (bytes.Length - HeaderBytes) / PlaceBytes;

        public static Page New(ulong prefix, int depth) => New(prefix, depth, SplitAbove - Growth);

        public void Fetch() => CacheLines.Fetch(bytes, lines: 6);

        /// <summary>The same with more room.</summary>
        public Page Grow()
        {
            Page grown = New(Prefix, Depth, Count + Growth);
            Tags.CopyTo(grown.Bytes[HeaderBytes..]);
            Blocks.CopyTo(grown.Places);
            grown.SetCount(Count);
            return grown;
        }

        public void Add(byte tag, uint block)
        {
            bytes[HeaderBytes + Count] = tag;
            Places[Count] = block;
            SetCount(Count + 1);
        }

        public void Replace(uint block, uint other) => Places[Blocks.IndexOf(block)] = other;

        public void Remove(uint block)
        {
            int at = Blocks.IndexOf(block);
            int last = Count - 1;
            bytes[HeaderBytes + at] = bytes[HeaderBytes + last];
            Places[at] = Places[last];
            SetCount(last);
        }

        private static Page New(ulong prefix, int depth, int capacity)
        {
            byte[] bytes = new byte[HeaderBytes + (capacity * PlaceBytes)];
            MemoryMarshal.Write(bytes.AsSpan(sizeof(int)), depth);
            MemoryMarshal.Write(bytes.AsSpan(2 * sizeof(int)), prefix);
            return new Page(bytes);
        }

        private void SetCount(int count) => MemoryMarshal.Write(bytes, count);
    }
}
