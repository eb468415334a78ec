using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Expressions;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Schema;

/// <summary>
/// Reads the definition of an index. It is stored as the arguments of its commands, so that FT.ALTER only appends:
/// <code>id i64 | creation time i64 | the arguments of FT.CREATE | { those of an FT.ALTER }</code>
/// </summary>
/// <param name="findDocuments">The JSON type's paths; null if no module has them.</param>
internal sealed class DefinitionParser(Func<DocumentForm?> findDocuments)
{
    private const int ListLengthMax = 65_536;

    public static string ParseLanguage(string name) =>
        ByteText.ToLower(name) is var language && Stemmers.IsLanguage(language) ? language : throw Errors.Of($"Invalid language `{Errors.Shown(name)}`");

    /// <param name="args">Beginning with the index's name.</param>
    /// <param name="id">Random.</param>
    /// <param name="now">Unix milliseconds.</param>
    public IndexDefinition Create(string[] args, long id, long now)
    {
        var encoded = new RecordWriter();
        encoded.WriteInt64(id);
        encoded.WriteInt64(now);
        encoded.WriteTexts(args);
        return Read(encoded.ToArray());
    }

    /// <param name="index">As it is.</param>
    /// <param name="args">Those after the index's name.</param>
    public IndexDefinition Alter(IndexDefinition index, string[] args)
    {
        var encoded = new RecordWriter();
        encoded.WriteBytes(index.Encoded);
        encoded.WriteTexts(args);
        return Read(encoded.ToArray());
    }

    /// <exception cref="QueryException">The arguments are invalid.</exception>
    public IndexDefinition Read(byte[] encoded)
    {
        var reader = new RecordReader(encoded);
        (long id, long createdAt) = (reader.ReadInt64(), reader.ReadInt64());
        var args = new Arguments(reader.ReadTexts());
        var index = new IndexDefinition { Name = args.Next("the index"), Id = id, CreatedAt = createdAt, Encoded = encoded };
        ParseOptions(index, args);
        FieldParser.AddFields(index, args);
        index.HasWordSuffixes = index.Fields.Any(static field => field.Type == FieldType.Text && field.Has(FieldOptions.WithSuffixTrie));

        // Before the fields of FT.ALTER, which must not change what the filter means.
        index.FilterSources.AddRange((index.Filter?.Expression.Properties ?? [])
            .Where(static property => property != IndexDefinition.KeyProperty).Select(property => (property, index.SourceOf(property))));
        while (reader.Remaining > 0)
        {
            args = new Arguments(reader.ReadTexts());
            index.SkipsScan = args.Accept("SKIPINITIALSCAN");
            args.Expect("SCHEMA");
            args.Expect("ADD");
            FieldParser.AddFields(index, args);
        }

        return index;
    }

    private void ParseOptions(IndexDefinition index, Arguments args)
    {
        (string? language, string? score, string? payload) = (null, null, null);
        while (!args.Accept("SCHEMA"))
        {
            string option = args.HasMore ? args.Next("").ToUpperInvariant() : throw Errors.Of("No schema found");
            switch (option)
            {
                case "ON":
                    index.Documents = args.Accept("HASH") ? null
                        : args.Accept("JSON") ? findDocuments() ?? throw Errors.Of("an index of JSON documents needs the json module")
                        : throw Errors.Of("Invalid index type: expected HASH or JSON");
                    break;
                case "PREFIX":
                    index.Prefixes = args.Counted(option) is { Length: > 0 } prefixes ? prefixes : [""];
                    break;
                case "FILTER":
                    string filter = args.Next(option);
                    index.Filter = (filter, ExpressionParser.Parse(filter));
                    break;
                case "LANGUAGE":
                    index.Language = ParseLanguage(args.Next(option));
                    break;
                case "SCORE":
                    index.Score = args.Number(option, min: 0, max: 1);
                    break;
                case "LANGUAGE_FIELD":
                    language = args.Next(option);
                    break;
                case "SCORE_FIELD":
                    score = args.Next(option);
                    break;
                case "PAYLOAD_FIELD":
                    payload = args.Next(option);
                    break;
                case "STOPWORDS":
                    index.Stopwords = args.Counted(option, ListLengthMax).Select(ByteText.ToLower).ToHashSet(StringComparer.Ordinal);
                    break;
                case "TEMPORARY":
                    index.TemporarySeconds = args.Integer(option, min: 1);
                    break;
                case "INDEXALL":
                    // It asks for a list of all documents, which every index has.
                    _ = args.Accept("ENABLE") || args.Accept("DISABLE") ? 0 : throw Errors.Of("INDEXALL needs ENABLE or DISABLE");
                    break;
                case "SKIPINITIALSCAN":
                    index.SkipsScan = true;
                    break;
                case "NOFREQS" or "NOFIELDS" or "NOOFFSETS" or "NOHL" or "MAXTEXTFIELDS":
                    index.Options |= Enum.Parse<IndexOptions>(option, ignoreCase: true);
                    break;
                default:
                    throw Errors.Of($"Unknown argument `{Errors.Shown(option)}`");
            }
        }

        FieldSource? SourceOf(string? identifier) => identifier is null ? null : FieldSource.Of(identifier, index.Documents);
        (index.LanguageField, index.ScoreField, index.PayloadField) = (SourceOf(language), SourceOf(score), SourceOf(payload));
    }
}
