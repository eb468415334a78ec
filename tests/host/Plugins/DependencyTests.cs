using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Modules;
using Marekvs.Host.Plugins;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Tests.Plugins;

/// <summary>Who may refer to whom, checked on what the build made.</summary>
[TestClass]
public sealed class DependencyTests
{
    [TestMethod]
    public void Abstractions_References_AreTheBaseLibraryAndLoggingAlone()
    {
        string[] foreign = [.. References(typeof(IModule).Assembly.Location)
            .Where(r => !r.StartsWith("System.", StringComparison.Ordinal) &&
                r != "Microsoft.Extensions.Logging.Abstractions")];

        Assert.IsEmpty(foreign, string.Join(", ", foreign));
    }

    [TestMethod]
    public void Engine_References_NoOtherPartButAbstractions() =>
        CollectionAssert.AreEquivalent(
            new[] { "Marekvs.Abstractions" }, OwnReferences(typeof(Keyspace).Assembly.Location));

    [TestMethod]
    public void Coordination_References_AbstractionsAndEngineAlone() =>
        CollectionAssert.AreEquivalent(
            new[] { "Marekvs.Abstractions", "Marekvs.Storage.Engine" },
            OwnReferences(Path.Combine(PluginRoot.HostDirectory, "Marekvs.Cluster.Coordination.dll")));

    [TestMethod]
    public void Host_References_NoPlugin() =>
        CollectionAssert.AreEquivalent(
            new[] { "Marekvs.Abstractions", "Marekvs.Storage.Engine", "Marekvs.Cluster.Coordination" },
            OwnReferences(Path.Combine(PluginRoot.HostDirectory, "Marekvs.Host.dll")));

    [TestMethod]
    public void Plugins_References_NoOtherPartButAbstractions()
    {
        string[] plugins = [.. PluginFiles()
            .Where(f => Path.GetFileName(f).StartsWith("Marekvs.", StringComparison.Ordinal))];
        Assert.IsGreaterThanOrEqualTo(4, plugins.Length);
        foreach (string plugin in plugins)
        {
            // What a plugin brings along in its own folder is a part of it, and knows nothing of the rest.
            string[] others = [.. OwnReferences(plugin)
                .Where(r => !File.Exists(Path.Combine(Path.GetDirectoryName(plugin)!, r + ".dll")))];
            string[] expected = Path.GetFileName(plugin) is "Marekvs.Lua.dll" or "Marekvs.Hnsw.dll" ? [] : ["Marekvs.Abstractions"];
            CollectionAssert.AreEquivalent(expected, others, plugin);
        }
    }

    [TestMethod]
    public void Modules_UseNoProviderContract()
    {
        var folders = new SourceFolders(Path.Combine(PluginRoot.Repository, "abstractions"));
        string[] contracts = [.. typeof(IModule).Assembly.GetExportedTypes().Where(type => folders.Of(type) == "Providers").Select(type => type.FullName!)];
        Assert.Contains("Marekvs.Abstractions.Storage.IStore", contracts);
        foreach (string module in Directory.EnumerateFiles(Path.Combine(PluginRoot.HostPlugins, "modules"), "Marekvs.*.dll", SearchOption.AllDirectories))
        {
            using var image = new PEReader(File.OpenRead(module));
            MetadataReader metadata = image.GetMetadataReader();
            string[] used = [.. metadata.TypeReferences.Select(metadata.GetTypeReference)
                .Select(type => $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}").Intersect(contracts)];
            Assert.IsEmpty(used, $"{module} uses {string.Join(", ", used)}");
        }
    }

    [TestMethod]
    public void HostAndEngine_ShowTheirInternalsToNoModule()
    {
        string[] friends = [.. new[] { typeof(IModule), typeof(Keyspace), typeof(PluginCatalog) }
            .SelectMany(type => type.Assembly.GetCustomAttributes<InternalsVisibleToAttribute>()).Select(friend => friend.AssemblyName)];
        Assert.Contains("Marekvs.Host.Tests", friends);
        Assert.IsEmpty(friends.Intersect(PluginFiles().Select(Path.GetFileNameWithoutExtension)));
    }

    [TestMethod]
    public void Host_References_NoMetricsLibrary() =>
        Assert.IsEmpty(References(typeof(PluginCatalog).Assembly.Location).Where(name => name.StartsWith("Prometheus", StringComparison.Ordinal)));

    [TestMethod]
    public void Plugins_Folders_DoNotHoldWhatTheHostShares()
    {
        string[] shared = ["Marekvs.Abstractions.dll", "Marekvs.Storage.Engine.dll", "Marekvs.Host.dll", "Marekvs.Cluster.Coordination.dll",
            "Microsoft.Extensions.Logging.Abstractions.dll"];
        string[] found = [.. PluginFiles().Where(f => shared.Contains(Path.GetFileName(f)))];

        Assert.IsEmpty(found, string.Join(", ", found));
    }

    private static IEnumerable<string> PluginFiles() =>
        Directory.EnumerateFiles(PluginRoot.HostPlugins, "*.dll", SearchOption.AllDirectories);

    private static string[] OwnReferences(string file) =>
        [.. References(file).Where(r => r.StartsWith("Marekvs.", StringComparison.Ordinal))];

    private static IEnumerable<string> References(string file)
    {
        using var image = new PEReader(File.OpenRead(file));
        MetadataReader metadata = image.GetMetadataReader();
        return [.. metadata.AssemblyReferences.Select(r => metadata.GetString(metadata.GetAssemblyReference(r).Name))];
    }
}
