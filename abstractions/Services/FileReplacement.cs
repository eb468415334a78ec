using Marekvs.Abstractions.Storage;

namespace Marekvs.Abstractions.Services;

/// <summary>Puts new content into a file, whole or not at all.</summary>
public static class FileReplacement
{
    /// <summary>The file behind a link, which is the one to change.</summary>
    /// <param name="path">A path.</param>
    public static string TargetOf(string path) => File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;

    /// <summary>Replaces a file.</summary>
    /// <param name="target">The file, no link.</param>
    /// <param name="content">The new content.</param>
    /// <param name="mode">Who may read and write it, where the system has such modes.</param>
    /// <exception cref="IOException">It cannot be written; it is as it was.</exception>
    /// <exception cref="UnauthorizedAccessException">As above.</exception>
    public static void Write(string target, byte[] content, UnixFileMode mode) => Write(target, file => file.Write(content), mode);

    /// <summary>The same for content that is written piece by piece.</summary>
    public static void Write(string target, Action<Stream> write, UnixFileMode mode)
    {
        string fresh = target + ".new";
        File.Delete(fresh);
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write, Share = FileShare.None };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        try
        {
            using FileStream file = new(fresh, options);
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(file.SafeFileHandle, mode);
            }

            write(file);
            DiskSync.SyncFile(file);
        }
        catch
        {
            // It may be what has filled the disk.
            File.Delete(fresh);
            throw;
        }

        DiskSync.Rename(fresh, target);
    }
}
