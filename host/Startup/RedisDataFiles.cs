using Marekvs.Abstractions.Services;
using Marekvs.Host.Settings;

namespace Marekvs.Host.Startup;

/// <summary>Locates the files in which a redis-server with the node's configuration would keep its data.</summary>
internal sealed class RedisDataFiles(NodeSettings settings) : IRedisDataFiles
{
    private const string DefaultDump = "dump.rdb";

    /// <summary>The RDB file that a first start loads; it need not exist.</summary>
    public string Dump => settings.RdbFile ?? Path.Combine(settings.DataDirectory, DefaultDump);

    public bool IsAppendOnly => "yes".Equals(ValueOf("appendonly"), StringComparison.OrdinalIgnoreCase);

    /// <summary>The directory of <c>dir</c>, else the working directory, unless that has been deleted.</summary>
    private string RedisDirectory => settings.WorkingDirectory.Length > 0 || Directory.Exists(".") ? settings.PathOf(".") : settings.DataDirectory;

    /// <summary>The append-only files that exist in a directory.</summary>
    public IEnumerable<string> AppendOnlyFilesIn(string directory) =>
        new[] { ValueOf("appenddirname") ?? "appendonlydir", ValueOf("appendfilename") ?? "appendonly.aof" }
            .Select(name => Path.Combine(directory, name)).Where(Path.Exists);

    /// <summary>Files that the node has neither loaded nor saved. Redis's own directory is searched too: it differs from the
    /// data directory when <c>dir</c> is absent or overridden.</summary>
    public IEnumerable<string> FindUnloaded()
    {
        var known = new KnownRdbFiles(settings.DataDirectory);
        string[] dumps =
        [
            Dump, Path.Combine(RedisDirectory, ValueOf("dbfilename") ?? DefaultDump),
            .. Directory.EnumerateFiles(settings.DataDirectory, "*.rdb", new EnumerationOptions { IgnoreInaccessible = true }),
        ];
        return dumps.Where(path => File.Exists(path) && !known.WasLoaded(path) && !known.WasSaved(path))
            .Concat(AppendOnlyFilesIn(settings.DataDirectory)).Concat(AppendOnlyFilesIn(RedisDirectory)).Distinct();
    }

    private string? ValueOf(string name) => settings.AllDirectives.LastOrDefault(directive => directive.Name == name)?.Text;
}
