using Marekvs.EndToEnd.Processes;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A file system that writes every change to a new place, where reserved space is of no use.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class CopyOnWriteTests
{
    private const int DiskMegabytes = 512;

    [TestMethod]
    public async Task Btrfs_FilesOfTheJournal_AreWrittenInPlace()
    {
        using var disk = new LoopDisk(DiskMegabytes, "btrfs");
        string data = Path.Combine(disk.Path, "data");
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data });

        foreach (string segment in JournalFiles.Segments(data))
        {
            (int exitCode, string attributes) = SystemCommand.Run("lsattr", segment);
            Assert.AreEqual(0, exitCode, attributes);
            Assert.Contains("C", attributes.Split(' ')[0]);
        }

        Assert.DoesNotContain("reserves no space", node.Log);
        node.Kill();
    }
}
