using Marekvs.Abstractions.Modules;
using Marekvs.Host.Plugins;
using Marekvs.Host.Settings.RedisConf;
using Microsoft.Extensions.Logging;

namespace Marekvs.Embedded;

/// <summary>The configuration of a <see cref="MarekvsServer"/>. Neither the environment nor a <c>modules.json</c> is read.</summary>
public sealed class MarekvsOptions
{
    private readonly List<CompiledInAttribute> _plugins = [.. BuiltinPlugins.All];

    /// <summary>The port for clients, on the loopback address; 0 picks a free one.</summary>
    public int Port { get; set; }

    /// <summary>The data directory. By default a temporary one, which is deleted when the server stops.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>The storage provider: <c>memory</c>, <c>rocksdb</c> or <c>litedb</c>. All of them keep the data across restarts.</summary>
    public string Storage { get; set; } = "memory";

    /// <summary>The cluster provider: <c>standalone</c> or <c>gossip</c>. The default is <c>gossip</c> if there is a <see cref="Seed"/>.</summary>
    public string Cluster
    {
        get => field ?? (Seed is null ? "standalone" : "gossip");
        set;
    }

    /// <summary>The node ID, which must be unique in a cluster.</summary>
    public int NodeId { get; set; } = 1;

    /// <summary>A running server whose cluster this one joins.</summary>
    public MarekvsServer? Seed { get; set; }

    /// <summary>The names of the modules to load; by default all built-in ones.</summary>
    public IList<string> Modules { get; } = [.. BuiltinPlugins.All.Where(static plugin => plugin.Kind == "modules").Select(static plugin => plugin.Name).Distinct()];

    /// <summary>Any other setting or redis.conf directive, by its name on the command line: <c>memory.max</c>, <c>requirepass</c>,
    /// <c>cluster.settings.replicas</c>. These override the properties.</summary>
    public IDictionary<string, string> Settings { get; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>Receives the node's log; by default it is discarded.</summary>
    public ILoggerFactory? Logs { get; set; }

    /// <summary>The node's clock.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    internal IReadOnlyList<CompiledInAttribute> Plugins => _plugins;

    /// <summary>Loads a module that the application references.</summary>
    /// <typeparam name="TModule">A public class; its constructor may ask for the node's services.</typeparam>
    /// <param name="name">Its <see cref="IModule.Name"/>.</param>
    /// <param name="extensions">Other public classes of the module that implement extension points.</param>
    /// <returns>These options.</returns>
    public MarekvsOptions AddModule<TModule>(string name, params IEnumerable<Type> extensions)
        where TModule : class, IModule
    {
        Modules.Add(name);
        _plugins.AddRange(extensions.Prepend(typeof(TModule)).Select(type => new CompiledInAttribute("modules", name, type)));
        return this;
    }

    /// <exception cref="MarekvsStartException">The port or the seed cannot be used.</exception>
    internal RedisArguments ToArguments(string directory)
    {
        var all = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase)
        {
            ["listen.resp"] = Port is >= 0 and <= ushort.MaxValue
                ? $"127.0.0.1:{Port}"
                : throw new MarekvsStartException($"{nameof(Port)} is {Port}, which is not from 0 to {ushort.MaxValue}"),
            ["listen.http"] = "127.0.0.1:0",
            ["node.data"] = directory,
            ["node.id"] = $"{NodeId}",
            ["modules"] = string.Join(',', Modules),
            ["storage.provider"] = Storage,
            ["cluster.provider"] = Cluster,
            ["journal.segment"] = "8mb",
        };
        if (Cluster == "gossip")
        {
            all["cluster.settings.gossip"] = all["cluster.settings.mesh"] = "127.0.0.1:0";
            all["cluster.settings.advertise"] = "127.0.0.1";
            all["cluster.settings.gossipIntervalMs"] = "100";
        }

        if (Seed is not null)
        {
            all["cluster.settings.founder"] = "none";
            all["cluster.settings.seeds"] = Seed.GossipAddress ??
                throw new MarekvsStartException($"{nameof(Seed)} is not a running server whose {nameof(Cluster)} is gossip");
        }

        return new RedisArguments(File: null, Input: null, [.. all.Where(pair => !Settings.ContainsKey(pair.Key)).Concat(Settings)
            .Select(static pair => new Directive(pair.Key.ToLowerInvariant(), [pair.Value]))]);
    }
}
