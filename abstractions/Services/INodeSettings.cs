namespace Marekvs.Abstractions.Services;

/// <summary>Reads the node's own settings, by their names in <c>modules.json</c>.</summary>
public interface INodeSettings
{
    /// <summary>Whether the node was started with a redis.conf or with redis-server's arguments.</summary>
    bool HasRedisDirectives { get; }

    /// <summary>The path of that redis.conf, or else of <c>modules.json</c>.</summary>
    string File { get; }

    /// <summary>The names of the storage provider and the cluster provider.</summary>
    (string Storage, string Cluster) Providers { get; }

    /// <summary>The value at startup. <c>node.data</c>, <c>node.backup</c> and <c>node.rdb</c> (null for none) are absolute, and
    /// <c>node.shards</c> is never automatic.</summary>
    /// <typeparam name="T">The setting's type, such as <see cref="string"/>, <see cref="bool"/> or <see cref="ListenAddress"/>. An
    /// optional port is a nullable <see cref="int"/>.</typeparam>
    /// <exception cref="KeyNotFoundException">There is no such setting.</exception>
    T Read<T>(string name);

    /// <summary>The setting's environment variable and its default value.</summary>
    /// <exception cref="KeyNotFoundException">There is no such setting.</exception>
    (string Variable, string Default) Describe(string name);
}
