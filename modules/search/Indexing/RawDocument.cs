using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>What an index needs of a key. It is copied under the key's lock, and interpreted afterwards.</summary>
internal sealed class RawDocument
{
    private readonly Dictionary<FieldSource, string[]> _values = new(ReferenceEqualityComparer.Instance);
    private long _deadline;
    private string? _failure;

    /// <returns>Null if the key has another type, or none.</returns>
    public static RawDocument? Read(IndexDefinition index, Key key)
    {
        if (!index.HasTypeOf(key))
        {
            return null;
        }

        var raw = new RawDocument { _deadline = key.Deadline };
        try
        {
            long bytes = 0;
            foreach (FieldSource source in index.Fields.Select(static field => field.Source).Concat(index.FilterSources.Select(static one => one.Source))
                .Append(index.LanguageField).Append(index.ScoreField).OfType<FieldSource>())
            {
                bytes += (raw._values[source] = source.Read(key, ref raw._deadline)).Sum(static value => (long)value.Length);
                if (bytes > Limits.SearchDocumentBytesMax)
                {
                    throw new FormatException($"the indexed values have more than {Limits.SearchDocumentBytesMax} bytes");
                }
            }

            // A hash ends with its last field. If none is indexed, any other tells when to look again.
            if (!index.IsJson && raw._values.Values.All(static values => values.Length == 0) && key.Scan(key.Type!.Fields!) is var fields && fields.MoveNext())
            {
                raw._deadline = Math.Min(raw._deadline, fields.Value.Deadline);
            }
        }
        catch (FormatException e)
        {
            raw._failure = e.Message;
        }

        return raw;
    }

    /// <returns>Null if the index's filter leaves it out.</returns>
    /// <exception cref="FormatException">It cannot be indexed.</exception>
    public ParsedDocument? Parse(IndexDefinition index, string name)
    {
        if (_failure is not null)
        {
            throw new FormatException(_failure);
        }

        if (!PassesFilter(index, name))
        {
            return null;
        }

        string language = FirstOf(index.LanguageField) is { } named && ByteText.ToLower(named) is var lower && Stemmers.IsLanguage(lower) ? lower : index.Language;
        double score = FirstOf(index.ScoreField) is { } text && ByteText.TryParseNumber(text, out double given) && double.IsFinite(given) ? given : index.Score;
        return new ParsedDocument([.. index.Fields.Select(field => FieldValues.Parse(field, _values[field.Source]))], language, score, _deadline);
    }

    private string? FirstOf(FieldSource? source) => source?.FirstOf(_values[source]);

    private bool PassesFilter(IndexDefinition index, string name)
    {
        if (index.Filter is not (_, { } filter))
        {
            return true;
        }

        var row = new Row { [IndexDefinition.KeyProperty] = name };
        index.FilterSources.ForEach(one => row[one.Property] = FirstOf(one.Source));
        try
        {
            return filter.Evaluate(row).IsTrue;
        }
        catch (QueryException e)
        {
            throw new FormatException(e.Message, e);
        }
    }
}

/// <param name="Columns">The values of each field; null for one that it lacks.</param>
/// <param name="Language">For its stems.</param>
/// <param name="Score">Its own weight.</param>
/// <param name="Deadline">When to read it again.</param>
internal sealed record ParsedDocument(Value[]?[] Columns, string Language, double Score, long Deadline);
