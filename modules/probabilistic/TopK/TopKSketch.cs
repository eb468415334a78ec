using System.Buffers.Binary;
using System.Security.Cryptography;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;

namespace Marekvs.Modules.Probabilistic.TopK;

/// <summary>A HeavyKeeper sketch (Gong et al., 2018), opened for one command.</summary>
internal sealed class TopKSketch(List<TopKPart> parts)
{
    /// <summary>A multiple of the sizes of a bucket and of a heap entry.</summary>
    public const int PageBytes = 96;

    private const int BucketsPerPage = PageBytes / TopKPart.BucketBytes;
    private const uint FingerprintSeed = 1919;

    private readonly PageBuffer _pages = new(Pages);
    private TopKPart? _own;

    public static RecordKind Pages { get; } = SketchRecords.Pages(46, "top-k page", static (_, page) => page.Length <= Limits.TopKItemBytesMax + 1);

    public static RecordKind Parts { get; } = SketchRecords.Parts(47, "top-k part", TopKPart.Read);

    public static PageArrays Arrays { get; } = new(Pages, PageBytes);

    public bool Exists => parts.Count > 0;

    /// <summary>The parameters for new adds: the largest in use, if nodes have created the key differently.</summary>
    public TopKSettings Settings => Model.Settings;

    public List<TopKPart> UsedParts => parts.FindAll(static part => part.LastItem != 0);

    private TopKPart Model => parts.Count == 1 ? parts[0] : parts.MaxBy(static part => (part.LastItem != 0, part.Settings.K, part.Settings.Grid.Cells))!;

    public static TopKSketch Open(Key key) => new(SketchRecords.ReadParts(key, Parts, TopKPart.Read));

    public static uint FingerprintOf(ReadOnlySpan<byte> item) => MurmurHash32.Of(item, FingerprintSeed);

    /// <returns>The item that it has expelled from this node's list.</returns>
    public byte[]? Add(Key key, ReadOnlySpan<byte> item, uint increment)
    {
        TopKPart own = _own ??= OwnedPart.Own(key, parts, Model);
        (uint fingerprint, uint estimate) = (FingerprintOf(item), 0);
        for (int row = 0; row < own.Settings.Grid.Depth; row++)
        {
            long cell = own.Settings.Grid.CellOf(item, row);
            (uint holder, uint old) = GetBucket(key, own, cell);
            (uint count, bool isOwn) = old == 0 || holder == fingerprint
                ? ((uint)Math.Min((long)old + increment, uint.MaxValue), true)
                : Decay.Apply(old, increment, own.Settings.Decay, key.Call.Random);
            if (isOwn || count != old)
            {
                Span<byte> bucket = _pages.Edit(key, own.Id, cell / BucketsPerPage, PageBytes)[((int)(cell % BucketsPerPage) * TopKPart.BucketBytes)..];
                BinaryPrimitives.WriteUInt32LittleEndian(bucket, isOwn ? fingerprint : holder);
                BinaryPrimitives.WriteUInt32LittleEndian(bucket[sizeof(uint)..], count);
            }

            estimate = Math.Max(estimate, isOwn ? count : 0);
        }

        var heap = new TopKHeap(_pages, own);
        return estimate >= heap.Get(key, 0).Count ? heap.Update(key, item, fingerprint, estimate) : null;
    }

    public void Save(Key key)
    {
        _pages.Flush(key);
        _own?.Save(key);
    }

    /// <summary>For each argument from one on, whether it is a listed item.</summary>
    public bool[] AreListed(Key key, CommandArgs args, int first)
    {
        bool[] areListed = new bool[args.Count - first];
        if (UsedParts is [TopKPart only])
        {
            for (int i = 0; i < areListed.Length; i++)
            {
                areListed[i] = new TopKHeap(_pages, only).IndexOf(key, args[first + i], FingerprintOf(args[first + i])) >= 0;
            }

            return areListed;
        }

        var hashes = new Guid[areListed.Length];
        for (int i = 0; i < hashes.Length; i++)
        {
            hashes[i] = HashOf(args[first + i]);
        }

        using ExternalSort<ListedItem> listed = List(key);
        HashSet<Guid> found = [.. listed.Complete().Select(static item => item.Hash).Where(hashes.ToHashSet().Contains)];
        return Array.ConvertAll(hashes, found.Contains);
    }

    /// <remarks>As in Redis, a listed item's buckets do not count once they have decayed below the lightest listed item.</remarks>
    public long Count(Key key, ReadOnlySpan<byte> item)
    {
        long sum = 0;
        foreach (TopKPart part in parts)
        {
            var heap = new TopKHeap(_pages, part);
            uint estimate = Estimate(key, part, item);
            sum += estimate >= heap.Get(key, 0).Count || heap.IndexOf(key, item, FingerprintOf(item)) < 0 ? estimate : 0;
        }

        return sum;
    }

    /// <summary>The k heaviest of the items that any part lists, heaviest first. A part that does not list one contributes its buckets' estimate.</summary>
    public ExternalSort<ListedItem> List(Key key)
    {
        List<TopKPart> used = UsedParts;
        using ExternalSort<ListedItem> candidates = ListedItem.CreateSort(key, ListedItem.ByHash);
        foreach ((int index, TopKPart part) in used.Index())
        {
            var heap = new TopKHeap(_pages, part);
            for (int i = 0; i < part.Settings.K; i++)
            {
                if (heap.Get(key, i) is { Count: > 0 } entry && heap.ItemOf(key, entry) is { } item)
                {
                    candidates.Add(new ListedItem(HashOf(item), index, i, item.Length, entry.Count));
                }
            }
        }

        ExternalSort<ListedItem> listed = ListedItem.CreateSort(key, ListedItem.HeaviestFirst, Settings.K);
        try
        {
            using IEnumerator<ListedItem> sorted = candidates.Complete().GetEnumerator();
            for (bool hasMore = sorted.MoveNext(); hasMore;)
            {
                (ListedItem first, long sum) = (sorted.Current, 0);
                for (int part = 0; part < used.Count; part++)
                {
                    long? count = null;
                    for (; hasMore && sorted.Current.Hash == first.Hash && sorted.Current.Part == part; hasMore = sorted.MoveNext())
                    {
                        count = sorted.Current.Count;
                    }

                    sum += count ?? Estimate(key, used[part], Read(key, first));
                }

                listed.Add(first with { Count = sum });
            }

            return listed;
        }
        catch
        {
            listed.Dispose();
            throw;
        }
    }

    /// <summary>The bytes of an item.</summary>
    public byte[] Read(Key key, ListedItem item)
    {
        var heap = new TopKHeap(_pages, UsedParts[item.Part]);
        return heap.ItemOf(key, heap.Get(key, item.Index)) ?? [];
    }

    private static Guid HashOf(ReadOnlySpan<byte> item) => new(SHA256.HashData(item).AsSpan(0, 16));

    private uint Estimate(Key key, TopKPart part, ReadOnlySpan<byte> item)
    {
        (uint fingerprint, uint estimate) = (FingerprintOf(item), 0);
        for (int row = 0; row < part.Settings.Grid.Depth; row++)
        {
            (uint holder, uint count) = GetBucket(key, part, part.Settings.Grid.CellOf(item, row));
            estimate = Math.Max(estimate, holder == fingerprint ? count : 0);
        }

        return estimate;
    }

    private (uint Fingerprint, uint Count) GetBucket(Key key, TopKPart part, long cell)
    {
        ReadOnlySpan<byte> page = _pages.Read(key, part.Id, cell / BucketsPerPage);
        int at = (int)(cell % BucketsPerPage) * TopKPart.BucketBytes;
        return (PageBuffer.UInt32In(page, at), PageBuffer.UInt32In(page, at + sizeof(uint)));
    }
}
