using Marekvs.Operator.Archives;
using Marekvs.Operator.Objects;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;

namespace Marekvs.Operator.Tests;

[TestClass]
public sealed class StoredBackupTests : IAsyncDisposable
{
    private const string Name = "shop/20000105-000000";

    private readonly TemporaryDirectory _directory = new();
    private readonly Bucket _bucket = new();
    private readonly string _rows = new Random(1).GetHexString(300_000);
    private IBackupStore _store = null!;

    private string Source => _directory.Combine("source");

    private string Volume => _directory.Combine("volume");

    [TestMethod]
    [DataRow("volume")]
    [DataRow("s3")]
    public async Task Backup_Restored_HasItsFilesButNoAddressesOfTheOriginal(string kind)
    {
        await OpenAsync(kind);
        StoredBackup backup = await MakeAsync(Name);
        Write("volume/restoring/store/left over", "");
        await backup.RestoreAsync(1, Volume, default);
        await backup.RestoreAsync(1, Volume, default);

        Assert.AreEqual(_rows, File.ReadAllText(Directory.GetFiles($"{Volume}/store").Single()));
        Assert.AreEqual("members 2", File.ReadAllText($"{Volume}/cluster-gossip/peers").Trim());
    }

    [TestMethod]
    [DataRow("volume")]
    [DataRow("s3")]
    public async Task Pruning_KeepsTheNewestWholeBackups_AndAllThatIsNotItsOwn(string kind)
    {
        await OpenAsync(kind);
        string[] staying =
        [
            "shop-2/20000101-000000/backup.json", "shop/20000101-000000/notes", "shop/20000102-000000/backup.json",
            "shop/20000102-000000/node-1.tar.gz", $"{Name}/backup.json",
        ];
        string[] going = ["shop/20000101-000000/backup.json", "shop/20000101-000000/node-1.tar.gz", "shop/20000103-000000/node-1.tar.gz"];
        foreach (string key in staying.Concat(going))
        {
            await _store.WriteAsync(key, new MemoryStream([0]), default);
        }

        await Backup(Name).PruneAsync(keep: 2, default);
        Assert.AreEqual(string.Join(' ', staying), await KeysAsync());
    }

    [TestMethod]
    [DataRow("volume")]
    [DataRow("s3")]
    public async Task Backup_WhoseFilesVanish_LeavesNothingAndCannotBeCompleted(string kind)
    {
        await OpenAsync(kind);
        await Assert.ThrowsAsync<IOException>(() => Backup(Name).WriteAsync(1, Source, [$"{Source}/store/rows", $"{Source}/gone"], default));
        await AssertRefusedAsync("node-1.tar.gz is missing", Backup(Name).CompleteAsync(1, default));
        Assert.AreEqual("", await KeysAsync());
        Assert.IsEmpty(_bucket.Uploads);
    }

    [TestMethod]
    public async Task Bucket_ThatRefusesTheKey_IsQuoted()
    {
        await OpenAsync("s3", accessKey: "other");
        await AssertRefusedAsync("the key is unknown", MakeAsync(Name));
    }

    [TestMethod]
    public async Task Restore_OfWhatDoesNotFitOrIsDamaged_SaysSo()
    {
        await OpenAsync("volume");
        StoredBackup backup = await MakeAsync(Name);
        await AssertRefusedAsync($"no complete backup typo; found: {Name}", Backup("typo").RestoreAsync(1, Volume, default));
        await AssertRefusedAsync("with size: 1; this one has size: 2", new StoredBackup(_store, Name, "size: 2").RestoreAsync(1, Volume, default));

        string file = _directory.Combine($"backups/{Name}/node-1.tar.gz");
        byte[] whole = File.ReadAllBytes(file);
        byte[] withOtherChecksum = [.. whole[..^8], (byte)~whole[^8], .. whole[^7..]];
        foreach (byte[] damaged in new[] { whole[..^8], withOtherChecksum })
        {
            File.WriteAllBytes(file, damaged);
            await AssertRefusedAsync("node-1.tar.gz is damaged", backup.RestoreAsync(1, Volume, default));
            Assert.IsFalse(Directory.Exists($"{Volume}/store"));
        }
    }

    [TestMethod]
    [DataRow("something")]
    [DataRow("is-backup lock")]
    public async Task Restore_OnAVolumeThatWasUsed_LeavesItAlone(string files)
    {
        await OpenAsync("volume");
        Array.ForEach(files.Split(' '), file => Write($"volume/{file}", ""));
        await AssertRefusedAsync("the volume holds data", (await MakeAsync(Name)).RestoreAsync(1, Volume, default));
        Assert.HasCount(files.Split(' ').Length, Directory.GetFiles(Volume));
    }

    public ValueTask DisposeAsync()
    {
        (_store as IDisposable)?.Dispose();
        _directory.Dispose();
        return _bucket.DisposeAsync();
    }

    private static async Task AssertRefusedAsync(string why, Task work) =>
        Assert.Contains(why, (await Assert.ThrowsAsync<Exception>(() => work)).Message);

    private async Task OpenAsync(string kind, string accessKey = Bucket.AccessKey)
    {
        Write("source/is-backup", "");
        Write("source/store/rows", _rows);
        Write("source/cluster-gossip/peers", "peer original-2:7946\nmembers 2\n");
        Write($"keys/{Names.AccessKey}", accessKey + "\n");
        Write($"keys/{Names.SecretAccessKey}", "secret");
        Directory.CreateDirectory($"{Volume}/lost+found");
        await _bucket.StartAsync();
        _store = kind == "s3"
            ? new S3Store(new(new(_bucket.Url), "us-east-1", new(_directory.Combine("keys"))), TimeProvider.System) { PartBytes = 50_000 }
            : new FolderStore(_directory.Combine("backups"));
    }

    private StoredBackup Backup(string name) => new(_store, name, "size: 1");

    private async Task<StoredBackup> MakeAsync(string name)
    {
        StoredBackup backup = Backup(name);
        await backup.WriteAsync(1, Source, Directory.GetFiles(Source, "*", SearchOption.AllDirectories), default);
        await backup.CompleteAsync(1, default);
        return backup;
    }

    private async Task<string> KeysAsync() =>
        string.Join(' ', await _store.ListAsync("").Select(file => file.Key).Order(StringComparer.Ordinal).ToArrayAsync());

    private void Write(string file, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_directory.Combine(file))!);
        File.WriteAllText(_directory.Combine(file), content);
    }
}
