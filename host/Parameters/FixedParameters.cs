using static Marekvs.Host.Parameters.ConfigParameter;

namespace Marekvs.Host.Parameters;

/// <summary>
/// Parameters of Redis that tell something about this node although they change nothing: tools ask for them. Each value is
/// what is the case here, under every name it has in Redis.
/// </summary>
internal static class FixedParameters
{
    public static IReadOnlyList<ConfigParameter> All { get; } =
        [.. Facts(), .. AtStart().Select(parameter => parameter with { HasNoEffect = true })];

    private static IEnumerable<ConfigParameter> Facts() =>
    [
        // Everything is in the journal, and there is no file of a snapshot.

        // A node has no replicas.
        .. Named("0", "min-replicas-to-write", "min-slaves-to-write"),

        // Under which address it is found is a setting (MAREKVS_ADVERTISE).
        Fact("bind-source-addr", ""),
        Fact("cluster-announce-bus-port", "0"),
        .. Named("", "cluster-announce-client-ipv4", "cluster-announce-client-ipv6"),
        .. Named("0", "cluster-announce-client-port", "cluster-announce-client-tls-port"),
        Fact("cluster-announce-hostname", ""),
        Fact("cluster-announce-ip", ""),
        Fact("cluster-announce-port", "0"),
        Fact("cluster-announce-tls-port", "0"),
        Fact("cluster-preferred-endpoint-type", "ip"),
        .. Named("", "replica-announce-ip", "slave-announce-ip"),
        .. Named("0", "replica-announce-port", "slave-announce-port"),

        // Who sets these counts on their effect.
        Fact("backup-sealed-ttl", "0"),
        Fact("hide-user-data-from-log", "no"),
        Fact("import-mode", "no"),
        Fact("rdma-bind", ""),
        Fact("rdma-port", "0"),
        new("syslog-enabled", () => "no"),
        UntilTheEnd("unixsocketgroup", () => ""),
        Fact("tls-ciphers", ""),
        Fact("tls-ciphersuites", ""),
        Fact("tls-dh-params-file", ""),
        Fact("tls-prefer-server-ciphers", "no"),
        Fact("tls-session-cache-size", "0"),
        Fact("tls-session-cache-timeout", "0"),
    ];

    /// <summary>What Redis too reads at its start only. The newer ones may be set to what they are: a tool that
    /// restores all it has read does not know to leave them out.</summary>
    private static IEnumerable<ConfigParameter> AtStart() =>
    [
        new("always-show-logo", () => "no"),
        UntilTheEnd("aof_rewrite_cpulist", () => "") with { Alias = "aof-rewrite-cpulist" },
        new("appenddirname", () => "journal"),
        new("appendfilename", () => ""),
        UntilTheEnd("bgsave_cpulist", () => "") with { Alias = "bgsave-cpulist" },
        UntilTheEnd("bio_cpulist", () => "") with { Alias = "bio-cpulist" },
        new("cluster-config-file", () => ""),
        new("cluster-port", () => "0"),
        new("disable-thp", () => "no"),
        new("enable-module-command", () => "no"),
        new("enable-protected-configs", () => "no"),
        UntilTheEnd("hash-seed", () => ""),
        UntilTheEnd("io-threads-do-reads", () => "yes"),
        UntilTheEnd("mptcp", () => "no"),
        new("rdbchecksum", () => "no"),
        UntilTheEnd("rdma-completion-vector", () => "-1"),
        UntilTheEnd("rdma-rx-size", () => "0"),
        UntilTheEnd("repl-mptcp", () => "no"),
        UntilTheEnd("server_cpulist", () => "") with { Alias = "server-cpulist" },
        new("set-proc-title", () => "no"),
        new("socket-mark-id", () => "0"),
        new("supervised", () => "no"),
        new("syslog-facility", () => ""),
        new("syslog-ident", () => ""),
    ];

    private static IEnumerable<ConfigParameter> Named(string value, params IEnumerable<string> names) =>
        names.Select(name => Fact(name, value));
}
