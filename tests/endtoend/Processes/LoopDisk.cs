using Marekvs.Testing;

namespace Marekvs.EndToEnd.Processes;

/// <summary>
/// A file system of its own in a file. An ext4 can be made to fail as a real one does: it finds an error and makes
/// itself read-only. Mounting needs privileges; without them the test is inconclusive.
/// </summary>
internal sealed class LoopDisk : IDisposable
{
    private const string Ext4 = "ext4";

    private readonly TemporaryDirectory _directory;
    private readonly string _options;
    private bool _isMounted;

    public LoopDisk(int megabytes, string fileSystem = Ext4)
    {
        Prerequisites.Require("mkfs." + fileSystem, "mount");
        _directory = new TemporaryDirectory();
        _options = fileSystem == Ext4 ? "loop,errors=remount-ro" : "loop";
        Directory.CreateDirectory(Path);
        using (FileStream image = File.Create(Image))
        {
            image.SetLength(megabytes * 1024L * 1024);
        }

        // No blocks are reserved for root, so that the free space is the same for all users.
        (int exitCode, string output) = SystemCommand.Run("mkfs." + fileSystem, fileSystem == Ext4 ? "-qm0" : "-q", Image);
        if (exitCode == 0)
        {
            (exitCode, output) = Mount();
        }

        if (exitCode != 0)
        {
            Dispose();
            throw Prerequisites.Missing($"root, and a kernel with loop devices and {fileSystem}: {output}");
        }
    }

    public string Path => _directory.Combine("mount");

    private string Image => _directory.Combine("image");

    /// <summary>The file system meets an error and takes nothing any more.</summary>
    public void Fail()
    {
        (_, string device) = SystemCommand.Run("findmnt", "-n", "-o", "SOURCE", Path);
        string trigger = $"/sys/fs/ext4/{System.IO.Path.GetFileName(device)}/trigger_fs_error";
        if (!File.Exists(trigger))
        {
            Dispose();
            throw Prerequisites.Missing($"a kernel with {trigger}");
        }

        File.WriteAllText(trigger, "test\n");
    }

    /// <summary>Mounts it anew, as after a reboot: what had not reached the image is gone.</summary>
    public async Task RestartAsync()
    {
        // Not lazily: the same file system would be mounted again, read-only as it is. The system may take a moment to
        // let go of the files of a process that was killed.
        await Eventually.HoldsAsync(
            "nobody uses the file system", () => SystemCommand.Run("umount", Path).ExitCode == 0);
        _isMounted = false;
        _ = SystemCommand.Run("e2fsck", "-p", Image);
        (int exitCode, string output) = Mount();
        Assert.AreEqual(0, exitCode, output);
    }

    public void Dispose()
    {
        Unmount();
        _directory.Dispose();
    }

    private (int ExitCode, string Output) Mount()
    {
        (int exitCode, string output) = SystemCommand.Run("mount", "-o", _options, Image, Path);
        _isMounted = exitCode == 0;
        return (exitCode, output);
    }

    private void Unmount()
    {
        if (_isMounted)
        {
            // Lazy: a process that a failed test left behind must not keep the mount in place.
            (int exitCode, _) = SystemCommand.Run("umount", Path);
            _ = exitCode == 0 ? default : SystemCommand.Run("umount", "-l", Path);
            _isMounted = false;
        }
    }
}
