using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>
/// File systems that write every change to a new place keep no space for what was reserved: on a full disk a write into
/// mapped memory ends the process. Btrfs can be told to write files of a directory in place; of the others the log
/// warns.</summary>
internal static partial class CopyOnWrite
{
    private const string Btrfs = "btrfs";

    // Requests of ioctl_iflags(2), and the flag of files that are written in place.
    private const nuint GetFlags = 0x80086601;
    private const nuint SetFlags = 0x40086602;
    private const int InPlace = 0x00800000;

    private const int ReadOnly = 0;

    /// <summary>Has files that a directory gets from now on written in place, or says that it cannot be done.</summary>
    /// <param name="directory">The journal's.</param>
    /// <param name="logger">Hears of it.</param>
    public static void Avoid(string directory, ILogger logger)
    {
        string format = FormatOf(directory);
        if (!Includes(format) || (format == Btrfs && TryWriteInPlace(directory)))
        {
            return;
        }

        logger.LogWarning(
            "Journal: {Directory} is on {Format}, which reserves no space: if the disk fills up, the process may " +
            "crash instead of refusing writes. Keep space free, or put the data directory on ext4 or XFS.",
            directory, format);
    }

    /// <summary>Whether a directory is on such a file system.</summary>
    public static bool IsUsedBy(string directory) => Includes(FormatOf(directory));

    private static bool Includes(string format) => format is Btrfs or "zfs" or "bcachefs";

    private static string FormatOf(string directory)
    {
        try
        {
            return new DriveInfo(directory).DriveFormat;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private static bool TryWriteInPlace(string directory)
    {
        int handle = Open(directory, ReadOnly);
        if (handle < 0)
        {
            return false;
        }

        long flags = 0;
        bool isDone = Control(handle, GetFlags, ref flags) == 0;
        if (isDone && (flags & InPlace) == 0)
        {
            flags |= InPlace;
            isDone = Control(handle, SetFlags, ref flags) == 0;
        }

        _ = Close(handle);
        return isDone;
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Control(int handle, nuint request, ref long argument);

    [LibraryImport("libc", EntryPoint = "close")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Close(int handle);
}
