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

    /// <summary>The lowest limit of the process's control group and its ancestors.</summary>
    /// <param name="groups">Where the groups are.</param>
    /// <param name="membership">The file that tells in which this process is.</param>
    /// <returns>The largest number when there is none.</returns>
    public static long LimitIn(string groups, string membership) => !File.Exists(membership) ? long.MaxValue
        : File.ReadLines(membership).SelectMany(line => LimitsOf(groups, line)).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>In version 1, <c>memory.stat</c> also has the limit of ancestors that a container does not see.</summary>
    private static IEnumerable<long> LimitsOf(string groups, string line) => line.Split(':', 3) switch
    {
        [_, "", string group] => Read(groups, group, "memory.max"),
        [_, "memory", string group] =>
            [.. Read($"{groups}/memory", group, "memory.limit_in_bytes"), .. Read($"{groups}/memory", group, "memory.stat", "hierarchical_memory_limit ")],
        _ => [],
    };

    /// <summary>Reads a number in a group and in each ancestor. A container may see its own group as the root.</summary>
    private static IEnumerable<long> Read(string root, string group, string file, string label = "")
    {
        string[] names = group.Split('/');
        return Enumerable.Range(1, names.Length).Select(depth => $"{root}{string.Join('/', names[..depth])}/{file}").Where(File.Exists)
            .SelectMany(File.ReadLines).Where(line => line.StartsWith(label, StringComparison.Ordinal))
            .Select(line => long.TryParse(line.AsSpan(label.Length), CultureInfo.InvariantCulture, out long limit) ? limit : long.MaxValue);
    }
}
