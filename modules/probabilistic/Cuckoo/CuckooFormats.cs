using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.Cuckoo;

/// <summary>
/// Redis's formats of a cuckoo filter. The tables of all writers are its sub-filters.
/// <code>
/// RDB      n | buckets | items | deletes, bucket size, iterations, expansion (version 4) | n x { buckets (4) | fingerprints }
/// header   items u64 | buckets u64 | deletes u64 | n u64 | bucket size u16 | iterations u16 | expansion u16      of SCANDUMP
/// </code>
/// </summary>
internal static class CuckooFormats
{
    public const int HeaderBytes = 38;

    private const string Name = "MBbloomCF";

    public static CuckooSettings Defaults { get; } = new(Power: 9, BucketSize: 2, Iterations: 20, Expansion: 1);

    public static KeyType Type { get; } = new(Name, order: 91, isSingle: false, static _ => "raw", CuckooFilter.Pages, CuckooFilter.Parts)
    {
        Rdb = RdbForm.OfModule(new RdbModuleType(Name, version: 4), Save, Load).Unless(FindObstacle),
        Propagate = Propagate,
    };

    /// <returns>Null if the sub-filters do not grow by one factor, which the header cannot express.</returns>
    public static byte[]? WriteHeader(CuckooFilter filter)
    {
        CuckooTable[] tables = filter.Layout;
        long expansion = tables.Length > 1 ? tables[1].Buckets / tables[0].Buckets : filter.Model.Settings.Expansion;
        if (expansion > CuckooSettings.ExpansionMax || tables.Zip(tables.Skip(1)).Any(pair => pair.Second.Buckets != pair.First.Buckets * expansion))
        {
            return null;
        }

        var header = new RecordWriter();
        header.WriteInt64(ExportedItems(filter));
        header.WriteInt64(tables[0].Buckets);
        header.WriteInt64(filter.Deletes);
        header.WriteInt64(tables.Length);
        header.WriteUInt16((ushort)tables[0].BucketSize);
        header.WriteUInt16((ushort)filter.Model.Settings.Iterations);
        header.WriteUInt16((ushort)expansion);
        return header.ToArray();
    }

    public static void LoadHeader(Key key, ReadOnlySpan<byte> header)
    {
        var reader = new RecordReader(header);
        (ulong items, ulong buckets, ulong deletes, long count) = (reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUInt64(), Field(reader.ReadUInt64(), 1, Limits.SubFiltersMax));
        CuckooPart part = NewPart(key, items, deletes, CuckooSettings.Checked(PowerOf(buckets), reader.ReadUInt16(), reader.ReadUInt16(), reader.ReadUInt16()));
        Require(count == 1 || part.Settings.Expansion > 0, "header of a cuckoo filter");
        for (int i = 0; i < count; i++)
        {
            Require(part.TryAddTable(part.Settings.Power + (i * part.Settings.Growth)), "size of a cuckoo filter");
        }

        part.Save(key);
    }

    /// <summary>Redis does not dump a filter whose count is 0.</summary>
    private static long ExportedItems(CuckooFilter filter) => filter.IsEmpty ? 0 : Math.Max(1, filter.Items);

    private static ulong PowerOf(ulong buckets)
    {
        Require(ulong.IsPow2(buckets), "number of buckets");
        return ulong.Log2(buckets);
    }

    /// <remarks>Redis's count wraps around if more is deleted than it has counted.</remarks>
    private static CuckooPart NewPart(Key key, ulong items, ulong deletes, CuckooSettings settings)
    {
        var part = new CuckooPart { Settings = settings, Balance = (long)items < 0 ? 1 : Field(items, 0, CuckooPart.CountMax), Deletes = Field(deletes, 0, CuckooPart.CountMax) };
        part.Claim(key);
        return part;
    }

    private static string? FindObstacle(Key key, bool isStreamed)
    {
        var filter = CuckooFilter.Open(key);
        return !filter.Exists ? "the filter has not arrived completely"
            : filter.Layout.DistinctBy(static table => table.BucketSize).Count() > 1 ? "nodes have created the filter with different bucket sizes"
            : filter.Image.FindObstacle(isStreamed);
    }

    private static bool Propagate(Key key, KeyChange change, ReplicaCommands commands) =>
        CuckooFilter.Open(key).Image.Propagate(key, change, commands, "CF.LOADCHUNK", static part =>
        {
            (var before, var after) = (CuckooPart.Read(part.Name, part.PayloadBefore.Span), CuckooPart.Read(part.Name, part.Payload.Span));
            long step = 1 + (Math.Max(after.Tables.Sum(static table => table.Slots), after.Settings.Slots) / FilterImage.RefreshesPerCapacity);
            return before.Powers.Count == after.Powers.Count && before.Balance / step == after.Balance / step;
        });

    private static void Save(Key key, RdbModuleWriter writer)
    {
        if (CuckooFilter.Open(key) is not { Exists: true, Layout: var tables, Image: var image } filter)
        {
            return;
        }

        writer.WriteInt64(tables.Length);
        writer.WriteInt64(tables[0].Buckets);
        writer.WriteInt64(ExportedItems(filter));
        writer.WriteInt64(filter.Deletes);
        writer.WriteInt64(tables[0].BucketSize);
        writer.WriteInt64(filter.Model.Settings.Iterations);

        // Each writer has a table even if the filter does not expand, but Redis refuses several tables with an expansion of 0.
        writer.WriteInt64(Math.Max(filter.Model.Settings.Expansion, tables.Length > 1 ? 1 : 0));
        for (int i = 0; i < tables.Length; i++)
        {
            writer.WriteInt64(tables[i].Buckets);
            image.Save(key, i, writer);
        }
    }

    private static void Load(ref RdbModuleReader reader, Key key)
    {
        (long count, ulong power, ulong items) = (Field(reader.ReadUInt64(), 1, Limits.SubFiltersMax), PowerOf(reader.ReadUInt64()), reader.ReadUInt64());
        bool hasSettings = reader.Version >= 4;
        CuckooPart part = hasSettings
            ? NewPart(key, items, reader.ReadUInt64(), CuckooSettings.Checked(power, reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUInt64()))
            : NewPart(key, items, deletes: 0, CuckooSettings.Checked(power, (ulong)Defaults.BucketSize, (ulong)Defaults.Iterations, (ulong)Defaults.Expansion));
        for (int i = 0; i < count; i++)
        {
            Require(part.TryAddTable((int)(hasSettings ? PowerOf(reader.ReadUInt64()) : power)), "size of a cuckoo filter");
            ReadOnlySpan<byte> fingerprints = reader.ReadString();
            Require(fingerprints.Length == part.Table(i).Slots, "size of a sub-filter");
            CuckooFilter.Arrays.Write(key, part.Table(i).Array, fingerprints);
        }

        part.Save(key);
    }
}
