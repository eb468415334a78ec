using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// Which space of keys each database stands for, the same on all nodes: what SWAPDB changes. See <see cref="SwapLog"/>.
/// </summary>
internal sealed class SwappedDatabases : IDatabaseSwaps
{
    public const string MapName = "databases";

    private readonly ISharedMap _map;
    private readonly ILogger _logger;
    private Keyspace? _keyspace;

    public SwappedDatabases(ISharedMaps maps, ILogger logger)
    {
        (_map, _logger) = (maps.Open(MapName), logger);
        _map.OnChange(Follow);
    }

    /// <summary>The data is open.</summary>
    public void Open(Keyspace keyspace)
    {
        Volatile.Write(ref _keyspace, keyspace);
        Follow();
    }

    /// <summary>Swaps two databases; all shards are entered.</summary>
    /// <returns>Ends when the connected nodes have swapped them too.</returns>
    /// <exception cref="SharedMapException">Nothing has changed.</exception>
    public Task Swap(int first, int second)
    {
        Task known = _map.Change(ReadLog().Append(first, second, _keyspace!.Clock.NowMilliseconds, _keyspace.Origin.Node));
        Follow();
        return known;
    }

    /// <summary>As <see cref="Swap"/>, for a transaction that has happened: when the disk refuses, the databases are
    /// swapped on this node until it stops or the next swap comes.</summary>
    public Task SwapCommitted(int first, int second)
    {
        try
        {
            return Swap(first, second);
        }
        catch (SharedMapException e)
        {
            _logger.LogError("The database swap is neither replicated nor persisted: {Reason}", e.Message);
            _keyspace!.MapDatabases(() => Swapped(first, second));
            return Task.CompletedTask;
        }
    }

    private int[] Swapped(int first, int second)
    {
        int[] spaces = _keyspace!.MapOfDatabases;
        (spaces[first], spaces[second]) = (spaces[second], spaces[first]);
        return spaces;
    }

    private SwapLog ReadLog() => new(_map.Entries, _keyspace!.Databases);

    private void Follow() => Volatile.Read(ref _keyspace)?.MapDatabases(() => ReadLog().Spaces);
}
