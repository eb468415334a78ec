using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Search.Catalog;

/// <summary>Changes the definitions that all nodes share. Each method returns the task that ends when the connected nodes have the change.</summary>
internal sealed class IndexCatalog
{
    private readonly ISharedMap _map;
    private readonly DefinitionParser _parser;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _changing = new();
    private readonly Lock _reading = new();
    private volatile CatalogSnapshot _current;

    public IndexCatalog(ISharedMaps maps, DefinitionParser parser, TimeProvider time, ILogger logger)
    {
        (_map, _parser, _time, _logger) = (maps.Open("search"), parser, time, logger);
        _current = new CatalogSnapshot(new Dictionary<byte[], byte[]>(), Parse);
        _map.OnChange(() => Changed?.Invoke());
    }

    /// <summary>Raised before a change is acknowledged, here or to the node that made it.</summary>
    public event Action? Changed;

    public CatalogSnapshot Current
    {
        get
        {
            if (!ReferenceEquals(_current.Source, _map.Entries))
            {
                lock (_reading)
                {
                    _current = ReferenceEquals(_current.Source, _map.Entries) ? _current : new CatalogSnapshot(_map.Entries, Parse);
                }
            }

            return _current;
        }
    }

    private long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <inheritdoc cref="ISharedMap.Refresh"/>
    public Task Refresh() => _map.Refresh();

    /// <summary>Runs the commands that an RDB file stands for. They replace indexes of the same name; one that this node refuses is logged.</summary>
    /// <param name="commands">FT.CREATE, FT.ALIASADD, FT.SYNUPDATE and FT.DICTADD.</param>
    public void Import(IReadOnlyList<byte[][]> commands)
    {
        foreach (string[] command in commands.Select(static command => Array.ConvertAll(command, static word => ByteText.Of(word))))
        {
            try
            {
                _ = command is ["FT.CREATE", var name, ..] && Current.Indexes.TryGetValue(name, out IndexDefinition? old) ? Drop(old) : null;
                _ = command[0] switch
                {
                    "FT.CREATE" => Create(command[1..]),
                    "FT.ALIASADD" => SetAlias(command[1], command[2], mayReplace: true),
                    "FT.SYNUPDATE" => AddSynonyms(command[1], command[2], command[3..]),
                    _ => ChangeDictionary(command[1], command[2..], adds: true, out _),
                };
            }
            catch (QueryException e)
            {
                _logger.LogWarning("{Command} {Name} of the imported data is left out: {Reason}", command[0], ByteText.ToUnicode(command[1]), e.Message);
            }
        }
    }

    /// <param name="args">Those of FT.CREATE.</param>
    /// <param name="check">May refuse the definition.</param>
    public Task Create(string[] args, Action<IndexDefinition>? check = null) => Change((catalog, changes) =>
    {
        IndexDefinition index = catalog.Indexes.ContainsKey(args[0]) ? throw Errors.IndexExists
            : catalog.Indexes.Count >= Limits.SearchIndexesMax ? throw Errors.TooMany("indexes", Limits.SearchIndexesMax)
            : _parser.Create(args, BinaryPrimitives.ReadInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(long))), Now);
        check?.Invoke(index);
        changes[new CatalogEntry(CatalogEntry.Index, index.Name)] = index.Encoded;
    });

    /// <param name="args">Those of FT.ALTER.</param>
    public Task Alter(string[] args) => Change((catalog, changes) =>
    {
        IndexDefinition index = catalog.Find(args[0]) ?? throw Errors.NoIndexToDescribe;
        changes[new CatalogEntry(CatalogEntry.Index, index.Name)] = _parser.Alter(index, args[1..]).Encoded;
    });

    /// <summary>Does nothing if another index has its name by now.</summary>
    public Task Drop(IndexDefinition index) => Change((catalog, changes) =>
    {
        string owner = CatalogEntry.OwnerOf(index);
        foreach ((CatalogEntry entry, byte[] value) in catalog.Entries)
        {
            if (entry.Kind switch
            {
                CatalogEntry.Index => catalog.Indexes.GetValueOrDefault(entry.Owner)?.Id == index.Id,
                CatalogEntry.Alias => ByteText.Of(value) == owner,
                CatalogEntry.Synonym or CatalogEntry.Deadline => entry.Owner == owner,
                _ => false,
            })
            {
                changes[entry] = null;
            }
        }
    });

    /// <summary>Drops everything but the settings.</summary>
    /// <remarks>The shortcut keeps the first flush of a node without indexes from waiting for the JIT.</remarks>
    public Task Clear() => _map.Entries.Count == 0 ? Task.CompletedTask : Change(static (catalog, changes) =>
    {
        foreach (CatalogEntry entry in catalog.Entries.Keys.Where(static entry => entry.Kind != CatalogEntry.Setting))
        {
            changes[entry] = null;
        }
    });

    public Task SetAlias(string alias, string index, bool mayReplace) => Change((catalog, changes) => changes[new CatalogEntry(CatalogEntry.Alias, alias)] =
        catalog.Indexes.GetValueOrDefault(index) is not { } target ? throw new QueryException("Unknown index name (or name is an alias itself)")
        : !mayReplace && catalog.Aliases.ContainsKey(alias) ? throw new QueryException("Alias already exists")
        : catalog.Indexes.ContainsKey(alias) ? throw Errors.Of("Alias conflicts with an existing index name")
        : CatalogEntry.OwnerOf(target).ToBytes());

    public Task RemoveAlias(string alias) => Change((catalog, changes) =>
        changes[new CatalogEntry(CatalogEntry.Alias, alias)] = catalog.Aliases.ContainsKey(alias) ? null : throw new QueryException("Alias does not exist"));

    public Task AddSynonyms(string index, string group, IEnumerable<string> terms) => Change((catalog, changes) =>
    {
        string owner = CatalogEntry.OwnerOf(catalog.Find(index) ?? throw Errors.NoIndexToDescribe);
        foreach (string term in terms)
        {
            changes[new CatalogEntry(CatalogEntry.Synonym, owner, $"{ByteText.ToLower(term)}\0{group}")] =
                term.Contains('\0', StringComparison.Ordinal) ? throw Errors.Of("A synonym cannot contain a zero byte") : [];
        }
    });

    /// <param name="dictionary">Its name.</param>
    /// <param name="terms">To add, or to remove.</param>
    /// <param name="adds">Which of the two.</param>
    /// <param name="count">How many that has changed.</param>
    public Task ChangeDictionary(string dictionary, IEnumerable<string> terms, bool adds, out int count)
    {
        int changed = 0;
        Task shared = Change((catalog, changes) =>
        {
            foreach (CatalogEntry entry in terms.Select(term => new CatalogEntry(CatalogEntry.DictionaryTerm, dictionary, term)).Where(entry => catalog.Entries.ContainsKey(entry) != adds))
            {
                changes[entry] = adds ? [] : null;
            }

            changed = changes.Count;
        });
        count = changed;
        return shared;
    }

    public Task Configure(string name, string value) => Change((_, changes) =>
    {
        (name, value) = SearchSettings.Check(name, value);
        changes[new CatalogEntry(CatalogEntry.Setting, name)] = value.ToBytes();
    });

    /// <summary>Postpones the end of a temporary index. It adds a margin, so that most uses change nothing.</summary>
    public void NoteUse(IndexDefinition index)
    {
        long idle = index.TemporarySeconds * 1000;
        if (idle > 0 && Current.DeadlineOf(index) < Now + idle)
        {
            string deadline = (Now + idle + Math.Max(1000, idle / 10)).ToString(CultureInfo.InvariantCulture);
            _ = Change((_, changes) => changes[new CatalogEntry(CatalogEntry.Deadline, CatalogEntry.OwnerOf(index))] = deadline.ToBytes());
        }
    }

    private Task Change(Action<CatalogSnapshot, Dictionary<CatalogEntry, byte[]?>> decide)
    {
        lock (_changing)
        {
            Dictionary<CatalogEntry, byte[]?> changes = [];
            decide(Current, changes);
            if (changes.Count == 0)
            {
                return Task.CompletedTask;
            }

            try
            {
                Task shared = _map.Change(changes.ToDictionary(static change => change.Key.ToKey(), static change => change.Value));
                Changed?.Invoke();
                return shared;
            }
            catch (SharedMapException e)
            {
                throw new QueryException($"ERR {e.Message}");
            }
        }
    }

    private IndexDefinition? Parse(string name, byte[] encoded)
    {
        try
        {
            return _current.Indexes.GetValueOrDefault(name) is { } known && known.Encoded.AsSpan().SequenceEqual(encoded) ? known : _parser.Read(encoded);
        }
        catch (Exception e) when (e is QueryException or RecordFormatException)
        {
            _logger.LogError("This node cannot use the search index {Index}: {Reason}", ByteText.ToUnicode(name), e.Message);
            return null;
        }
    }
}
