using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Marekvs.Storage.Engine;

/// <summary>The file pages of the loaded assemblies. Startup maps about 45 MB of them, of which a running node uses a part.</summary>
internal static class AssemblyPages
{
    private const string MappingsPath = "/proc/self/smaps";

    /// <summary>Removes them from the resident set, on Linux. They stay in the page cache, so the next use is a minor fault.</summary>
    /// <remarks>The same call would erase private data. So it covers only read-only mappings without modified pages, of assemblies that
    /// were loaded before the mappings are read and are never unloaded: their addresses cannot be reused meanwhile.</remarks>
    [UnconditionalSuppressMessage("SingleFile", "IL3000", Justification = "An empty location matches no mapping.")]
    public static void Release()
    {
        HashSet<string> files = [.. AppDomain.CurrentDomain.GetAssemblies().Where(static one => !one.IsCollectible).Select(static one => one.Location)];
        try
        {
            foreach ((nuint start, nuint end) in FindUnmodified(File.ReadLines(MappingsPath), files))
            {
                MemoryAdvice.Give(start, end - start, MemoryAdvice.DontNeed);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // This is not Linux, or no file descriptor is left. The pages stay.
        }
    }

    /// <summary>Finds the code and the whole-file mappings of some files in the lines of <c>smaps</c>.</summary>
    internal static IEnumerable<(nuint Start, nuint End)> FindUnmodified(IEnumerable<string> lines, HashSet<string> files)
    {
        (nuint, nuint)? range = null;
        foreach (string line in lines)
        {
            if (!char.IsAsciiLetterUpper(line[0]))
            {
                range = line.Split(' ', 6, StringSplitOptions.RemoveEmptyEntries) is [var addresses, var access, var offset, _, _, var file] &&
                    (access, offset) is ("r-xp", _) or ("r--s", "00000000") && files.Contains(file) && addresses.Split('-') is [var start, var end]
                    ? (Parse(start), Parse(end))
                    : null;
            }
            else if (range is { } found && line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var name and ("Anonymous:" or "Swap:"), var size, _])
            {
                // A modified page is in one of the two, and Swap comes last.
                if (size != "0")
                {
                    range = null;
                }
                else if (name == "Swap:")
                {
                    yield return found;
                }
            }
        }
    }

    private static nuint Parse(string address) => nuint.Parse(address, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
