using Marekvs.Hnsw;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Schema;

internal enum FieldType
{
    Text,
    Tag,
    Numeric,
    Geo,
    Vector,
}

/// <summary>A field of an index's schema.</summary>
internal sealed class FieldDefinition
{
    /// <summary>Its place in the schema, which names it in the stored rows.</summary>
    public required int Number { get; init; }

    /// <summary>What queries call it.</summary>
    public required string Name { get; init; }

    public required FieldSource Source { get; init; }

    public required FieldType Type { get; init; }

    public VectorOptions? Vector { get; init; }

    public double Weight { get; set; } = 1;

    /// <summary>Between the tags of one value.</summary>
    public char? Separator { get; set; }

    public FieldOptions Options { get; set; }

    public bool Has(FieldOptions option) => (Options & option) != 0;

    public string NormalizeTag(string tag) => Has(FieldOptions.CaseSensitive) ? tag : ByteText.ToLower(tag);
}

/// <summary>The options without an argument. Their names are the keywords, in the order of FT.INFO.</summary>
[Flags]
internal enum FieldOptions
{
    None = 0,
    CaseSensitive = 1 << 0,
    Sortable = 1 << 1,
    Unf = 1 << 2,
    NoStem = 1 << 3,
    WithSuffixTrie = 1 << 4,
    IndexEmpty = 1 << 5,
    IndexMissing = 1 << 6,
    NoIndex = 1 << 7,
    Phonetic = 1 << 8,
}

/// <param name="Space">Type, dimensions and metric.</param>
/// <param name="IsHnsw">Otherwise FLAT.</param>
/// <param name="M">Links of a node in the graph.</param>
/// <param name="EfConstruction">The beam of an insert.</param>
/// <param name="EfRuntime">The default beam of a query.</param>
/// <param name="Epsilon">How far beyond its radius a range query looks.</param>
internal sealed record VectorOptions(VectorSpace Space, bool IsHnsw, int M, int EfConstruction, int EfRuntime, double Epsilon)
{
    public const int EfMax = 1_000_000;

    public static IReadOnlyDictionary<string, VectorMetric> Metrics { get; } = new Dictionary<string, VectorMetric>(StringComparer.OrdinalIgnoreCase)
    {
        ["COSINE"] = VectorMetric.Cosine,
        ["L2"] = VectorMetric.L2,
        ["IP"] = VectorMetric.InnerProduct,
    };
}
