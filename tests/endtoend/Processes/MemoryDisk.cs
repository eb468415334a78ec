using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;

namespace Marekvs.EndToEnd.Processes;

/// <summary>
/// A small file system in memory: the way to a full or a read-only disk that works for root too. Mounting needs
/// privileges; without them the test is inconclusive.
/// </summary>
internal sealed class MemoryDisk : IDisposable
{
    private readonly TemporaryDirectory _mountPoint = new();

    public MemoryDisk(int megabytes)
    {
        (int exitCode, string output) = SystemCommand.Run(
            "mount", "-t", "tmpfs", "-o", $"size={megabytes}m", "tmpfs", Path);
        if (exitCode != 0)
        {
            _mountPoint.Dispose();
            throw Prerequisites.Missing($"root, to mount a tmpfs: {output}");
        }
    }

    public string Path => _mountPoint.Path;

    public string File(string name) => System.IO.Path.Combine(Path, name);

    public void MakeReadOnly()
    {
        (int exitCode, string output) = SystemCommand.Run("mount", "-o", "remount,ro", Path);
        Assert.AreEqual(0, exitCode, output);
    }

    /// <summary>Takes all the free space.</summary>
    /// <returns>The file whose deletion gives it back.</returns>
    public string Fill() => Fill(File("ballast"));

    /// <summary>The same with a new file on any disk.</summary>
    public static string Fill(string path)
    {
        using var ballast = new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);
        var block = new byte[64 * 1024];
        try
        {
            while (true)
            {
                ballast.Write(block);
            }
        }
        catch (IOException)
        {
            return path;
        }
    }

    /// <summary>Leaves nodes with journal segments of 8 MB a part of their reserve, and no room for other writes.</summary>
    public async Task FillToReserveAsync(params RespClient[] nodes)
    {
        const int FreeBytes = 18 * 1024 * 1024;
        using var ballast = new FileStream(File("ballast"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, bufferSize: 0);

        // Each checkpoint frees some of the journal, so this repeats until a write is refused just after one.
        await Eventually.HoldsAsync("the disk is full", () =>
        {
            Array.ForEach(nodes, static node => node.Call("SAVE"));
            long excess = new DriveInfo(Path).AvailableFreeSpace - FreeBytes;
            ballast.SetLength(Math.Max(0, ballast.Length + Math.Min(0, excess)));
            try
            {
                ballast.Write(new byte[Math.Max(0, excess)]);
            }
            catch (IOException)
            {
                // A compaction has taken the space meanwhile.
                return false;
            }

            return nodes.Sum(static node => Enumerable.Range(0, 200).TakeWhile(_ => !node.Call("SET", "filler", SampleData.Value(0, 100_000)).IsError).Count()) == 0;
        });
    }

    public void Dispose()
    {
        // Lazy: a process that a failed test left behind must not keep the mount in place.
        _ = SystemCommand.Run("umount", "-l", Path);
        _mountPoint.Dispose();
    }
}
