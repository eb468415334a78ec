namespace Marekvs.Host.Settings.RedisConf;

/// <summary>A line of redis.conf, or an argument of redis-server with its values.</summary>
/// <param name="Name">In small letters.</param>
/// <param name="Values">Without their quotes.</param>
/// <param name="File">Where it stands; null for an argument.</param>
/// <param name="Line">The number of its line.</param>
internal sealed record Directive(string Name, IReadOnlyList<string> Values, string? File = null, int Line = 0)
{
    public bool IsArgument => File is null;

    /// <summary>The values as CONFIG SET takes them.</summary>
    public string Text => string.Join(' ', Values);

    /// <summary>Names it in messages, without values that may be passwords.</summary>
    public string Source => IsArgument ? $"--{Name}" : $"{File}:{Line}: {Name}";

    public bool HasRightCount => Name switch
    {
        "save" or "sentinel" => true,
        "rename-command" => Values.Count == 2,
        "replicaof" or "slaveof" => Values.Count is 1 or 2,
        "bind" or "rdma-bind" or "user" or "loadmodule" or "client-output-buffer-limit" or "oom-score-adj-values"
            or "latency-tracking-info-percentiles" or "shutdown-on-sigint" or "shutdown-on-sigterm" => Values.Count > 0,
        _ => Values.Count == 1,
    };
}

/// <summary>What redis-server would have been started with, in the order in which it counts.</summary>
/// <param name="File">The full path of a redis.conf, or null.</param>
/// <param name="Input">Lines from standard input, which can be read only once, or null.</param>
/// <param name="Arguments">The rest of the command line.</param>
internal sealed record RedisArguments(string? File, Lazy<byte[]>? Input, IReadOnlyList<Directive> Arguments)
{
    public static RedisArguments None { get; } = new(null, null, []);
}
