using System.Numerics;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Sketches;
using Marekvs.Modules.Probabilistic.Common;

namespace Marekvs.Modules.Probabilistic.Bloom;

/// <summary>A scalable Bloom filter (Almeida et al., 2007), opened for one command.</summary>
internal sealed class BloomFilter
{
    /// <summary>Each sub-filter has this share of the error rate of the one before.</summary>
    public const double Tightening = 0.5;

    /// <summary>The room that is left in a sub-filter for the items that other nodes are adding at the same time.</summary>
    private const int ConcurrentItems = 1024;

    private const ulong WideSeed = 0xC6A4A7935BD1E995;
    private const uint NarrowSeed = 0x9747B28C;

    private readonly PageBuffer _pages = new(Pages);

    public static RecordKind Pages { get; } = SketchRecords.Pages(40, "Bloom page", static (_, page) => page.Length is > 0 and <= SubFilter.SinglePageBytesMax, Unite);

    public static RecordKind Parts { get; } = SketchRecords.Parts(41, "Bloom sub-filter", SubFilter.Read);

    /// <summary>In the order of their growth, which is the same on all nodes.</summary>
    public List<SubFilter> SubFilters { get; } = [];

    public bool Exists => SubFilters.Count > 0;

    /// <summary>The sub-filter whose parameters govern further growth.</summary>
    public SubFilter Model => SubFilters.FindLast(static filter => filter.Scales) ?? SubFilters[^1];

    public long Items => SubFilters.Sum(static filter => filter.Items);

    public FilterImage Image => new([.. SubFilters.Select(static filter => (filter.Pages, filter.Id, filter.Bytes))]);

    /// <param name="key">The key.</param>
    /// <param name="self">This node, if the command writes.</param>
    public static BloomFilter Open(Key key, ushort? self = null)
    {
        var filter = new BloomFilter();
        List<SubFilter> all = filter.SubFilters;
        for (ElementCursor walk = key.Scan(Parts); walk.MoveNext();)
        {
            var part = SubFilter.Read(walk.Element, walk.Value.Payload);
            if (all.Count > 0 && all[^1].Id == part.Id)
            {
                all[^1].Items += part.Items;
            }
            else
            {
                all.Add(part);
            }

            all[^1].OwnItems += SubFilter.NodeIn(walk.Element) == self ? part.Items : 0;
        }

        all.Sort(static (left, right) => left.Level != right.Level ? left.Level - right.Level : (left.Capacity, left.Id).CompareTo((right.Capacity, right.Id)));
        return filter;
    }

    /// <summary>Appends a sub-filter, which is saved with the pages.</summary>
    public void Append(Key key, SubFilter filter)
    {
        (filter.Id, filter.OwnItems, filter.IsTouched) = (SketchRecords.NewId(key), filter.Items, true);
        SubFilters.Add(filter);
    }

    public bool Contains(Key key, ReadOnlySpan<byte> item) => Find(key, item) is not null;

    public BloomOutcome Add(Key key, ReadOnlySpan<byte> item)
    {
        if (Find(key, item) is { } holder)
        {
            if (!key.Call.IsAlone)
            {
                // Written again, so that the item survives a concurrent delete of the key.
                SetBits(key, holder, item);
            }

            return BloomOutcome.Known;
        }

        SubFilter? target = SubFilters.FindLast(static filter => HasRoom(filter, ConcurrentItems)) ?? Grow(key) ?? SubFilters.FindLast(static filter => HasRoom(filter, 0));
        if (target is null)
        {
            return Model.Scales ? BloomOutcome.TooLarge : BloomOutcome.Full;
        }

        SetBits(key, target, item);
        target.Items++;
        target.OwnItems++;
        return BloomOutcome.Added;
    }

    public void Save(Key key)
    {
        _pages.Flush(key);
        foreach (SubFilter filter in SubFilters)
        {
            if (filter.IsTouched)
            {
                filter.Save(key);
            }
        }
    }

    private static bool HasRoom(SubFilter filter, int margin) => filter.Capacity - filter.Items > (filter.Items == filter.OwnItems ? 0 : margin);

    private static (ulong First, ulong Step) Hash(ReadOnlySpan<byte> item, bool isWide)
    {
        ulong first = isWide ? MurmurHash64.Of(item, WideSeed) : MurmurHash32.Of(item, NarrowSeed);
        return (first, isWide ? MurmurHash64.Of(item, first) : MurmurHash32.Of(item, (uint)first));
    }

    private static void Unite(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, RecordWriter joined)
    {
        ReadOnlySpan<byte> shorter = left.Length < right.Length ? left : right;
        Span<byte> bits = joined.Reserve(Math.Max(left.Length, right.Length));
        (left.Length < right.Length ? right : left).CopyTo(bits);
        int at = 0;
        for (; at + Vector<byte>.Count <= shorter.Length; at += Vector<byte>.Count)
        {
            (new Vector<byte>(bits[at..]) | new Vector<byte>(shorter[at..])).CopyTo(bits[at..]);
        }

        for (; at < shorter.Length; at++)
        {
            bits[at] |= shorter[at];
        }
    }

    private SubFilter? Grow(Key key)
    {
        SubFilter model = Model;
        SubFilter? next = !model.Scales || SubFilters.Count >= Limits.SubFiltersMax ? null : SubFilter.Size(
            SubFilters[^1].Level + 1, model.Options, model.Expansion, (double)model.Capacity * model.Expansion, model.Error * Tightening, Limits.FilterBytesMax - Image.Bytes);
        if (next is not null)
        {
            Append(key, next);
        }

        return next;
    }

    private SubFilter? Find(Key key, ReadOnlySpan<byte> item)
    {
        (ulong First, ulong Step) wide = Hash(item, isWide: true);
        for (int i = SubFilters.Count - 1; i >= 0; i--)
        {
            if (HasBits(key, SubFilters[i], SubFilters[i].HasWideHash ? wide : Hash(item, isWide: false)))
            {
                return SubFilters[i];
            }
        }

        return null;
    }

    private bool HasBits(Key key, SubFilter filter, (ulong First, ulong Step) hash)
    {
        ReadOnlySpan<byte> page = default;
        long current = -1;
        for (uint i = 0; i < filter.Hashes; i++)
        {
            (long index, int at, int mask) = filter.Locate(hash.First + (i * hash.Step));
            page = index == current ? page : _pages.Read(key, filter.Id, current = index);
            if (at >= page.Length || (page[at] & mask) == 0)
            {
                return false;
            }
        }

        return true;
    }

    private void SetBits(Key key, SubFilter filter, ReadOnlySpan<byte> item)
    {
        (ulong first, ulong step) = Hash(item, filter.HasWideHash);
        for (uint i = 0; i < filter.Hashes; i++)
        {
            (long index, int at, int mask) = filter.Locate(first + (i * step));
            _pages.Edit(key, filter.Id, index, filter.PageBytes)[at] |= (byte)mask;
        }

        filter.IsTouched = true;
    }
}

internal enum BloomOutcome
{
    Added,
    Known,

    /// <summary>A filter that does not scale has reached its capacity.</summary>
    Full,

    /// <summary>Another sub-filter would exceed a limit.</summary>
    TooLarge,
}
