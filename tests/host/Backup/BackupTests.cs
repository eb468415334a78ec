using System.Globalization;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Backup;

[TestClass]
public sealed class BackupTests
{
    private const string Ok = "+OK\r\n";

    private static readonly string[] Modules = ["keys", "strings", "lists"];

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("rocksdb")]
    [DataRow("litedb")]
    [DataRow("memory")]
    public async Task Backup_UnderAWritingClient_RestoresOneMomentOfTheSeal(string storage)
    {
        (string, string)[] settings = [("MAREKVS_STORAGE", storage), ("MAREKVS_PLUGINS", PluginRoot.HostPlugins)];
        await using TestNode node = await TestNode.StartAsync(Modules, settings);
        using RedisConnection client = node.Connect();
        AllOk(client, "SELECT 1", "SET stored 1", "SAVE");
        using var done = new CancellationTokenSource();
        long acknowledged = 0;
        Task writing = Task.Factory.StartNew(
            () => Write(node, ref acknowledged, done.Token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await Eventually.HoldsAsync("the writer", () => Volatile.Read(ref acknowledged) > 10);

        AllOk(client, "BACKUP START");
        await Eventually.HoldsAsync("the snapshot", () => client.Run("BACKUP STATUS").Contains("incrementing", StringComparison.Ordinal));

        // Several files of the journal, which the checkpoint would let go.
        string large = $"SET large {new string('x', 700_000)}";
        AllOk(client, large, large, large, "SAVE", "SWAPDB 1 2");
        long before = Volatile.Read(ref acknowledged);
        AllOk(client, "BACKUP SEAL", "SET late 1");
        await done.CancelAsync();
        await writing;

        await using TestNode restored = await TestNode.StartAsync(Modules, [.. settings, ("MAREKVS_DATA_DIR", FolderOf(node))]);
        using RedisConnection reader = restored.Connect();
        string count = reader.Run("LLEN list");
        Assert.IsGreaterThanOrEqualTo(before, long.Parse(count[1..], CultureInfo.InvariantCulture));
        Assert.AreEqual(count, reader.Run("INCRBY counter 0"));
        AllOk(reader, "SELECT 1");
        Assert.AreEqual(":0\r\n", reader.Run("DBSIZE"));
        AllOk(reader, "SELECT 2");
        Assert.AreEqual(":2\r\n", reader.Run("EXISTS stored large"));
        Assert.Contains("a node has been started on it", client.Run("BACKUP CLEANUP"));
    }

    [TestMethod]
    public async Task Subcommands_OutOfTurn_AreRefusedAndRemoveNothingForeign()
    {
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        Assert.StartsWith("-ERR no backup", client.Run("BACKUP SEAL"));
        AllOk(client, "BACKUP START");
        Assert.StartsWith("-ERR a backup is in progress", client.Run("BACKUP START"));
        Assert.StartsWith("-ERR a backup is in progress", client.Run("BACKUP CLEANUP"));
        AllOk(client, "BACKUP ABORT");
        Assert.Contains("failed", client.Run("BACKUP STATUS"));

        AllOk(client, "BACKUP START", "BACKUP SEAL");
        Assert.Contains(Path.Combine(FolderOf(node), "record-kinds"), client.Run("BACKUP LIST"));
        Assert.Contains("is not empty", client.Run("BACKUP START"));
        string foreign = Path.Combine(FolderOf(node), "monday.tgz");
        await File.WriteAllTextAsync(foreign, "");
        AllOk(client, "BACKUP CLEANUP");
        Assert.AreEqual(foreign, Directory.GetFileSystemEntries(FolderOf(node)).Single());
        Assert.Contains("idle", client.Run("BACKUP STATUS"));

        File.Delete(foreign);
        AllOk(client, "BACKUP START");
        await node.StopAsync();
        Assert.IsEmpty(Directory.GetFileSystemEntries(FolderOf(node)), "a node that stops gives the backup up");
    }

    private static string FolderOf(TestNode node) => node.Server.Settings.BackupDirectory;

    private static void Write(TestNode node, ref long acknowledged, CancellationToken done)
    {
        using RedisConnection client = node.Connect();
        while (!done.IsCancellationRequested)
        {
            Array.ForEach(["MULTI", "INCR counter", "RPUSH list x", "EXEC"], line => client.Run(line));
            Interlocked.Increment(ref acknowledged);
        }
    }

    private static void AllOk(RedisConnection client, params string[] lines) =>
        Array.ForEach(lines, line => Assert.AreEqual(Ok, client.Run(line)));
}
