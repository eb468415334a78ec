using System.Reflection;

namespace Marekvs.Testing.Processes;

/// <summary>What the build made beside the tests; a project that starts nodes says so with <c>StartsNodes</c>.
/// </summary>
public static class BuiltFiles
{
    private static readonly Lazy<string?> Precompiled = new(FindPrecompiled);

    /// <summary>The node.</summary>
    public static string HostAssembly => Metadata("HostAssembly");

    /// <summary>The plugins that come with it.</summary>
    public static string HostPlugins => Path.Combine(Path.GetDirectoryName(HostAssembly)!, "plugins");

    /// <summary>Plugins written for tests.</summary>
    public static string TestPlugins => Metadata("TestPlugins");

    /// <summary>What runs a node's assembly. A packed program may be tested in place of the node that was built.</summary>
    public static string[] CommandOf(string assembly) =>
        assembly != HostAssembly ? ["dotnet", "exec", assembly]
        : Environment.GetEnvironmentVariable("MAREKVS_TEST_PROGRAM") is { Length: > 0 } program ? [program]
        : ["dotnet", "exec", Precompiled.Value ?? assembly];

    /// <summary>The ReadyToRun copy that <c>tests/precompiled</c> makes, or null if it is missing or out of date.</summary>
    private static string? FindPrecompiled()
    {
        string built = Path.GetDirectoryName(HostAssembly)!;
        string copy = built + "-precompiled";
        var marker = new FileInfo(Path.Combine(copy, "complete"));
        DateTime changed = Directory.EnumerateFiles(built, "*", SearchOption.AllDirectories).Max(File.GetLastWriteTimeUtc);
        return marker.Exists && marker.LastWriteTimeUtc >= changed ? Path.Combine(copy, Path.GetFileName(HostAssembly)) : null;
    }

    private static string Metadata(string key) => Assembly.GetEntryAssembly()!
        .GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(attribute => attribute.Key == key).Value!;
}
