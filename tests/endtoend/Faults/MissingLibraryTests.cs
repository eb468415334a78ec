using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A system on which the library of the default store does not load.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class MissingLibraryTests
{
    [TestMethod]
    public async Task RocksDb_LibraryDoesNotLoad_StopsTheStartNamingAnotherProvider()
    {
        using var data = new TemporaryDirectory();
        using var plugins = new TemporaryDirectory();
        Directory.CreateDirectory(plugins.Combine("storage/rocksdb"));
        foreach (string kind in new[] { "modules", "cluster" })
        {
            Directory.CreateSymbolicLink(plugins.Combine(kind), Path.Combine(BuiltFiles.HostPlugins, kind));
        }

        // All of the provider but what is native.
        foreach (string file in Directory.GetFiles(Path.Combine(BuiltFiles.HostPlugins, "storage/rocksdb")))
        {
            File.Copy(file, Path.Combine(plugins.Combine("storage/rocksdb"), Path.GetFileName(file)));
        }

        await StartFailure.ExpectAsync(
            new NodeSettings
            {
                DataDirectory = data.Path,
                Storage = "rocksdb",
                Environment = new Dictionary<string, string> { ["MAREKVS_PLUGINS"] = plugins.Path },
            },
            "litedb");
    }
}
