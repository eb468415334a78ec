using System.Collections.Frozen;
using Lucene.Net.Tartarus.Snowball;
using Lucene.Net.Tartarus.Snowball.Ext;

namespace Marekvs.Modules.Search.Text;

/// <summary>The Snowball stemmers, by Redis's names of the languages. Thread-safe.</summary>
/// <remarks>Stems are stored in indexes, so a version of the package that changes them needs a rebuild of the indexes.</remarks>
internal static class Stemmers
{
    private static readonly FrozenDictionary<string, ThreadLocal<SnowballProgram>> ByLanguage = new Dictionary<string, ThreadLocal<SnowballProgram>>
    {
        ["armenian"] = new(static () => new ArmenianStemmer()),
        ["basque"] = new(static () => new BasqueStemmer()),
        ["catalan"] = new(static () => new CatalanStemmer()),
        ["danish"] = new(static () => new DanishStemmer()),
        ["dutch"] = new(static () => new DutchStemmer()),
        ["english"] = new(static () => new EnglishStemmer()),
        ["finnish"] = new(static () => new FinnishStemmer()),
        ["french"] = new(static () => new FrenchStemmer()),
        ["german"] = new(static () => new GermanStemmer()),
        ["hungarian"] = new(static () => new HungarianStemmer()),
        ["irish"] = new(static () => new IrishStemmer()),
        ["italian"] = new(static () => new ItalianStemmer()),
        ["norwegian"] = new(static () => new NorwegianStemmer()),
        ["portuguese"] = new(static () => new PortugueseStemmer()),
        ["romanian"] = new(static () => new RomanianStemmer()),
        ["russian"] = new(static () => new RussianStemmer()),
        ["spanish"] = new(static () => new SpanishStemmer()),
        ["swedish"] = new(static () => new SwedishStemmer()),
        ["turkish"] = new(static () => new TurkishStemmer()),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    public static bool IsLanguage(string lowercaseName) => ByLanguage.ContainsKey(lowercaseName);

    /// <summary>The stem of a word, which is the word itself if nothing is removed.</summary>
    public static string Stem(string language, string lowercaseWord)
    {
        SnowballProgram stemmer = ByLanguage[language].Value!;
        stemmer.SetCurrent(lowercaseWord);
        stemmer.Stem();
        ReadOnlySpan<char> stem = stemmer.CurrentBuffer.AsSpan(0, stemmer.CurrentBufferLength);
        return stem.IsEmpty || stem.SequenceEqual(lowercaseWord) ? lowercaseWord : new string(stem);
    }
}
