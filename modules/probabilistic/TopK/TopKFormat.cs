using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.TopK;

/// <summary>
/// The RDB form of a top-k sketch.
/// <code>
/// k | width | depth | decay | buckets | heap | k x { item and a byte 0 }
/// heap entry   fingerprint u32 | item length u32 | 8 unused | count u32 | 4 unused
/// </code>
/// </summary>
internal static class TopKFormat
{
    private const string Name = "TopK-TYPE";
    private const int EntryBytes = 24;
    private const int CountAt = 16;
    private const int EntriesPerPart = 1024;

    public static KeyType Type { get; } = new(Name, order: 93, isSingle: false, static _ => "raw", TopKSketch.Pages, TopKSketch.Parts)
    {
        Rdb = RdbForm.OfModule(new RdbModuleType(Name, version: 0), Save, Load).Unless(FindObstacle),
    };

    private static string? FindObstacle(Key key, bool isStreamed)
    {
        var sketch = TopKSketch.Open(key);
        return !sketch.Exists ? "the sketch has not arrived completely"
            : sketch.UsedParts.Exists(part => part.Settings.Grid != sketch.Settings.Grid) ? "nodes have created the sketch with different dimensions"
            : null;
    }

    private static void Save(Key key, RdbModuleWriter writer)
    {
        if (TopKSketch.Open(key) is not { Exists: true, Settings: var settings } sketch)
        {
            return;
        }

        writer.WriteInt64(settings.K);
        writer.WriteInt64(settings.Grid.Width);
        writer.WriteInt64(settings.Grid.Depth);
        writer.WriteDouble(settings.Decay);
        writer.WriteString(key, settings.Grid.Cells * TopKPart.BucketBytes, (from, offset, part) => ReadBuckets(from, sketch, offset, part));

        // An ascending array is a heap. The empty item looks like an unused entry in this format, so it is left out.
        using ExternalSort<ListedItem> ascending = ListedItem.CreateSort(key, ListedItem.LightestFirst);
        int unused = settings.K;
        using (ExternalSort<ListedItem> heaviest = sketch.List(key))
        {
            foreach (ListedItem item in heaviest.Complete().Where(static item => item.Length > 0))
            {
                ascending.Add(item);
                unused--;
            }
        }

        IEnumerable<ListedItem> heap = Enumerable.Repeat(default(ListedItem), unused).Concat(ascending.Complete());
        writer.WriteString(key, (from, sink) => WriteHeap(from, sketch, heap, sink));
        foreach (ListedItem item in heap)
        {
            writer.WriteString(item.Length == 0 ? [0] : [.. sketch.Read(key, item), 0]);
        }
    }

    private static void WriteHeap(Key key, TopKSketch sketch, IEnumerable<ListedItem> heap, Action<ReadOnlySpan<byte>> sink)
    {
        foreach (ListedItem[] items in heap.Chunk(EntriesPerPart))
        {
            byte[] entries = new byte[items.Length * EntryBytes];
            foreach ((int i, ListedItem item) in items.Index().Where(static one => one.Item.Length > 0))
            {
                Span<byte> entry = entries.AsSpan(i * EntryBytes);
                BinaryPrimitives.WriteUInt32LittleEndian(entry, TopKSketch.FingerprintOf(sketch.Read(key, item)));
                BinaryPrimitives.WriteInt32LittleEndian(entry[sizeof(uint)..], item.Length);
                BinaryPrimitives.WriteUInt32LittleEndian(entry[CountAt..], (uint)Math.Min(item.Count, uint.MaxValue));
            }

            sink(entries);
        }
    }

    /// <summary>Combines the parts' buckets: counts of one item add up, and otherwise the heavier item stays.</summary>
    private static void ReadBuckets(Key key, TopKSketch sketch, long offset, Span<byte> buckets)
    {
        byte[] other = new byte[buckets.Length];
        foreach (TopKPart part in sketch.UsedParts)
        {
            Array.Clear(other);
            for (int at = TopKSketch.Arrays.Read(key, part.Id, offset, other) ? 0 : other.Length; at < other.Length; at += TopKPart.BucketBytes)
            {
                (long held, long count) = (PageBuffer.UInt32In(buckets, at + sizeof(uint)), PageBuffer.UInt32In(other, at + sizeof(uint)));
                if (PageBuffer.UInt32In(buckets, at) == PageBuffer.UInt32In(other, at))
                {
                    BinaryPrimitives.WriteUInt32LittleEndian(buckets[(at + sizeof(uint))..], (uint)Math.Min(held + count, uint.MaxValue));
                }
                else if (count > held)
                {
                    other.AsSpan(at, TopKPart.BucketBytes).CopyTo(buckets[at..]);
                }
            }
        }
    }

    private static void Load(ref RdbModuleReader reader, Key key)
    {
        var part = new TopKPart { Settings = TopKSettings.Checked(reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadDouble()) };
        ReadOnlySpan<byte> buckets = reader.ReadString();
        ReadOnlySpan<byte> entries = reader.ReadString();
        Require(buckets.Length == part.Settings.Grid.Cells * TopKPart.BucketBytes && entries.Length == part.Settings.K * EntryBytes, "size of a top-k sketch");
        part.Claim(key);
        TopKSketch.Arrays.Write(key, part.Id, buckets);
        var pages = new PageBuffer(TopKSketch.Pages);
        var heap = new TopKHeap(pages, part);
        part.LastItem = buckets.ContainsAnyExcept((byte)0) ? 1U : 0;
        for (int i = 0; i < part.Settings.K; i++)
        {
            ReadOnlySpan<byte> item = reader.ReadString();
            Require(item.Length is > 0 and <= Limits.TopKItemBytesMax + 1, "item of a top-k sketch");
            uint count = PageBuffer.UInt32In(entries, (i * EntryBytes) + CountAt);
            if (item.Length > 1 || count > 0)
            {
                var entry = new TopKHeap.Entry(count, TopKSketch.FingerprintOf(item[..^1]), ++part.LastItem);
                heap.Set(key, i, entry);
                heap.SetItem(entry, item[..^1]);
            }
        }

        pages.Flush(key);
        part.Save(key);
    }
}
