using Marekvs.Operator.Archives;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

/// <summary>Restores node backups from a volume.</summary>
[TestClass]
public sealed class StoredBackupTests : IDisposable
{
    private const string Name = NodeBackupArchive.Name;

    private readonly TemporaryDirectory _directory = new();

    private string Volume => _directory.Combine("volume");

    [TestInitialize]
    public void Start()
    {
        Directory.CreateDirectory($"{Volume}/lost+found");
        foreach ((string key, byte[] content) in NodeBackupArchive.Build())
        {
            Write($"backups/{key}", content);
        }
    }

    [TestMethod]
    public async Task Backup_Restored_HasItsFilesButNoAddressesOfTheOriginal()
    {
        Write("volume/restoring/store/left over", []);
        await RestoreAsync();
        await RestoreAsync();

        Assert.AreEqual(NodeBackupArchive.Rows, File.ReadAllText(Directory.GetFiles($"{Volume}/store").Single()));
        Assert.AreEqual("members 2", File.ReadAllText($"{Volume}/cluster-gossip/peers").Trim());
    }

    [TestMethod]
    public async Task Restore_OfWhatDoesNotFitOrIsDamaged_SaysSo()
    {
        await AssertRefusedAsync($"no complete backup typo; found: {Name}", RestoreAsync(name: "typo"));
        await AssertRefusedAsync("with partial: false; this one has size: 2", RestoreAsync(layout: "size: 2"));

        string file = _directory.Combine($"backups/{Name}/node-1.tar.gz");
        byte[] whole = File.ReadAllBytes(file);
        byte[] withOtherChecksum = [.. whole[..^8], (byte)~whole[^8], .. whole[^7..]];
        foreach (byte[] damaged in new[] { whole[..^8], withOtherChecksum })
        {
            File.WriteAllBytes(file, damaged);
            await AssertRefusedAsync("node-1.tar.gz is damaged", RestoreAsync());
            Assert.IsFalse(Directory.Exists($"{Volume}/store"));
        }
    }

    [TestMethod]
    [DataRow("something")]
    [DataRow("is-backup lock")]
    public async Task Restore_OnAVolumeThatWasUsed_LeavesItAlone(string files)
    {
        Array.ForEach(files.Split(' '), file => Write($"volume/{file}", []));
        await AssertRefusedAsync("the volume holds data", RestoreAsync());
        Assert.HasCount(files.Split(' ').Length, Directory.GetFiles(Volume));
    }

    public void Dispose() => _directory.Dispose();

    private static async Task AssertRefusedAsync(string why, Task work) =>
        Assert.Contains(why, (await Assert.ThrowsAsync<Exception>(() => work)).Message);

    private Task RestoreAsync(string name = Name, string layout = NodeBackupArchive.Layout) =>
        new StoredBackup(new FolderStore(_directory.Combine("backups")), name, layout).RestoreAsync(1, Volume, default);

    private void Write(string file, byte[] content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_directory.Combine(file))!);
        File.WriteAllBytes(_directory.Combine(file), content);
    }
}
