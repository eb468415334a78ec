using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>One map: its state in memory and on disk. <see cref="MapExchange"/> brings it to other nodes.</summary>
internal sealed class SharedMap(string name, TimeProvider time, ILogger logger) : ISharedMap
{
    private readonly Lock _changing = new();
    private readonly Lock _telling = new();
    private readonly HybridClock _clock = new(time);
    private MapState _state = MapState.Empty;
    private Action<IReadOnlyCollection<byte[]>?> _changed = _ => { };
    private MapFile? _file;
    private ushort _node;

    public string Name => name;

    public MapState State => Volatile.Read(ref _state);

    public IReadOnlyDictionary<byte[], byte[]> Entries => State.Entries;

    /// <summary>Brings changes made here to the others; ends when they have them.</summary>
    public Func<SharedMap, MapState, Task> Spread { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Called after a change that was made through this object, before it is sent to other nodes.</summary>
    public Action? ChangedLocally { get; set; }

    /// <summary>The data directory is there.</summary>
    /// <param name="path">The map's file.</param>
    /// <param name="node">This node's number.</param>
    /// <exception cref="IOException">It cannot be read, or is damaged.</exception>
    public void Load(string path, ushort node)
    {
        lock (_telling)
        {
            lock (_changing)
            {
                var file = new MapFile(path, logger);
                MapState stored = file.Read();
                (_file, _node) = (file, node);
                _clock.Observe(stored.Newest);
                Volatile.Write(ref _state, stored);
            }

            TellChanged(keys: null);
        }
    }

    public Task Change(IReadOnlyDictionary<byte[], byte[]?> changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        return Change(_ => changes);
    }

    public Task Replace(IReadOnlyDictionary<byte[], byte[]> entries)
    {
        ArgumentNullException.ThrowIfNull(entries);

        // The caller's may compare its keys as objects.
        var kept = entries.Keys.ToHashSet(BytesComparer.Instance);
        return Change(before => before.Keys.Where(key => !kept.Contains(key))
            .Select(key => KeyValuePair.Create(key, (byte[]?)null))
            .Concat(entries.Select(entry => KeyValuePair.Create(entry.Key, (byte[]?)entry.Value))));
    }

    /// <summary>For a restore, which does not come from the map's owner: so the listeners are told.</summary>
    public Task AddMissing(IReadOnlyDictionary<byte[], byte[]> entries)
    {
        lock (_telling)
        {
            Task spread = Change(before => entries.Where(entry => !before.ContainsKey(entry.Key))
                .Select(entry => KeyValuePair.Create(entry.Key, (byte[]?)entry.Value)));
            TellChanged([.. entries.Keys]);
            return spread;
        }
    }

    public Task Refresh() => Spread(this, MapState.Empty);

    public void OnChange(Action changed) => _changed += _ => changed();

    public void OnKeysChange(Action<IReadOnlyCollection<byte[]>?> changed) => _changed += changed;

    /// <summary>Takes in what another node has. What was new is known to whoever listens when this returns, also when
    /// another thread has brought it.</summary>
    public void Join(MapState other)
    {
        lock (_telling)
        {
            if (TakeIn(other, out MapState changes))
            {
                TellChanged([.. changes.Keys]);
            }
        }
    }

    private bool TakeIn(MapState other, out MapState changes)
    {
        lock (_changing)
        {
            changes = _state.ChangesIn(other);
            MapState joined = _state.Join(changes);
            if (joined == _state)
            {
                return false;
            }

            _clock.Observe(joined.Newest);
            try
            {
                Save(joined, changes);
            }
            catch (SharedMapException e)
            {
                // The others have it, and it is written with the next change or compared after a restart.
                logger.LogWarning("Changes from other nodes are kept in memory only: {Reason}", e.Message);
            }

            Volatile.Write(ref _state, joined);
            return true;
        }
    }

    private Task Change(Func<IReadOnlyDictionary<byte[], byte[]>, IEnumerable<KeyValuePair<byte[], byte[]?>>> changesOf)
    {
        MapState changes;
        lock (_changing)
        {
            IReadOnlyDictionary<byte[], byte[]> before = _state.Entries;
            changes = MapState.Of(changesOf(before).Where(c => IsNew(before, c.Key, c.Value)), _clock.Tick(), _node);
            MapState changed = _state.Join(changes);
            if (changed != _state)
            {
                if (changed.Bytes > Limits.SharedMapBytesMax && changed.Bytes > _state.Bytes)
                {
                    throw new SharedMapException(
                        $"all nodes share no more than {Limits.SharedMapBytesMax / (1024 * 1024)} MB of {name}");
                }

                Save(changed, changes);
                Volatile.Write(ref _state, changed);
            }
        }

        ChangedLocally?.Invoke();
        return Spread(this, changes);
    }

    private static bool IsNew(IReadOnlyDictionary<byte[], byte[]> before, byte[] key, byte[]? value) =>
        before.TryGetValue(key, out byte[]? known)
            ? value is null || !value.AsSpan().SequenceEqual(known)
            : value is not null;

    private void Save(MapState state, MapState changes)
    {
        if (_file is null)
        {
            throw new SharedMapException("the node has not opened its data yet");
        }

        try
        {
            _file.Write(state, changes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new SharedMapException($"{name} cannot be written to disk: {e.Message}", e);
        }
    }

    private void TellChanged(IReadOnlyCollection<byte[]>? keys)
    {
#pragma warning disable CA1031 // Whatever a module makes of it, the map has changed.
        try
        {
            _changed(keys);
        }
        catch (Exception e)
        {
            logger.LogError(e, "A module failed to apply a change to {Map}", name);
        }
#pragma warning restore CA1031
    }
}
