using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;

namespace Marekvs.Modules.Search.Rdb;

/// <summary>
/// Translates a field of <see cref="SavedIndexes"/> into its part of a schema.
/// <code>
/// field      name | [path] (from version 18) | type | options | sort position | what the type has
/// TEXT       number | weight
/// TAG        flags | separator
/// GEOSHAPE   coordinates (from 23)
/// VECTOR     bytes (from 20) | algorithm | element type | dimensions | metric | is multi (from 21) | what the algorithm has
/// algorithm  a number; if it is Tiered, the real one and a threshold follow
/// FLAT       capacity and block size (before 25)
/// HNSW       capacity (before 25) | M | EF_CONSTRUCTION | EF_RUNTIME | EPSILON (from 25) | rerank (from 27)
/// SVS        five integers | EPSILON
/// </code>
/// </summary>
internal static class SavedField
{
    private const int PathVersion = 18;
    private const int VectorBytesVersion = 20;
    private const int MultiValueVersion = 21;
    private const int CoordinatesVersion = 23;
    private const int EpsilonVersion = 25;
    private const int RerankVersion = 27;

    private enum FieldType : ulong
    {
        Text = 0x1,
        Numeric = 0x2,
        Geo = 0x4,
        Tag = 0x8,
        Vector = 0x10,
        GeoShape = 0x20,
    }

    [Flags]
    private enum FieldOptions : ulong
    {
        None = 0,
        Sortable = 0x1,
        NoStem = 0x2,
        NoIndex = 0x4,
        Phonetic = 0x8,
        Unnormalized = 0x20,
        SuffixTrie = 0x40,
        IndexEmpty = 0x100,
        IndexMissing = 0x200,
    }

    private enum Algorithm : ulong
    {
        Flat,
        Hnsw,
        Tiered,
        Svs,
    }

    public static void Read(ref RdbModuleReader reader, List<string> schema)
    {
        string name = reader.ReadWord();
        schema.AddRange(reader.Version >= PathVersion && reader.ReadUInt64() != 0 ? [reader.ReadWord(), "AS", name] : [name]);
        (var type, var options) = ((FieldType)reader.ReadUInt64(), (FieldOptions)reader.ReadUInt64());
        Skip(ref reader, 1);
        schema.Add(type.ToString().ToUpperInvariant());
        switch (type)
        {
            case FieldType.Text:
                Skip(ref reader, 1);
                string weight = reader.ReadNumber();
                schema.AddIf(weight != "1", "WEIGHT", weight);
                schema.AddIf(options.HasFlag(FieldOptions.NoStem), "NOSTEM");
                schema.AddIf(options.HasFlag(FieldOptions.Phonetic), "PHONETIC", "dm:en");
                break;
            case FieldType.Tag:
                schema.AddIf((reader.ReadUInt64() & 1) != 0, "CASESENSITIVE");
                string separator = Encoding.Latin1.GetString(reader.ReadString());
                schema.AddIf(separator != "\0", "SEPARATOR", separator);
                break;
            case FieldType.Vector:
                ReadVector(ref reader, schema);
                break;
            case FieldType.GeoShape:
                schema.Add(reader.Version >= CoordinatesVersion ? reader.ReadChoice("FLAT", "SPHERICAL") : "FLAT");
                break;
            case FieldType.Numeric or FieldType.Geo:
                break;
            default:
                throw new RecordFormatException($"an index has a field of the unknown type {type}");
        }

        schema.AddIf(options.HasFlag(FieldOptions.SuffixTrie), "WITHSUFFIXTRIE");
        schema.AddIf(options.HasFlag(FieldOptions.IndexEmpty), "INDEXEMPTY");
        schema.AddIf(options.HasFlag(FieldOptions.IndexMissing), "INDEXMISSING");
        schema.AddIf(options.HasFlag(FieldOptions.Sortable), "SORTABLE");
        schema.AddIf(options.HasFlag(FieldOptions.Sortable | FieldOptions.Unnormalized), "UNF");
        schema.AddIf(options.HasFlag(FieldOptions.NoIndex), "NOINDEX");
    }

    /// <summary>An SVS-VAMANA field becomes HNSW with default parameters, which answers the same queries.</summary>
    private static void ReadVector(ref RdbModuleReader reader, List<string> schema)
    {
        Skip(ref reader, reader.Version >= VectorBytesVersion ? 1 : 0);
        var algorithm = (Algorithm)reader.ReadUInt64();
        if (algorithm == Algorithm.Tiered)
        {
            algorithm = (Algorithm)reader.ReadUInt64();
            Skip(ref reader, 1);
        }

        List<string> parameters =
        [
            "TYPE", reader.ReadChoice("FLOAT32", "FLOAT64", "BFLOAT16", "FLOAT16", "INT8", "UINT8"), "DIM", $"{reader.ReadUInt64()}",
            "DISTANCE_METRIC", reader.ReadChoice("L2", "IP", "COSINE"),
        ];
        bool hasCapacity = reader.Version < EpsilonVersion;
        Skip(ref reader, reader.Version >= MultiValueVersion ? 1 : 0);
        switch (algorithm)
        {
            case Algorithm.Flat:
                Skip(ref reader, hasCapacity ? 2 : 0);
                break;
            case Algorithm.Hnsw:
                Skip(ref reader, hasCapacity ? 1 : 0);
                parameters.AddRange("M", $"{reader.ReadUInt64()}", "EF_CONSTRUCTION", $"{reader.ReadUInt64()}", "EF_RUNTIME", $"{reader.ReadUInt64()}");
                if (reader.Version >= EpsilonVersion && reader.ReadNumber() is not "0" and var epsilon)
                {
                    parameters.AddRange("EPSILON", epsilon);
                }

                Skip(ref reader, reader.Version >= RerankVersion ? 1 : 0);
                break;
            case Algorithm.Svs:
                Skip(ref reader, 5);
                reader.ReadDouble();
                break;
            default:
                throw new RecordFormatException($"an index has the unknown vector algorithm {algorithm}");
        }

        schema.AddRange([algorithm == Algorithm.Flat ? "FLAT" : "HNSW", $"{parameters.Count}", .. parameters]);
    }

    private static void Skip(ref RdbModuleReader reader, int integers)
    {
        for (int i = 0; i < integers; i++)
        {
            reader.ReadUInt64();
        }
    }
}
