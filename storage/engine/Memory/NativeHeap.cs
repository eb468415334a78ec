using System.Runtime.InteropServices;

namespace Marekvs.Storage.Engine;

/// <summary>The heap of the C library, which the store and .NET's compiler use.</summary>
internal static partial class NativeHeap
{
    /// <summary>Gives its free pages back to the system. By itself glibc does so only behind the last one in use.</summary>
    public static void Trim()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        try
        {
            _ = Trim(keptBytes: 0);
        }
        catch (EntryPointNotFoundException)
        {
            // musl needs no telling.
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Trim(nuint keptBytes);
}
