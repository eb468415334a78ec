using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;

namespace Marekvs.Modules.Search.Queries;

/// <summary>Finds the terms that a word of a query stands for.</summary>
internal sealed class WordExpander(IndexDefinition index, string language, Synonyms synonyms)
{
    /// <summary>Each with the fields in which it counts; null for all.</summary>
    public IEnumerable<(Term Term, IReadOnlyList<FieldDefinition>? Fields)> Expand(WordNode node)
    {
        yield return (new Term(Term.Words, node.Word), node.Fields);
        if (node.IsVerbatim)
        {
            yield break;
        }

        FieldDefinition[] searched = [.. (node.Fields ?? index.Fields).Where(static field => field.Type == FieldType.Text)];
        FieldDefinition[] stemmed = Array.FindAll(searched, static field => !field.Has(FieldOptions.NoStem));
        if (stemmed.Length > 0)
        {
            string stem = Tokenizer.Stem(language, node.Word);
            yield return (new Term(Term.Stems, stem), node.Fields);
            if (stem != node.Word)
            {
                yield return (new Term(Term.Words, stem), stemmed.Length == searched.Length ? node.Fields : stemmed);
            }
        }

        if (node.IsPhonetic && Array.Exists(searched, static field => field.Has(FieldOptions.Phonetic)) && Metaphone.KeyOf(node.Word) is { Length: > 0 } sound)
        {
            yield return (new Term(Term.Sounds, sound), node.Fields);
        }

        foreach (string synonym in synonyms.Of(node.Word))
        {
            yield return (new Term(Term.Words, synonym), node.Fields);
        }
    }

    /// <summary>A test of whether a query looks for a word of a field.</summary>
    public Func<string, bool> MatchesIn(QueryNode query, FieldDefinition field)
    {
        HashSet<Term> terms = [.. query.Texts.OfType<WordNode>().SelectMany(Expand).Where(one => one.Fields?.Contains(field) != false).Select(static one => one.Term)];
        TermPattern[] patterns = [.. query.Texts.OfType<WordPatternNode>().Where(node => node.Fields?.Contains(field) != false).Select(static node => node.Pattern)];
        return word => !index.Stopwords.Contains(word) && (
            terms.Contains(new Term(Term.Words, word)) ||
            (!field.Has(FieldOptions.NoStem) && terms.Contains(new Term(Term.Stems, Tokenizer.Stem(language, word)))) ||
            (field.Has(FieldOptions.Phonetic) && terms.Contains(new Term(Term.Sounds, Metaphone.KeyOf(word)))) ||
            Array.Exists(patterns, pattern => pattern.Matches(word)));
    }
}
