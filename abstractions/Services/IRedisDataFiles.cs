namespace Marekvs.Abstractions.Services;

/// <summary>The files in which a redis-server with the node's configuration would keep its data.</summary>
public interface IRedisDataFiles
{
    /// <summary>The path of the RDB file, which need not exist.</summary>
    string Dump { get; }

    /// <summary>Whether the configuration says <c>appendonly yes</c>.</summary>
    bool IsAppendOnly { get; }

    /// <summary>The append-only files that exist in a directory.</summary>
    IEnumerable<string> AppendOnlyFilesIn(string directory);
}
