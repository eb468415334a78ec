using Marekvs.Abstractions;
using Marekvs.Modules.Search.Distribution;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;

namespace Marekvs.Modules.Search.Commands;

/// <summary>The reply of FT.INFO. Libraries rebuild their schema from it, so names and nesting are Redis's.</summary>
/// <remarks>node-redis 4, which LangChain.js uses, reads it by position, and fails on a shorter reply. The order is that of Redis Stack 6.2.</remarks>
internal static class IndexInfo
{
    /// <summary>These and the averages measure Redis's structures in memory, which an index on disk does not have.</summary>
    private static readonly string[] MemorySizes =
    [
        "inverted_sz_mb", "vector_index_sz_mb", "total_inverted_index_blocks", "offset_vectors_sz_mb", "doc_table_size_mb", "sortable_values_size_mb",
        "key_table_size_mb",
    ];

    private static readonly string[] MemoryAverages = ["bytes_per_record_avg", "offsets_per_term_avg", "offset_bits_per_record_avg"];

    public static (string, object?)[] Describe(IndexDefinition index, IndexStatistics statistics, int cursors, bool isResp3) =>
    [
        ("index_name", index.Name),
        ("index_options", Keywords(index.Options)),
        ("index_definition", DefinitionOf(index)),
        ("attributes", index.Fields.Select(field => AttributeOf(field, isResp3)).ToArray()),
        ("num_docs", statistics.Documents),
        ("max_doc_id", statistics.LastDocument),
        ("num_terms", statistics.Words),
        ("num_records", statistics.Postings),
        .. Array.ConvertAll(MemorySizes, static name => (name, (object?)0.0)),
        ("records_per_doc_avg", statistics.Postings / (double)Math.Max(1, statistics.Documents)),
        .. Array.ConvertAll(MemoryAverages, static name => (name, (object?)0.0)),
        ("hash_indexing_failures", statistics.Failures),
        ("indexing", statistics.Scanned < 1 ? 1 : 0),
        ("percent_indexed", statistics.Scanned),
        ("gc_stats", ReplyWriter.Map()),
        ("cursor_stats", ReplyWriter.Map(("global_total", cursors), ("index_capacity", Limits.SearchCursorsMax))),
        .. index.Stopwords == Tokenizer.DefaultStopwords ? [] : ReplyWriter.Map(("stopwords_list", index.Stopwords.ToArray())),
        ("Index Errors", ReplyWriter.Map(
            ("indexing failures", statistics.Failures),
            ("last indexing error", statistics.LastError.Length > 0 ? statistics.LastError : "N/A"),
            ("last indexing error key", statistics.LastErrorKey.Length > 0 ? statistics.LastErrorKey : "N/A"))),
    ];

    private static string[] Keywords<T>(T options)
        where T : struct, Enum => [.. Enum.GetValues<T>().Skip(1).Where(option => options.HasFlag(option)).Select(static option => option.ToString().ToUpperInvariant())];

    private static (string, object?)[] DefinitionOf(IndexDefinition index) => Array.FindAll(
        ReplyWriter.Map(
            ("key_type", index.IsJson ? "JSON" : "HASH"),
            ("prefixes", index.Prefixes.ToArray()),
            ("filter", index.Filter?.Text),
            ("default_language", index.Language == "english" ? null : index.Language),
            ("language_field", index.LanguageField?.Identifier),
            ("default_score", index.Score),
            ("score_field", index.ScoreField?.Identifier),
            ("payload_field", index.PayloadField?.Identifier)),
        static pair => pair.Item2 is not null);

    /// <summary>RESP2 has the flags as single words after the pairs.</summary>
    private static object AttributeOf(FieldDefinition field, bool isResp3)
    {
        (string Name, object? Value)[] pairs =
        [
            ("identifier", field.Source.Identifier),
            ("attribute", field.Name),
            ("type", field.Type.ToString().ToUpperInvariant()),
            .. field.Type switch
            {
                FieldType.Text => ReplyWriter.Map(("WEIGHT", field.Weight)),
                FieldType.Tag => ReplyWriter.Map(("SEPARATOR", field.Separator?.ToString() ?? "")),
                FieldType.Vector => VectorOf(field.Vector!),
                _ => [],
            },
        ];
        string[] flags = Keywords(field.Options & ~FieldOptions.Phonetic);
        return isResp3 ? ReplyWriter.Map([.. pairs, ("flags", flags)]) : ReplyWriter.List([.. pairs.SelectMany(static pair => ReplyWriter.List(pair.Name, pair.Value)), .. flags]);
    }

    private static (string, object?)[] VectorOf(VectorOptions vector) =>
    [
        ("algorithm", vector.IsHnsw ? "HNSW" : "FLAT"),
        ("data_type", vector.Space.Type.ToString().ToUpperInvariant()),
        ("dim", vector.Space.Dimensions),
        ("distance_metric", VectorOptions.Metrics.First(metric => metric.Value == vector.Space.Metric).Key),
        .. vector.IsHnsw ? ReplyWriter.Map(("M", vector.M), ("ef_construction", vector.EfConstruction), ("ef_runtime", vector.EfRuntime)) : [],
    ];
}
