using System.Globalization;

namespace Marekvs.Host.Settings;

/// <summary>The memory that this process may use: its container's, else the machine's. Of a container .NET tells only the
/// three quarters that it takes for its heap.</summary>
internal static class MachineMemory
{
    private static readonly long GroupLimit = LimitIn("/sys/fs/cgroup", "/proc/self/cgroup");

    /// <summary>The memory in bytes.</summary>
    public static long Bytes { get; } = Of(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, GroupLimit);

    /// <summary>The container's limit; 0 if it has none, or if the heap was given a limit of its own.</summary>
    public static long ContainerBytes => Bytes == GroupLimit ? Bytes : 0;

    /// <summary>The memory, from what .NET may take for its heap and the limit of the container.</summary>
    /// <param name="heapBytes">What the heap may take.</param>
    /// <param name="limitBytes">The limit of the container; the largest number for none.</param>
    public static long Of(long heapBytes, long limitBytes) =>
        Math.Abs((heapBytes / 3 * 4) - limitBytes) <= limitBytes / 100 ? limitBytes : heapBytes;

    /// <summary>The limit that control groups set.</summary>
    /// <param name="groups">Where the groups are.</param>
    /// <param name="membership">The file that tells in which this process is.</param>
    /// <returns>The largest number when there is none.</returns>
    public static long LimitIn(string groups, string membership) => !File.Exists(membership) ? long.MaxValue
        : File.ReadLines(membership).SelectMany(line => FilesOf(groups, line)).Where(File.Exists).Select(Read)
            .DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>Both versions of control groups; a container may see its own group as the root.</summary>
    private static string[] FilesOf(string groups, string line) => line.Split(':', 3) switch
    {
        [_, "", string group] => [$"{groups}{group}/memory.max", $"{groups}/memory.max"],
        [_, "memory", string group] =>
            [$"{groups}/memory{group}/memory.limit_in_bytes", $"{groups}/memory/memory.limit_in_bytes"],
        _ => [],
    };

    private static long Read(string file) =>
        long.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out long limit) ? limit : long.MaxValue;
}
