using System.Collections.Concurrent;
using System.Globalization;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Catalog;

/// <summary>The indexes, aliases, synonyms, dictionaries and settings at one moment.</summary>
internal sealed class CatalogSnapshot
{
    private readonly ILookup<(char Kind, string Owner), string> _items;
    private readonly Dictionary<string, IndexDefinition> _indexes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<long, Synonyms> _synonyms = new();

    /// <param name="entries">Those of the shared map.</param>
    /// <param name="parse">Yields null for a definition that this node cannot use.</param>
    public CatalogSnapshot(IReadOnlyDictionary<byte[], byte[]> entries, Func<string, byte[], IndexDefinition?> parse)
    {
        Source = entries;
        Entries = entries.ToDictionary(static entry => CatalogEntry.Read(entry.Key), static entry => entry.Value);
        _items = Entries.Keys.ToLookup(static entry => (entry.Kind, entry.Owner), static entry => entry.Item);
        foreach ((string name, byte[] encoded) in OfKind(CatalogEntry.Index))
        {
            if (parse(name, encoded) is { } index)
            {
                _indexes[name] = index;
            }
        }

        var byId = _indexes.Values.DistinctBy(CatalogEntry.OwnerOf).ToDictionary(CatalogEntry.OwnerOf);
        Aliases = OfKind(CatalogEntry.Alias).Where(alias => byId.ContainsKey(ByteText.Of(alias.Value)))
            .ToDictionary(static alias => alias.Name, alias => byId[ByteText.Of(alias.Value)]);
        Settings = new SearchSettings(OfKind(CatalogEntry.Setting).ToDictionary(static setting => setting.Name, static setting => ByteText.Of(setting.Value)));
    }

    public IReadOnlyDictionary<byte[], byte[]> Source { get; }

    public IReadOnlyDictionary<CatalogEntry, byte[]> Entries { get; }

    public IReadOnlyDictionary<string, IndexDefinition> Indexes => _indexes;

    public IReadOnlyDictionary<string, IndexDefinition> Aliases { get; }

    public SearchSettings Settings { get; }

    /// <summary>By name or alias.</summary>
    public IndexDefinition? Find(string name) => _indexes.GetValueOrDefault(name) ?? Aliases.GetValueOrDefault(name);

    public IndexDefinition Require(string name) => Find(name) ?? throw Errors.NoSuchIndex(name);

    public IEnumerable<string> Dictionary(string name) => _items[(CatalogEntry.DictionaryTerm, name)];

    public Synonyms SynonymsOf(IndexDefinition index) => _synonyms.GetOrAdd(
        index.Id, static (_, state) => new Synonyms(state.Items[(CatalogEntry.Synonym, CatalogEntry.OwnerOf(state.Index))]), (Items: _items, Index: index));

    /// <summary>When a temporary index is dropped, in unix milliseconds.</summary>
    public long DeadlineOf(IndexDefinition index) =>
        Entries.TryGetValue(new CatalogEntry(CatalogEntry.Deadline, CatalogEntry.OwnerOf(index)), out byte[]? deadline)
            ? long.Parse(deadline, CultureInfo.InvariantCulture)
            : index.CreatedAt + (index.TemporarySeconds * 1000);

    private IEnumerable<(string Name, byte[] Value)> OfKind(char kind) => Entries.Where(entry => entry.Key.Kind == kind).Select(static entry => (entry.Key.Owner, entry.Value));
}

/// <summary>The synonym groups of an index. They apply when a query runs, and so also to documents that are older than they are.</summary>
internal sealed class Synonyms
{
    private readonly ILookup<string, string> _terms;

    /// <param name="items">Each is a term, a zero and a group.</param>
    public Synonyms(IEnumerable<string> items)
    {
        string[][] pairs = [.. items.Order(StringComparer.Ordinal).Select(static item => item.Split('\0', 2))];
        Groups = pairs.ToLookup(static pair => pair[0], static pair => pair[^1]);
        _terms = pairs.ToLookup(static pair => pair[^1], static pair => pair[0]);
    }

    /// <summary>By term.</summary>
    public ILookup<string, string> Groups { get; }

    public IEnumerable<string> Of(string word) => Groups[word].SelectMany(group => _terms[group]).Where(term => term != word).Distinct();
}
