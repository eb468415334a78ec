using System.Collections.Concurrent;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>The maps that this node shares with others; each is a file in one directory.</summary>
internal sealed class SharedMaps(TimeProvider time, ILogger logger) : ISharedMaps, IPeerQuestions, IDisposable
{
    private const int NameLengthMax = 32;

    private readonly Lock _opening = new();
    private readonly ConcurrentDictionary<string, SharedMap> _maps = new(StringComparer.Ordinal);
    private MapExchange? _exchange;
    private string? _directory;
    private ushort _node;

    public IEnumerable<SharedMap> All => _maps.Values;

    string IPeerQuestions.Name => MapExchange.Name;

    public ISharedMap Open(string name)
    {
        if (!IsName(name))
        {
            throw new ArgumentException("the name of a shared map is small letters, digits and hyphens", nameof(name));
        }

        return Find(name);
    }

    /// <summary>Opens a map whose entries must take effect whoever writes them, as a restore does.</summary>
    /// <param name="name">The map.</param>
    /// <param name="changed">Called after every change, local ones included; calls may overlap.</param>
    public ISharedMap Follow(string name, Action changed)
    {
        SharedMap map = Find(name);
        map.OnChange(changed);
        map.ChangedLocally += changed;
        return map;
    }

    /// <summary>Reads one map ahead of <see cref="Load"/>, which must still come before any change.</summary>
    /// <exception cref="IOException">It cannot be read, or is damaged.</exception>
    public void Preload(string name, string directory, ushort node) => Find(name).Load(Path.Combine(directory, name), node);

    /// <summary>The map that another node speaks of; null when there can be none. Modules may differ between nodes, and
    /// what one does not use it keeps for the others.</summary>
    public SharedMap? TryFind(ReadOnlySpan<byte> name)
    {
        string text = Encoding.ASCII.GetString(name);
        return IsName(text) && (_maps.ContainsKey(text) || _maps.Count < Limits.SharedMapsMax) ? Find(text) : null;
    }

    /// <summary>The data directory is there.</summary>
    /// <param name="directory">Where the files are.</param>
    /// <param name="node">This node's number.</param>
    /// <exception cref="IOException">One cannot be read, or is damaged.</exception>
    public void Load(string directory, ushort node)
    {
        lock (_opening)
        {
            (_directory, _node) = (directory, node);
            foreach (SharedMap map in All)
            {
                map.Load(PathOf(map.Name), node);
            }
        }
    }

    /// <summary>There are other nodes.</summary>
    /// <param name="router">The way to them.</param>
    public void Connect(ICommandRouter router)
    {
        Volatile.Write(ref _exchange, new MapExchange(this, router, _node, time, logger));
        Compare();
    }

    /// <summary>Other nodes may be connected now; from any thread.</summary>
    public void Compare() => Volatile.Read(ref _exchange)?.Compare();

    /// <summary>Ends when a map has all that the connected nodes had of it.</summary>
    public Task CatchUpAsync(string name) => Volatile.Read(ref _exchange)?.CatchUpAsync(Find(name)) ?? Task.CompletedTask;

    Task<byte[]?> IPeerQuestions.AnswerAsync(IReadOnlyList<byte[]> arguments) =>
        Volatile.Read(ref _exchange)?.AnswerAsync(arguments) ?? Task.FromResult<byte[]?>(null);

    public void Dispose() => _exchange?.Dispose();

    private static bool IsName(string name) => name.Length is > 0 and <= NameLengthMax &&
        name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');

    private string PathOf(string name) => Path.Combine(_directory!, name);

    private SharedMap Find(string name)
    {
        if (_maps.TryGetValue(name, out SharedMap? known))
        {
            return known;
        }

        lock (_opening)
        {
            return _maps.GetOrAdd(name, _ =>
            {
                var map = new SharedMap(name, time, logger)
                {
                    Spread = (changed, changes) =>
                        Volatile.Read(ref _exchange)?.SpreadAsync(changed, changes) ?? Task.CompletedTask,
                };
                if (_directory is not null)
                {
                    map.Load(PathOf(name), _node);
                }

                return map;
            });
        }
    }
}
