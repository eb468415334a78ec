using System.Collections.Concurrent;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Plugins;

internal sealed class LoadedExtensions : ILoadedExtensions
{
    private readonly ConcurrentDictionary<Type, object> _byType = new();

    public IReadOnlyList<object> All
    {
        get;
        set
        {
            field = value;
            _byType.Clear();
        }
    } = [];

    public IReadOnlyList<(IModule Module, string File)> Modules { get; set; } = [];

    public IEnumerable<KeyType> KeyTypes { get; set; } = [];

    /// <summary>The plugin that replicates with Redis servers, if there is one.</summary>
    public IRedisReplication? Replication { get; set; }

    /// <summary>The plugin that publishes keyspace notifications, if there is one.</summary>
    public IKeyspaceEventPublisher? EventPublisher { get; set; }

    public IEnumerable<T> OfType<T>() => (T[])_byType.GetOrAdd(typeof(T), static (_, all) => all.OfType<T>().ToArray(), All);

    /// <summary>A number that a plugin supplies for INFO, or null.</summary>
    public long? ReadField(string name) => OfType<IInfoFields>().Select(fields => fields.ReadField(name)).FirstOrDefault(static value => value is not null);
}
