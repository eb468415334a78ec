using Marekvs.EndToEnd.Processes;
using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A file system that met an error and made itself read-only still takes writes into mapped files, and loses
/// them.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ReadOnlyDiskTests
{
    private const int DiskMegabytes = 256;
    private const int ValueBytes = 100;
    private const int KeysBefore = 200;

    [TestMethod]
    public async Task DiskTurnsReadOnly_NothingMoreIsAcknowledged_AndAllThatWasIsThereAfterwards()
    {
        using var disk = new LoopDisk(DiskMegabytes);
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = Directory.CreateDirectory(Path.Combine(disk.Path, "data")).FullName,
            Sync = "always",
            Environment = new Dictionary<string, string> { ["MAREKVS_SEGMENT"] = "8mb" },
        });
        using (RespClient client = node.Connect())
        {
            SampleData.Write(client, 0, KeysBefore, ValueBytes);
            disk.Fail();
            Assert.StartsWith("MISCONF ", client.Call("SET", "lost", "1").Text);
        }

        using (RespClient client = node.Connect())
        {
            Assert.StartsWith("MISCONF ", client.Call("SET", "refused", "1").Text);
            Assert.StartsWith("MISCONF ", client.Call("SAVE").Text);
            SampleData.AssertAllThere(client, 0, KeysBefore, ValueBytes);
            Assert.AreEqual("err", ServerFigures.Info(client, "aof_last_write_status"));
        }

        await Eventually.HoldsAsync("the log says it", () => node.Log.Contains("The journal could not be synced"));
        node.Kill();
        await disk.RestartAsync();

        await node.RestartAsync();
        using RespClient again = node.Connect();
        SampleData.AssertAllThere(again, 0, KeysBefore, ValueBytes);
        Assert.AreEqual("+OK", SampleData.Answer(again.Call("SET", "after", "1")));
    }
}
