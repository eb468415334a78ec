using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.Bloom;

/// <summary>
/// Redis's formats of a Bloom filter. Each sub-filter has its own parameters there too, so merged filters fit.
/// <code>
/// RDB      items | n | options (version 2) | expansion (4) | n x { capacity | error | hashes | bits per item | bits, power (1) | bytes | items }
/// header   items u64 | n u32 | options u32 | expansion u32 |
///          n x { bytes u64 | bits u64 | items u64 | error f64 | bits per item f64 | hashes u32 | capacity u64 | power u8 }      of SCANDUMP
/// </code>
/// </summary>
internal static class BloomFormats
{
    private const string Name = "MBbloom--";

    public static KeyType Type { get; } = new(Name, order: 90, isSingle: false, static _ => "raw", BloomFilter.Pages, BloomFilter.Parts)
    {
        Rdb = RdbForm.OfModule(new RdbModuleType(Name, version: 4), Save, Load).Unless(FindObstacle),
        Propagate = Propagate,
    };

    public static byte[] WriteHeader(BloomFilter filter)
    {
        var header = new RecordWriter();
        header.WriteInt64(filter.SubFilters.Sum(ExportedItems));
        header.WriteUInt32((uint)filter.SubFilters.Count);
        header.WriteUInt32((uint)filter.Model.Options);
        header.WriteUInt32((uint)filter.Model.Expansion);
        foreach (SubFilter sub in filter.SubFilters)
        {
            header.WriteInt64(sub.Bytes);
            header.WriteInt64(sub.Bits);
            header.WriteInt64(ExportedItems(sub));
            header.WriteInt64(Unsafe.BitCast<double, long>(sub.Error));
            header.WriteInt64(Unsafe.BitCast<double, long>(sub.BitsPerItem));
            header.WriteUInt32((uint)sub.Hashes);
            header.WriteInt64(sub.Capacity);
            header.WriteByte((byte)sub.Power);
        }

        return header.ToArray();
    }

    public static void LoadHeader(Key key, ReadOnlySpan<byte> header)
    {
        var reader = new RecordReader(header);
        var filter = new BloomFilter();
        (long items, long count) = (reader.ReadInt64(), Field(reader.ReadUInt32(), 1, Limits.SubFiltersMax));
        (BloomOptions options, int expansion) = CheckOptions(reader.ReadUInt32(), reader.ReadUInt32());
        for (int level = 0; level < count; level++)
        {
            long bytes = reader.ReadInt64();
            filter.Append(key, new SubFilter
            {
                Level = level,
                Options = options,
                Expansion = expansion,
                Bits = reader.ReadInt64(),
                Items = reader.ReadInt64(),
                Error = Unsafe.BitCast<long, double>(reader.ReadInt64()),
                BitsPerItem = Unsafe.BitCast<long, double>(reader.ReadInt64()),
                Hashes = (int)reader.ReadUInt32(),
                Capacity = reader.ReadInt64(),
                Power = reader.ReadByte(),
            }.Checked());
            Require(bytes == filter.SubFilters[^1].Bytes, "size of a sub-filter");
        }

        Require(reader.Remaining == 0 && items == filter.Items && filter.Image.Bytes <= Limits.FilterBytesMax, "header of a Bloom filter");
        filter.Save(key);
    }

    /// <summary>Concurrent adds can overfill a sub-filter, but Redis refuses a count above the capacity.</summary>
    private static long ExportedItems(SubFilter sub) => Math.Min(sub.Items, sub.Capacity);

    private static (BloomOptions Options, int Expansion) CheckOptions(ulong options, ulong expansion) =>
        ((BloomOptions)Field(options, 0, (long)BloomOptions.All), (int)Field(expansion, 0, SubFilter.ExpansionMax));

    private static string? FindObstacle(Key key, bool isStreamed)
    {
        var filter = BloomFilter.Open(key);
        return !filter.Exists ? "the filter has not arrived completely"
            : filter.SubFilters.Exists(sub => sub.HasWideHash != filter.SubFilters[0].HasWideHash) ? "nodes have created the filter with different hash functions"
            : filter.Image.FindObstacle(isStreamed);
    }

    private static bool Propagate(Key key, KeyChange change, ReplicaCommands commands) =>
        BloomFilter.Open(key).Image.Propagate(key, change, commands, "BF.LOADCHUNK", static part =>
        {
            (var before, var after) = (SubFilter.Read(part.Name, part.PayloadBefore.Span), SubFilter.Read(part.Name, part.Payload.Span));
            long step = 1 + (after.Capacity / FilterImage.RefreshesPerCapacity);
            return before.Items / step == after.Items / step;
        });

    private static void Save(Key key, RdbModuleWriter writer)
    {
        if (BloomFilter.Open(key) is not { Exists: true, Image: var image } filter)
        {
            return;
        }

        writer.WriteInt64(filter.SubFilters.Sum(ExportedItems));
        writer.WriteInt64(filter.SubFilters.Count);
        writer.WriteInt64((long)filter.Model.Options);
        writer.WriteInt64(filter.Model.Expansion);
        foreach ((int index, SubFilter sub) in filter.SubFilters.Index())
        {
            writer.WriteInt64(sub.Capacity);
            writer.WriteDouble(sub.Error);
            writer.WriteInt64(sub.Hashes);
            writer.WriteDouble(sub.BitsPerItem);
            writer.WriteInt64(sub.Bits);
            writer.WriteInt64(sub.Power);
            image.Save(key, index, writer);
            writer.WriteInt64(ExportedItems(sub));
        }
    }

    private static void Load(ref RdbModuleReader reader, Key key)
    {
        var filter = new BloomFilter();
        reader.ReadUInt64();
        long count = Field(reader.ReadUInt64(), 1, Limits.SubFiltersMax);
        (BloomOptions options, int expansion) = CheckOptions(reader.Version >= 2 ? reader.ReadUInt64() : 0, reader.Version >= 4 ? reader.ReadUInt64() : 2);
        for (int level = 0; level < count; level++)
        {
            (long capacity, double error, long hashes, double bitsPerItem) =
                (reader.ReadInt64(), reader.ReadDouble(), Field(reader.ReadUInt64(), 1, Limits.BloomHashesMax), reader.ReadDouble());
            SubFilter sub = new SubFilter
            {
                Level = level,
                Options = options,
                Expansion = expansion,
                Capacity = capacity,
                Error = error,
                Hashes = (int)hashes,
                BitsPerItem = bitsPerItem,
                Bits = reader.Version >= 1 ? reader.ReadInt64() : (long)(capacity * bitsPerItem),
                Power = reader.Version >= 1 ? (int)Field(reader.ReadUInt64(), 0, byte.MaxValue) : 0,
            }.Checked();
            Require(filter.Image.Bytes + sub.Bytes <= Limits.FilterBytesMax, "size of a Bloom filter");
            ReadOnlySpan<byte> bits = reader.ReadString();
            Require(bits.Length == sub.Bytes, "size of a sub-filter");
            sub.Items = Field(reader.ReadUInt64(), 0, SubFilter.CountMax);
            filter.Append(key, sub);
            sub.Pages.Write(key, sub.Id, bits);
        }

        filter.Save(key);
    }
}
