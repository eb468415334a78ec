using System.Globalization;

namespace Marekvs.Abstractions.Storage;

/// <summary>How many files and sockets the system lets the process open, and how many of them are a store's.</summary>
public static class OpenFiles
{
    private const string Limits = "/proc/self/limits";
    private const string Open = "/proc/self/fd";
    private const int StoreMax = 1024;
    private const int StoreExtraMax = 64 * 1024;

    /// <summary>What the process may open now, <see cref="long.MaxValue"/> where the system does not tell. The
    /// runtime has raised the soft limit to the hard one.</summary>
    public static long Max =>
        File.Exists(Limits) ? LimitIn(File.ReadAllLines(Limits)) ?? long.MaxValue : long.MaxValue;

    /// <summary>What it has open, 0 where the system does not tell.</summary>
    public static int Count => Directory.Exists(Open) ? Directory.GetFileSystemEntries(Open).Length : 0;

    /// <summary>What a store may keep open: a quarter.</summary>
    /// <param name="max">What the process may open.</param>
    public static int ShareOfStore(long max) => (int)Math.Min(max / 4, StoreMax);

    /// <summary>What a store with a large cache may keep open beyond <see cref="ShareOfStore"/>: together, a sixteenth.</summary>
    /// <param name="max">What the process may open.</param>
    public static int ExtraShareOfStore(long max) => (int)Math.Clamp((max / 16) - StoreMax, 0, StoreExtraMax);

    /// <summary>Reads the soft limit: <c>Max open files  1024  4096  files</c>.</summary>
    /// <param name="lines">The system's table of limits.</param>
    /// <returns>Null when there is none.</returns>
    public static long? LimitIn(IEnumerable<string> lines)
    {
        const string Name = "Max open files";
        string? line = lines.FirstOrDefault(line => line.StartsWith(Name, StringComparison.Ordinal));
        string? soft = line?[Name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault();
        return long.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out long limit) ? limit : null;
    }
}
