using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Storage;
using McMaster.NETCore.Plugins;
using Microsoft.Extensions.DependencyInjection;

namespace Marekvs.Host.Plugins;

/// <summary>
/// Loads plugins, each from its own folder with its own dependencies; only the abstractions are shared. Types a plugin
/// exports are found by its assembly attribute and registered in a container, so that their constructors may ask for
/// a clock or a logger. What is wrong is collected, with file, type and reason.
/// </summary>
internal sealed class PluginCatalog
{
    private static readonly Type[] Contracts =
    [
        typeof(IModule), typeof(IStorageProvider), typeof(IClusterProvider), typeof(INodeLifecycle), typeof(IBackgroundJob), typeof(IListener),
        typeof(ICommandLineVerb), typeof(IInfoSection), typeof(IMetricSource), typeof(IRdbAuxiliaryData),
        typeof(INetworkService), typeof(IRespListener), typeof(IStoreObserver), typeof(IStatusSection), typeof(IInfoFields),
        typeof(ICommandObserver), typeof(IClientTracker), typeof(IRedisReplication), typeof(INodePhases), typeof(ICommandLineTools),
        typeof(IChangeSubscriber), typeof(IQueryHandler), typeof(IMemoryConsumer), typeof(IFlushObserver),
        typeof(IKeyspaceEventPublisher), typeof(IConflictObserver),
    ];

    // Nothing loaded is ever given back: a node that starts again in its process would add all of it once more.
    private static readonly ConcurrentDictionary<string, Assembly> s_loaded = new();

    private readonly IReadOnlyList<string> _roots;
    private readonly IReadOnlyList<CompiledInAttribute> _compiledIn;
    private readonly List<string> _mistakes;
    private readonly List<Type> _exported = [];

    private PluginCatalog(IReadOnlyList<string> roots, IReadOnlyList<CompiledInAttribute> compiledIn, List<string> mistakes) =>
        (_roots, _compiledIn, _mistakes) = (roots, compiledIn, mistakes);

    /// <summary>Loads what a selection names.</summary>
    /// <param name="roots">The directories of plugins; the first that has a name counts.</param>
    /// <param name="compiledIn">What needs no folder, and comes before any.</param>
    /// <param name="selection">The names from configuration.</param>
    /// <param name="services">What plugins may ask for; receives the plugins.</param>
    /// <param name="mistakes">Receives what is wrong.</param>
    /// <returns>What was loaded; incomplete when there were mistakes.</returns>
    public static LoadedPlugins Load(
        IReadOnlyList<string> roots, IReadOnlyList<CompiledInAttribute> compiledIn, PluginSelection selection,
        IServiceCollection services, List<string> mistakes)
    {
        var catalog = new PluginCatalog(roots, compiledIn, mistakes);
        foreach (string feature in selection.Features)
        {
            catalog.Add(FeaturePlugins.Kind, feature);
        }

        Type[] ofFeatures = [.. catalog._exported];
        foreach (string module in selection.Modules)
        {
            catalog.Add("modules", module);
        }

        catalog.Add("storage", selection.Storage);
        catalog.Add("cluster", selection.Cluster);
        return catalog.Select(selection, ofFeatures, services);
    }

    /// <summary>Creates the subcommands of all features, before any setting is read. A node reports the features that do not load.</summary>
    public static ICommandLineTools[] LoadTools(IReadOnlyList<CompiledInAttribute> compiledIn, TimeProvider time)
    {
        var catalog = new PluginCatalog([], compiledIn, []);
        foreach (string feature in FeaturePlugins.Select(compiledIn, disabled: [], []))
        {
            catalog.Add(FeaturePlugins.Kind, feature);
        }

        using ServiceProvider provider = new ServiceCollection()
            .AddSingleton(time)
            .Scan(scan => scan.FromTypes(catalog._exported.Where(typeof(ICommandLineTools).IsAssignableFrom)).As<ICommandLineTools>())
            .BuildServiceProvider();
        return [.. provider.GetServices<ICommandLineTools>()];
    }

    private void Add(string kind, string name)
    {
        if (CompiledIn(kind).Where(p => p.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).ToList() is [_, ..] parts)
        {
            parts.ForEach(part => Export(part.Type));
        }
        else if (PluginFolder.FindAssembly(RootOf(kind, name), kind, name, _mistakes) is { } file)
        {
            LoadFile(file);
        }
    }

    private IEnumerable<CompiledInAttribute> CompiledIn(string kind) => _compiledIn.Where(plugin => plugin.Kind == kind);

    private void Export(Type type)
    {
        if (!_exported.Contains(type))
        {
            _exported.Add(type);
        }
    }

    private void LoadFile(string file)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            _mistakes.Add($"{file} does not load: the native build loads no plugins; use the standard build");
            return;
        }

        try
        {
            ReadExports(file, s_loaded.GetOrAdd(Path.GetFullPath(file), LoadAssembly));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            _mistakes.Add($"{file} does not load: {e.Message}");
        }
    }

    private string RootOf(string kind, string name) => kind == FeaturePlugins.Kind ? FeaturePlugins.Root : _roots.FirstOrDefault(
        root => PluginFolder.Names(root, kind).Contains(name, StringComparer.OrdinalIgnoreCase), _roots[0]);

    private static Assembly LoadAssembly(string file)
    {
        using PluginLoader loader = PluginLoader.CreateFromAssemblyFile(
            file, Contracts, config => config.DefaultContext = HostContext);
        return loader.LoadDefaultAssembly();
    }

    /// <summary>The context the host itself lives in, which under a test runner need not be the default one.</summary>
    private static System.Runtime.Loader.AssemblyLoadContext HostContext =>
        System.Runtime.Loader.AssemblyLoadContext.GetLoadContext(typeof(IModule).Assembly)!;

    private void ReadExports(string file, Assembly assembly)
    {
        MarekvsPluginAttribute? attribute = assembly.GetCustomAttribute<MarekvsPluginAttribute>();
        if (attribute is null || attribute.Types.Count == 0)
        {
            _mistakes.Add(
                $"{file} exports nothing; add [assembly: MarekvsPlugin(typeof(...))] with its modules and providers");
            return;
        }

        foreach (Type type in attribute.Types)
        {
            string? reason = WhyUnusable(type);
            if (reason is not null)
            {
                _mistakes.Add($"{file}: {type.FullName} {reason}");
            }
            else
            {
                Export(type);
            }
        }
    }

    private static string? WhyUnusable(Type type)
    {
        if (!Contracts.Any(c => c.IsAssignableFrom(type)))
        {
            Type? foreign = type.GetInterfaces().FirstOrDefault(i => Contracts.Any(c => c.FullName == i.FullName));
            return foreign is null
                ? $"implements none of {string.Join(", ", Contracts.Select(c => c.Name))}"
                : $"implements {foreign.Name} of {CodeFile.Of(foreign)}, but the host's is that of " +
                    CodeFile.Of(typeof(IModule));
        }

        return type is { IsClass: true, IsAbstract: false, IsVisible: true }
            ? null
            : "must be a public class that is not abstract";
    }

    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(MeteredStorageProvider))]
    private LoadedPlugins Select(PluginSelection selection, Type[] ofFeatures, IServiceCollection services)
    {
        services.Scan(scan => scan.FromTypes(_exported)
            .AddClasses(publicOnly: true)
            .AsSelfWithInterfaces(Contracts.Contains)
            .WithSingletonLifetime());
        services.TryDecorate<IStorageProvider, MeteredStorageProvider>();
        ServiceProvider provider = services.BuildServiceProvider();

        List<object> made = [];
        foreach (Type type in _exported)
        {
            try
            {
                made.Add(provider.GetRequiredService(type));
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                _mistakes.Add($"{CodeFile.Of(type)}: {type.FullName} cannot be instantiated: {e.Message}");
            }
        }

        List<IModule> features = [.. made.OfType<IModule>().Where(module => ofFeatures.Contains(module.GetType()))];
        List<IModule> modules = [.. made.OfType<IModule>().Except(features)];
        List<IStorageProvider> stores = [.. Resolve<IStorageProvider>(provider, made)];
        List<IClusterProvider> clusters = [.. made.OfType<IClusterProvider>()];
        List<IModule> chosen = [.. selection.Modules.Select(name => Choose("module", "modules", name, modules, m => m.Name)).OfType<IModule>()];
        return new LoadedPlugins(
            provider,
            chosen,
            Choose("storage provider", "storage", selection.Storage, stores, s => s.Name),
            Choose("cluster provider", "cluster", selection.Cluster, clusters, c => c.Name))
        {
            Features = features,
            Extensions = [.. made.Where(one => one is IModule ? features.Concat(chosen).Contains(one) : one is not (IStorageProvider or IClusterProvider))],
        };
    }

    /// <summary>Services as the container hands them out, decorated; only when every one could be made.</summary>
    private IEnumerable<T> Resolve<T>(ServiceProvider provider, List<object> made)
        where T : class =>
        made.OfType<T>().Count() == _exported.Count(typeof(T).IsAssignableFrom) ? provider.GetServices<T>() : [];

    private T? Choose<T>(string word, string kind, string name, List<T> made, Func<T, string> nameOf)
        where T : class
    {
        List<T> found = [.. made.Where(m => nameOf(m).Equals(name, StringComparison.OrdinalIgnoreCase))];
        if (found.Count == 1)
        {
            return found[0];
        }

        string[] names = [.. _roots.SelectMany(root => PluginFolder.Names(root, kind)), .. CompiledIn(kind).Select(p => p.Name)];
        string folder = Path.Combine(RootOf(kind, name), kind, name);
        if (found.Count > 1)
        {
            _mistakes.Add($"the {word} \"{name}\" is exported {found.Count} times; keep one");
        }
        else if (!names.Contains(name, StringComparer.OrdinalIgnoreCase))
        {
            _mistakes.Add(PluginFolder.Unknown(word, name, names.Concat(made.Select(nameOf))));
        }
        else if (!_mistakes.Any(m => m.Contains(folder, StringComparison.OrdinalIgnoreCase)))
        {
            _mistakes.Add($"{folder} exports no {word} named \"{name}\"");
        }

        return null;
    }
}

/// <summary>The plugins configuration asks for.</summary>
/// <param name="Modules">Command families.</param>
/// <param name="Storage">The storage provider.</param>
/// <param name="Cluster">The cluster provider.</param>
internal sealed record PluginSelection(IReadOnlyList<string> Modules, string Storage, string Cluster)
{
    /// <summary>See <see cref="FeaturePlugins"/>.</summary>
    public IReadOnlyList<string> Features { get; init; } = [];
}

/// <summary>The plugins of a node.</summary>
/// <param name="Container">Owns them; disposing it disposes them.</param>
/// <param name="Modules">In the order of configuration.</param>
/// <param name="Storage">Null after a mistake.</param>
/// <param name="Cluster">Null after a mistake.</param>
internal sealed record LoadedPlugins(
    ServiceProvider Container,
    IReadOnlyList<IModule> Modules,
    IStorageProvider? Storage,
    IClusterProvider? Cluster) : IAsyncDisposable
{
    /// <summary>The modules that features export. Like the host's own, they are not among the configured <see cref="Modules"/>.</summary>
    public IReadOnlyList<IModule> Features { get; init; } = [];

    /// <summary>The selected modules and the other classes that their assemblies export, which may implement extension points.</summary>
    public IReadOnlyList<object> Extensions { get; init; } = [];

    public ValueTask DisposeAsync() => Container.DisposeAsync();
}
