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

    /// <summary>Guests may have this part of a sub-filter's capacity unconfirmed. So each side of a network partition
    /// can overfill it by that much.</summary>
    private const int GuestDivisor = 16;

    /// <summary>Each other node's sub-filters have this share of the error rates of the creator's.</summary>
    private const double LaterWriterError = 0.125;

    /// <summary>A node's new sub-filter has at least this part of the capacity of those of other nodes.</summary>
    private const int GrowthDivisor = 8;

    private const int SharedCapacityMin = 100;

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

    /// <summary>The sub-filter that the filter was created with; of concurrent creations, the largest.</summary>
    private SubFilter First => SubFilters.FindLast(filter => filter.Level == SubFilters[0].Level)!;

    /// <param name="key">The key.</param>
    /// <param name="self">This node, if the command writes.</param>
    public static BloomFilter Open(Key key, ushort? self = null)
    {
        var filter = new BloomFilter();
        List<SubFilter> all = filter.SubFilters;
        bool needsRoles = self is not null && !key.Call.IsAlone;
        Stamp? stable = null;
        (int withoutRole, bool isOwnWithoutRole) = (0, false);
        for (ElementCursor walk = key.Scan(Parts); walk.MoveNext();)
        {
            var part = SubFilter.Read(walk.Element, walk.Value.Payload);
            (long items, Tenancy? role) = (part.Items, part.Tenancy);
            if (all.Count == 0 || all[^1].Id != part.Id)
            {
                (part.Items, part.Tenancy, withoutRole, isOwnWithoutRole) = (0, null, 0, false);
                all.Add(part);
            }

            (SubFilter sub, bool isOwn) = (all[^1], SubFilter.NodeIn(walk.Element) == self);
            sub.Items += items;
            if (needsRoles && role is { IsOwner: false } guest)
            {
                stable ??= key.Call.StableThrough(key);
                role = walk.Value.Dot.Stamp <= stable ? Tenancy.Settled(items) : guest.At(stable.Value);
                sub.Unconfirmed += items - role.Value.Confirmed;
            }

            if (isOwn)
            {
                (sub.OwnItems, sub.Tenancy, isOwnWithoutRole) = (items, role, role is null);
            }

            // A part without a role, as a standalone node writes it, is the owner's unless there are several.
            withoutRole += role is null ? 1 : 0;
            if (isOwnWithoutRole)
            {
                sub.Tenancy = withoutRole == 1 ? Tenancy.Owner : Tenancy.Settled(sub.OwnItems);
            }
        }

        all.Sort(static (left, right) => left.Level != right.Level ? left.Level - right.Level : (left.Capacity, left.Id).CompareTo((right.Capacity, right.Id)));
        return filter;
    }

    /// <summary>Appends a sub-filter, which is saved with the pages.</summary>
    public void Append(Key key, SubFilter filter)
    {
        (filter.Id, filter.OwnItems, filter.IsTouched) = (SketchRecords.NewId(key), filter.Items, true);
        filter.Tenancy = Tenancy.Owner;
        SubFilters.Add(filter);
    }

    public bool Contains(Key key, ReadOnlySpan<byte> item) => Find(key, item) is not null;

    /// <param name="key">The key.</param>
    /// <param name="item">The item.</param>
    /// <param name="left">The number of items that the command has yet to add, with this one.</param>
    public BloomOutcome Add(Key key, ReadOnlySpan<byte> item, int left)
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

        // A node that follows a Redis master has to lay the filter out as that does.
        SubFilter? target = key.Call.IsAlone || key.Call.IsOfMaster
            ? LastWithRoom() ?? Grow(key, (double)Model.Capacity * Model.Expansion, Model.Error * Tightening)
            : FirstOpen() ?? GrowOwn(key, left) ?? LastWithRoom();
        if (target is null)
        {
            return Model.Scales ? BloomOutcome.TooLarge : BloomOutcome.Full;
        }

        SetBits(key, target, item);
        target.Items++;
        target.OwnItems++;
        target.Unconfirmed += target.IsOwn ? 0 : 1;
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

    private SubFilter? LastWithRoom() => SubFilters.FindLast(static filter => filter.HasRoom);

    /// <summary>The oldest sub-filter that this node may add to. Those of other concurrent creations are closed, since
    /// each would add its error rate.</summary>
    private SubFilter? FirstOpen()
    {
        for (int i = 0; i < SubFilters.Count; i++)
        {
            SubFilter filter = SubFilters[i];
            bool isClosed = filter.Level == SubFilters[0].Level && i + 1 < SubFilters.Count &&
                SubFilters[i + 1].Level == filter.Level;
            if (!isClosed && filter.HasRoom && (filter.IsOwn || filter.Unconfirmed < filter.Capacity / GuestDivisor))
            {
                return filter;
            }
        }

        return null;
    }

    /// <summary>Continues this node's own series of sub-filters, so that the error rates have a sum however many nodes
    /// grow the filter at once. The creator's series is that of Redis.</summary>
    private SubFilter? GrowOwn(Key key, int left)
    {
        (SubFilter first, SubFilter? own) = (First, SubFilters.FindLast(static filter => filter.IsOwn));
        double error = Math.Min(own?.Error * Tightening ?? 1, first.IsOwn ? 1 : first.Error * LaterWriterError);
        double capacity = (double)(own?.Capacity ?? 0) * Model.Expansion;
        if (SubFilters.Sum(static filter => filter.IsOwn ? 0 : filter.Capacity) is > 0 and long others)
        {
            capacity = Math.Max(Math.Max(capacity, others / GrowthDivisor), Math.Max(left, SharedCapacityMin));
        }

        return Grow(key, capacity, error);
    }

    private SubFilter? Grow(Key key, double capacity, double error)
    {
        SubFilter model = Model;
        SubFilter? next = !model.Scales || SubFilters.Count >= Limits.SubFiltersMax ? null : SubFilter.Size(
            SubFilters[^1].Level + 1, model.Options, model.Expansion, capacity, error,
            Limits.FilterBytesMax - Image.Bytes);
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
