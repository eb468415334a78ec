using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Marekvs.Native;

/// <summary>Raises the soft limit of open files to the hard one, as the usual runtime does by itself. The soft one is often
/// 1024, which leaves room for 600 clients.</summary>
internal static class OpenFilesLimit
{
    // RLIMIT_NOFILE of Linux.
    private const int OpenFiles = 7;

    [ModuleInitializer]
    public static void Raise()
    {
        if (GetLimit(OpenFiles, out Limit limit) == 0)
        {
            _ = SetLimit(OpenFiles, limit with { Soft = limit.Hard });
        }
    }

    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetLimit(int resource, out Limit limit);

    [DllImport("libc", EntryPoint = "setrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetLimit(int resource, in Limit limit);

    private readonly record struct Limit(ulong Soft, ulong Hard);
}
