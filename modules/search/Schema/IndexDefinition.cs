using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Expressions;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Schema;

/// <summary>What FT.CREATE and FT.ALTER have said about an index. It does not change once it is parsed.</summary>
internal sealed class IndexDefinition
{
    public const string KeyProperty = "__key";

    public required string Name { get; init; }

    /// <summary>Tells it from earlier indexes of the same name.</summary>
    public required long Id { get; init; }

    /// <summary>Unix milliseconds.</summary>
    public required long CreatedAt { get; init; }

    /// <summary>The stored form; see <see cref="DefinitionParser"/>.</summary>
    public required byte[] Encoded { get; init; }

    /// <summary>Null for an index of hashes.</summary>
    public DocumentForm? Documents { get; set; }

    public bool IsJson => Documents is not null;

    public IReadOnlyList<string> Prefixes { get; set; } = [""];

    public (string Text, Expression Expression)? Filter { get; set; }

    public string Language { get; set; } = "english";

    public double Score { get; set; } = 1;

    public FieldSource? LanguageField { get; set; }

    public FieldSource? ScoreField { get; set; }

    public FieldSource? PayloadField { get; set; }

    public IReadOnlySet<string> Stopwords { get; set; } = Tokenizer.DefaultStopwords;

    public IndexOptions Options { get; set; }

    /// <summary>Whether the latest of its commands leaves existing keys alone.</summary>
    public bool SkipsScan { get; set; }

    /// <summary>The idle time after which it is dropped with its documents; 0 for never.</summary>
    public long TemporarySeconds { get; set; }

    public OrderedDictionary<string, FieldDefinition> FieldsByName { get; } = new(StringComparer.Ordinal);

    public IReadOnlyList<FieldDefinition> Fields => FieldsByName.Values;

    /// <summary>Whether the suffixes of words are indexed. Only FT.CREATE decides that, since all text fields share their words.</summary>
    public bool HasWordSuffixes { get; set; }

    /// <summary>Where the properties of <see cref="Filter"/> come from, but for the key's name.</summary>
    public List<(string Property, FieldSource Source)> FilterSources { get; } = [];

    public bool Has(IndexOptions option) => (Options & option) != 0;

    public FieldDefinition? Find(string name) => FieldsByName.TryGetValue(name, out FieldDefinition? field) ? field : null;

    /// <summary>The source of a field of the schema, or of any other field or path.</summary>
    public FieldSource SourceOf(string name) => Find(name)?.Source ?? FieldSource.Of(name, Documents);

    public bool Covers(string key)
    {
        for (int i = 0; i < Prefixes.Count; i++)
        {
            if (key.StartsWith(Prefixes[i], StringComparison.Ordinal))
            {
                return true;
            }
        }

        return false;
    }

    public bool HasTypeOf(Key key) => key.Type is { } type && (IsJson ? type.Documents is not null : type.Fields is not null);

    /// <summary>The value by which a field is sorted and grouped. Redis keeps sortable strings of hashes in lower case.</summary>
    public Value Normalize(FieldDefinition field, Value value) =>
        value.Text is { } text && !IsJson && field.Has(FieldOptions.Sortable) && !field.Has(FieldOptions.Unf | FieldOptions.CaseSensitive)
            ? ByteText.ToLower(text)
            : value;
}

/// <summary>The options without an argument. Their names are the keywords.</summary>
[Flags]
internal enum IndexOptions
{
    None = 0,
    NoFreqs = 1 << 0,
    NoFields = 1 << 1,
    NoOffsets = 1 << 2,
    NoHl = 1 << 3,
    MaxTextFields = 1 << 4,
}
