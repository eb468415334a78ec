using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Marekvs.Abstractions.Services;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Modules.Budgets.Accounts;

/// <summary>
/// The file of a <see cref="RunHistory"/>. It records its own identity, which a copy does not share. Each write creates a new file, so
/// copying old content over the current one is detected too.
/// <code>format u8 = 2 | inode 8 | creation time 12 | history</code>
/// </summary>
internal static class RunFile
{
    private const byte Format = 2;

    // Flags of statx(2), and the layout of its result, which is the same on all architectures.
    private const int EmptyPath = 0x1000;
    private const uint InodeAndCreationTime = 0x100 | 0x800;
    private const int StatusBytes = 256;
    private const int InodeAt = 32;
    private const int CreationTimeAt = 80;

    /// <returns>The history; empty if the file is a copy.</returns>
    public static byte[] Read(string path)
    {
        byte[] content = File.ReadAllBytes(path);
        if (content is [RunHistory.Format, ..])
        {
            // Format 1 is the bare history.
            Write(path, content);
            return content;
        }

        using SafeFileHandle file = File.OpenHandle(path);
        byte[] header = HeaderOf(file);
        return content.AsSpan().StartsWith(header) ? content[header.Length..] : [];
    }

    /// <summary>Replaces the file, durably.</summary>
    public static void Write(string path, byte[] history) => FileReplacement.Write(
        path, file => file.Write([.. HeaderOf(((FileStream)file).SafeFileHandle), .. history]), UnixFileMode.UserRead | UnixFileMode.UserWrite);

    /// <summary>On Linux, .NET reports neither the inode nor the true creation time.</summary>
    private static byte[] HeaderOf(SafeFileHandle file)
    {
        byte[] status = new byte[StatusBytes];
        if (!OperatingSystem.IsLinux())
        {
            BinaryPrimitives.WriteInt64LittleEndian(status.AsSpan(CreationTimeAt), File.GetCreationTimeUtc(file).Ticks);
        }
        else if (Statx(file, path: [0], EmptyPath, InodeAndCreationTime, status) != 0)
        {
            throw new IOException($"statx failed: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        return [Format, .. status.AsSpan(InodeAt, 8), .. status.AsSpan(CreationTimeAt, 12)];
    }

    [DllImport("libc", EntryPoint = "statx", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Statx(SafeFileHandle file, byte[] path, int flags, uint mask, [Out] byte[] status);
}
