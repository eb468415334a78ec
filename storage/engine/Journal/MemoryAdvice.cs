using System.Runtime.InteropServices;

namespace Marekvs.Storage.Engine;

/// <summary>madvise(2), for Linux only. Failures are ignored: where the kernel does not take the advice, everything works as before.</summary>
internal static partial class MemoryAdvice
{
    /// <summary>Removes pages from the resident set. The page cache keeps those of a shared file; private ones lose their content.</summary>
    public const int DontNeed = 4;

    /// <summary>Makes pages present.</summary>
    public const int PopulateForWriting = 23;

    public static void Give(nuint start, nuint length, int advice) => _ = Advise(start, length, advice);

    [LibraryImport("libc", EntryPoint = "madvise")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Advise(nuint start, nuint length, int advice);
}
