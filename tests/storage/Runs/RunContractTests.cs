using Marekvs.Abstractions;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.RocksDb;

namespace Marekvs.Storage.Tests.Runs;

/// <summary>The default store, with runs for the keys that begin with zero: the contracts have many of those, and many others.</summary>
public sealed class RunProvider : IStorageProvider
{
    private readonly RocksDbProvider _provider = new();

    public string Name => _provider.Name;

    public IReadOnlyList<ProviderSetting> Settings => _provider.Settings;

    public IStore Open(StorageContext context) => _provider.Open(context with { LookupTables = new LookupTables(0, 0, groupBytes: 2) });
}

[TestClass]
public sealed class RunReadTests : StorageReadContract<RunProvider>;

[TestClass]
public sealed class RunWriteTests : StorageWriteContract<RunProvider>;

[TestClass]
public sealed class RunThreadTests : StorageThreadContract<RunProvider>;

[TestClass]
public sealed class RunModelTests : StorageModelContract<RunProvider>;

[TestClass]
public sealed class RunOpenTests : StorageOpenContract<RunProvider>
{
    [TestMethod]
    public void Open_DirectoryWithoutRuns_MovesItsRowsAndKeepsThemThere()
    {
        using (IStore plain = Open(Folder.Path, ("keyRuns", "false")))
        {
            Put(plain, [0, 1], "moved"u8);
            Put(plain, [1, 1], "stays"u8);
        }

        Assert.IsEmpty(Runs(Folder.Path));
        Assert.AreEqual("0001 0101", Keys(Rows(Store)));
        Close();
        Assert.ContainsSingle(Runs(Folder.Path));
        using IStore unwanted = Open(Folder.Path, ("keyRuns", "false"));
        AssertValue("moved"u8.ToArray(), unwanted.Get([0, 1]), "a row in a run");
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public void Open_RunMissingOrCutShort_SaysWhatToDo(bool isMissing)
    {
        Put(Store, [0, 1], "value"u8);
        Close();
        string run = Runs(Folder.Path).Single();
        File.WriteAllBytes(run, File.ReadAllBytes(run)[..^1]);
        if (isMissing)
        {
            File.Delete(run);
        }

        Assert.Contains("restore", Assert.ThrowsExactly<StorageException>(() => Open(Folder.Path)).Message);
    }

    protected override IEnumerable<string> DataFiles(string directory) => Directory.GetFiles(directory, "MANIFEST-*");

    private static string[] Runs(string directory) => Directory.GetFiles(directory, "*.run");
}
