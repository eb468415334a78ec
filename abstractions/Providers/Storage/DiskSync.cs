using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Abstractions.Storage;

/// <summary>Waits until files and their names are on the disk, and says so when they are not.</summary>
/// <remarks>A sync that failed must not be tried again: the system tells of lost pages once and takes them for written
/// afterwards. What the file holds has to be written anew, or given up.</remarks>
public static class DiskSync
{
    // Errors of open(2) and fsync(2).
    private const int Interrupted = 4;
    private const int BadDescriptor = 9;
    private const int AccessDenied = 13;
    private const int InvalidArgument = 22;

    private const int ReadOnly = 0;

    private const int SharingViolation = unchecked((int)0x80070020);

    private static readonly TimeSpan ReaderTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Makes what was written into a file survive a power loss.</summary>
    /// <param name="file">The file.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public static void SyncFile(FileStream file)
    {
        ArgumentNullException.ThrowIfNull(file);
        file.Flush();
        SyncFile(file.SafeFileHandle, file.Name);
    }

    /// <summary>Makes what a library wrote into its file survive a power loss. Windows lets nobody sync but who writes,
    /// so nothing happens there.</summary>
    /// <param name="path">The file.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public static void SyncFile(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            using SafeFileHandle file = File.OpenHandle(
                path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            SyncFile(file, path);
        }
    }

    /// <summary>Makes what was written into a file survive a power loss.</summary>
    /// <param name="file">The file.</param>
    /// <param name="name">What the error calls it.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public static void SyncFile(SafeFileHandle file, string name)
    {
        ArgumentNullException.ThrowIfNull(file);
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(file);
            return;
        }

        // Not by the runtime: it takes a file system that has made itself read-only for one that needs no sync.
        while (SyncOpenFile(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
            {
                throw Failed(name);
            }
        }
    }

    /// <summary>Makes the names in a directory survive a power loss: a new or renamed file is lost without its name.
    /// </summary>
    /// <param name="directory">The directory.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public static void SyncDirectory(string directory)
    {
        ArgumentNullException.ThrowIfNull(directory);
        if (OperatingSystem.IsWindows())
        {
            // The journal of NTFS covers names.
            return;
        }

        int handle = OpenDirectory(directory.Length == 0 ? "." : directory, ReadOnly);
        if (handle < 0)
        {
            // One that may be written into and not be read cannot be synced either.
            if (Marshal.GetLastPInvokeError() != AccessDenied)
            {
                throw Failed(directory);
            }

            return;
        }

        try
        {
            while (SyncOpenDirectory(handle) != 0)
            {
                // Some file systems sync files and know of no such thing for directories.
                int error = Marshal.GetLastPInvokeError();
                if (error is InvalidArgument or BadDescriptor)
                {
                    return;
                }

                if (error != Interrupted)
                {
                    throw Failed(directory);
                }
            }
        }
        finally
        {
            _ = CloseHandle(handle);
        }
    }

    /// <summary>Renames a file that is complete and synced, so that even a power loss leaves the old one or the new
    /// one.</summary>
    /// <param name="from">The file.</param>
    /// <param name="to">Its new name, in the same directory; what has it is replaced.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public static void Rename(string from, string to)
    {
        // Windows does not replace a file while somebody reads it, as backups and virus scanners briefly do.
        if (!OperatingSystem.IsWindows() || !SpinWait.SpinUntil(() => TryRename(from, to), ReaderTimeout))
        {
            File.Move(from, to, overwrite: true);
        }

        SyncDirectory(Path.GetDirectoryName(to) ?? to);
    }

    private static bool TryRename(string from, string to)
    {
        try
        {
            File.Move(from, to, overwrite: true);
            return true;
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException { HResult: SharingViolation })
        {
            return false;
        }
    }

    private static IOException Failed(string what)
    {
        int error = Marshal.GetLastPInvokeError();
        return new IOException($"{what} cannot be synced: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

#pragma warning disable SYSLIB1054 // Generated marshalling needs unsafe code, which these calls do not deserve.
    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int OpenDirectory([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SyncOpenDirectory(int handle);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SyncOpenFile(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "close")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int CloseHandle(int handle);
#pragma warning restore SYSLIB1054
}
