using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Storage.Engine;

/// <summary>Disk space that other programs cannot take.</summary>
internal interface IBallast
{
    long Bytes { get; }

    /// <summary>Takes or releases space. If the disk refuses, <see cref="Bytes"/> says what is held.</summary>
    void Resize(long bytes);
}

/// <summary>A preallocated file without a name, so no backup copies it and no crash leaves it behind.</summary>
internal sealed partial class Ballast : IBallast, IDisposable
{
    private readonly SafeFileHandle _file;
    private long _bytes;

    private Ballast(SafeFileHandle file) => _file = file;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Creates an empty one.</summary>
    /// <returns>Null where preallocated space cannot be relied on.</returns>
    public static Ballast? TryCreate(string directory)
    {
        if (!OperatingSystem.IsLinux() || CopyOnWrite.IsUsedBy(directory))
        {
            return null;
        }

        try
        {
            string path = Path.Combine(directory, "ballast.tmp");
            SafeFileHandle file = File.OpenHandle(path, FileMode.Create, FileAccess.Write);
            File.Delete(path);
            return new Ballast(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public void Resize(long bytes)
    {
        if (bytes > Bytes && Allocate(_file, mode: 0, Bytes, bytes - Bytes) == 0)
        {
            Volatile.Write(ref _bytes, bytes);
        }
        else if (bytes != Bytes)
        {
            // A failed allocation may have taken a part.
            Truncate(Math.Min(bytes, Bytes));
        }
    }

    public void Dispose() => _file.Dispose();

    private void Truncate(long bytes)
    {
        try
        {
            RandomAccess.SetLength(_file, bytes);

            // ext4 counts the blocks as free only after its next commit.
            RandomAccess.FlushToDisk(_file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The journal and the store report a broken disk.
        }

        Volatile.Write(ref _bytes, bytes);
    }

    /// <summary>Unlike <c>posix_fallocate</c>, it never falls back to writing.</summary>
    [LibraryImport("libc", EntryPoint = "fallocate")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Allocate(SafeFileHandle file, int mode, long offset, long length);
}
