using Marekvs.Host.Plugins;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Tests.Plugins;

[TestClass]
public sealed class PluginCatalogTests
{
    private readonly List<string> _mistakes = [];
    private readonly List<string> _furtherRoots = [];
    private readonly List<CompiledInAttribute> _compiledIn = [];

    [TestMethod]
    public async Task Load_SoundModule_IsMadeWithServicesOfTheHost()
    {
        using var root = new PluginRoot("tally");
        await using LoadedPlugins plugins = Load(root, ["tally"]);

        AssertNoMistakes();
        Assert.AreEqual("tally", plugins.Modules.Single().Name);
        Assert.AreEqual("standalone", plugins.Cluster!.Name);
    }

    [TestMethod]
    public async Task Load_Again_AddsNothingToTheProcess()
    {
        using var root = new PluginRoot("tally");
        await using LoadedPlugins first = Load(root, ["tally"]);
        await using LoadedPlugins again = Load(root, ["tally"]);

        AssertNoMistakes();
        Assert.AreNotSame(first.Modules.Single(), again.Modules.Single());
        Assert.AreSame(first.Modules.Single().GetType(), again.Modules.Single().GetType());
    }

    [TestMethod]
    public async Task Load_StorageProvider_IsMetered()
    {
        using var root = new PluginRoot();
        await using LoadedPlugins plugins = Load(root, []);

        AssertNoMistakes();
        Assert.IsInstanceOfType<MeteredStorageProvider>(plugins.Storage);
        Assert.AreEqual("memory", plugins.Storage!.Name);
    }

    [TestMethod]
    public async Task Load_ProviderOfAModuleAssembly_IsFoundByItsName()
    {
        using var root = new PluginRoot("tally");
        await using LoadedPlugins plugins = Load(root, ["tally"], storage: "keepsake");

        AssertNoMistakes();
        Assert.AreEqual("keepsake", plugins.Storage!.Name);
        Assert.AreEqual("rowsMax", plugins.Storage.Settings[0].Name);
    }

    [TestMethod]
    public async Task Load_UnknownNames_AreAllReportedWithWhatThereIs()
    {
        using var root = new PluginRoot("tally");
        await using LoadedPlugins plugins = Load(root, ["taly", "bloom"], storage: "rocks", cluster: "gossip");

        Assert.HasCount(4, _mistakes);
        Assert.Contains("unknown module \"taly\"; did you mean \"tally\"?; there are tally", _mistakes);
        Assert.Contains("unknown module \"bloom\"; there are tally", _mistakes);
        Assert.Contains("unknown storage provider \"rocks\"; there are memory", _mistakes);
        Assert.Contains("unknown cluster provider \"gossip\"; there are standalone", _mistakes);
    }

    [TestMethod]
    public async Task Load_NoPluginsDirectory_SaysThatThereAreNone()
    {
        using var root = new PluginRoot();
        root.Dispose();
        await using LoadedPlugins plugins = Load(root, ["sets"]);

        Assert.Contains("unknown module \"sets\"; there are none", _mistakes);
    }

    [TestMethod]
    [DataRow("exportless", "exportless/Marekvs.TestPlugin.Exportless.dll exports nothing; add [assembly:")]
    [DataRow("hoarder", "hoarder/Marekvs.Abstractions.dll duplicates an assembly of the host")]
    [DataRow("thrower", "Marekvs.TestPlugin.Thrower.ThrowerModule cannot be instantiated: the planets do not align")]
    [DataRow("misfit", "NotAModule implements none of IModule, IStorageProvider, IClusterProvider")]
    [DataRow("misfit", "HiddenModule must be a public class that is not abstract")]
    public async Task Load_BrokenPlugin_NamesFileAndReason(string plugin, string expected)
    {
        using var root = new PluginRoot(plugin);
        await using LoadedPlugins plugins = Load(root, [plugin]);

        Assert.Contains(expected, string.Join('\n', _mistakes));
    }

    [TestMethod]
    public async Task Load_SeveralBrokenPlugins_ReportsAllAtOnce()
    {
        using var root = new PluginRoot("exportless", "hoarder", "thrower");
        await using LoadedPlugins plugins = Load(root, ["exportless", "hoarder", "thrower", "absent"]);

        string all = string.Join('\n', _mistakes);
        Assert.Contains("Exportless.dll", all);
        Assert.Contains("duplicates an assembly", all);
        Assert.Contains("planets", all);
        Assert.Contains("unknown module \"absent\"", all);
        Assert.HasCount(4, _mistakes);
    }

    [TestMethod]
    public async Task Load_FileThatIsNoAssembly_SaysThatItDoesNotLoad()
    {
        using var root = new PluginRoot("tally");
        string file = Path.Combine(root.Path, "modules", "tally", "Marekvs.TestPlugin.Tally.dll");
        await File.WriteAllTextAsync(file, "no assembly");
        await using LoadedPlugins plugins = Load(root, ["tally"]);

        Assert.StartsWith($"{file} does not load: ", _mistakes.Single());
    }

    [TestMethod]
    public async Task Load_TwoDirectories_TakesFromBoth()
    {
        using var root = new PluginRoot("tally");
        _furtherRoots.Add(PluginRoot.OfNodes.Path);
        await using LoadedPlugins plugins = Load(root, ["tally", "sets"]);

        AssertNoMistakes();
        Assert.StartsWith(root.Path, plugins.Modules[0].GetType().Assembly.Location);
        Assert.AreEqual("sets", plugins.Modules[1].Name);
    }

    [TestMethod]
    [DataRow("Shop.dll")]
    [DataRow("Shop.dll", "Shop.deps.json", "Marekvs.Lua.dll")]
    [DataRow("Marekvs.Shop.dll", "Library.dll")]
    public void FindAssembly_AmongItsLibraries_IsTheFirstNamed(params string[] files)
    {
        using var root = new PluginRoot();
        string folder = Directory.CreateDirectory(Path.Combine(root.Path, "modules", "shop")).FullName;
        Array.ForEach(files, file => File.WriteAllText(Path.Combine(folder, file), ""));

        Assert.AreEqual(files[0], Path.GetFileName(PluginFolder.FindAssembly(root.Path, "modules", "shop", _mistakes)));
    }

    [TestMethod]
    public async Task Load_EmptyFolder_SaysWhatIsMissing()
    {
        using var root = new PluginRoot();
        Directory.CreateDirectory(Path.Combine(root.Path, "modules", "sets"));
        await using LoadedPlugins plugins = Load(root, ["sets"]);

        Assert.Contains("holds no assembly", _mistakes.Single());
    }

    [TestMethod]
    public async Task Load_NameThatLeadsOutOfTheDirectory_IsUnknown()
    {
        using var root = new PluginRoot("tally");
        await using LoadedPlugins plugins = Load(root, ["../storage/memory"]);

        Assert.StartsWith("unknown module \"../storage/memory\"", _mistakes.Single());
    }

    [TestMethod]
    public async Task Load_CompiledIn_NeedsNoFolderAndIsMadeOnlyWhenNamed()
    {
        using var source = new PluginRoot("tally");
        await using LoadedPlugins loaded = Load(source, ["tally"]);
        Type tally = loaded.Modules.Single().GetType();
        _compiledIn.Add(new("modules", "tally", tally));
        using var root = new PluginRoot();

        await using LoadedPlugins named = Load(root, ["Tally"]);
        AssertNoMistakes();
        Assert.IsInstanceOfType(named.Modules.Single(), tally);

        await using LoadedPlugins other = Load(root, ["sets"]);
        Assert.Contains("there are tally", _mistakes.Single());
        Assert.IsNull(other.Container.GetService(tally));
    }

    private LoadedPlugins Load(
        PluginRoot root, IReadOnlyList<string> modules, string storage = "memory", string cluster = "standalone")
    {
        var services = new ServiceCollection();
        services.AddSingleton(TimeProvider.System);
        services.AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance);
        services.AddSingleton(new StoreObservers(TimeProvider.System));
        return PluginCatalog.Load(
            [root.Path, .. _furtherRoots], _compiledIn, new PluginSelection(modules, storage, cluster), services, _mistakes);
    }

    private void AssertNoMistakes() => Assert.IsEmpty(_mistakes, string.Join('\n', _mistakes));
}
