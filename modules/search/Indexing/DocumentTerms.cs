using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>
/// The postings of some fields of a document. Only those of text have a payload:
/// <code>varint words in the document | { varint field | varint count | [ count varints: distances between positions ] }</code>
/// </summary>
internal sealed class DocumentTerms(IndexDefinition index, int termsMax)
{
    /// <summary>Between the values of an array, so that a phrase does not span two.</summary>
    private const int PositionGap = 100;

    private readonly Dictionary<Term, List<(int Field, int Position)>> _occurrences = [];

    public Dictionary<Term, byte[]> Postings { get; } = [];

    public long Length { get; private set; }

    public long FrequencyMax { get; private set; }

    /// <param name="columns">The values of the first so many fields.</param>
    /// <param name="language">For stems.</param>
    /// <param name="isWanted">By field; the same for all text fields.</param>
    /// <exception cref="FormatException">There are too many terms.</exception>
    public DocumentTerms Add(Value[]?[] columns, string language, bool[] isWanted)
    {
        Postings[Term.AllDocuments] = [];
        foreach (FieldDefinition field in index.Fields.Take(columns.Length).Where(field => isWanted[field.Number] && !field.Has(FieldOptions.NoIndex)))
        {
            if (columns[field.Number] is not { } values)
            {
                AddIf(field.Has(FieldOptions.IndexMissing), Term.Missing(field));
            }
            else if (field.Type == FieldType.Text)
            {
                AddText(field, values, language);
            }
            else if (field.Type != FieldType.Vector)
            {
                foreach (string text in values.SelectMany(value => Term.Of(field, value)))
                {
                    AddIf(true, new Term(field.Number, text));
                }
            }
        }

        var payload = new RecordWriter();
        foreach ((Term term, List<(int Field, int Position)> occurrences) in _occurrences)
        {
            FrequencyMax = Math.Max(FrequencyMax, term.List == Term.Words ? occurrences.Count : 0);
            Postings[term] = Encode(occurrences, payload);
        }

        return this;
    }

    private void AddText(FieldDefinition field, Value[] values, string language)
    {
        int position = 0;
        foreach (string text in values.Select(static value => value.Text!))
        {
            AddIf(text.Length == 0 && field.Has(FieldOptions.IndexEmpty), Term.EmptyText(field));
            foreach (string word in Tokenizer.Split(text).Select(static token => token.Word).Where(word => !index.Stopwords.Contains(word)))
            {
                (int, int) place = (field.Number, ++position);
                Length++;
                AddOccurrence(new Term(Term.Words, word), place);
                if (!field.Has(FieldOptions.NoStem) && Tokenizer.Stem(language, word) is var stem && stem != word)
                {
                    AddOccurrence(new Term(Term.Stems, stem), place);
                }

                if (field.Has(FieldOptions.Phonetic) && Metaphone.KeyOf(word) is { Length: > 0 } sound)
                {
                    AddOccurrence(new Term(Term.Sounds, sound), place);
                }
            }

            position += PositionGap;
        }
    }

    private void AddOccurrence(Term term, (int Field, int Position) place)
    {
        (CollectionsMarshal.GetValueRefOrAddDefault(_occurrences, term, out _) ??= []).Add(place);
        CheckCount();
    }

    private void AddIf(bool condition, Term term)
    {
        if (condition)
        {
            Postings[term] = [];
            CheckCount();
        }
    }

    private void CheckCount()
    {
        if (Postings.Count + _occurrences.Count > termsMax)
        {
            throw new FormatException($"the document has more than {termsMax} distinct terms");
        }
    }

    private byte[] Encode(List<(int Field, int Position)> occurrences, RecordWriter payload)
    {
        payload.Clear();
        payload.WriteLength((int)Length);
        for (int first = 0, end = 0; first < occurrences.Count; first = end)
        {
            while (end < occurrences.Count && occurrences[end].Field == occurrences[first].Field)
            {
                end++;
            }

            payload.WriteLength(occurrences[first].Field);
            payload.WriteLength(end - first);
            for (int i = first; i < end && !index.Has(IndexOptions.NoOffsets); i++)
            {
                payload.WriteLength(occurrences[i].Position - (i == first ? 0 : occurrences[i - 1].Position));
            }
        }

        return payload.ToArray();
    }
}
