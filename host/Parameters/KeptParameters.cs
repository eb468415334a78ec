using System.Globalization;
using static Marekvs.Host.Parameters.ConfigParameter;

namespace Marekvs.Host.Parameters;

/// <summary>
/// Parameters that have no effect on this node. Programs set them when they begin, and some read back what they set: a
/// value is checked as Redis does, and kept until the process ends.
/// </summary>
internal static class KeptParameters
{
    /// <summary>The parameters of one node, as they are at its start.</summary>
    public static IEnumerable<ConfigParameter> Create() =>
    [
        // How Redis writes its files.
        .. Switch("no", "aof-disable-auto-gc"),
        .. Switch("yes", "aof-load-truncated"),
        .. Switch("no", "aof-rewrite-incremental-fsync"),
        .. Switch("no", "aof-timestamp-enabled"),
        .. Switch("no", "aof-use-rdb-preamble"),
        .. Size(0, least: 0, "auto-aof-rewrite-min-size"),
        .. Count(0, least: 0, int.MaxValue, "auto-aof-rewrite-percentage"),
        .. Switch("no", "no-appendfsync-on-rewrite"),
        .. Switch("no", "rdb-del-sync-files"),
        .. Switch("no", "rdb-save-incremental-fsync"),
        .. Switch("no", "rdbcompression"),
        .. Switch("no", "stop-writes-on-bgsave-error"),
        .. Switch("yes", "appendonly"),
        .. Count(0, least: 0, long.MaxValue, "aof-load-corrupt-tail-max-size"),
        .. Word("strict", ["strict", "relaxed"], "rdb-version-check"),
        .. Word("yes", ["no", "yes", "clients"], "sanitize-dump-payload"),
        Text("save", check: CheckSavePoints),

        // How it frees memory and spreads its work over time.
        .. Switch("no", "activedefrag"),
        .. Count(25, least: 1, most: 99, "active-defrag-cycle-max"),
        .. Count(1, least: 1, most: 99, "active-defrag-cycle-min"),
        .. Size(100L << 20, least: 1, "active-defrag-ignore-bytes"),
        .. Count(1000, least: 1, long.MaxValue, "active-defrag-max-scan-fields"),
        .. Count(10, least: 0, most: 1000, "active-defrag-threshold-lower"),
        .. Count(100, least: 0, most: 1000, "active-defrag-threshold-upper"),
        .. Count(1, least: 1, most: 10, "active-expire-effort"),
        .. Switch("no", "activerehashing"),
        .. Count(500, least: 0, most: 100_000, "active-defrag-cycle-us"),
        .. Switch("no", "key-memory-histograms"),
        .. Count(16, least: 1, int.MaxValue, "lookahead"),
        .. Count(10, least: 1, most: 1000, "max-new-connections-per-cycle"),
        .. Count(1, least: 1, most: 1000, "max-new-tls-connections-per-cycle"),
        .. Count(16, least: 0, most: 128, "prefetch-batch-max-size"),
        .. Switch("no", "dynamic-hz"),
        .. Count(10, least: 0, int.MaxValue, "hz"),
        .. Switch("no", "jemalloc-bg-thread"),
        .. Switch("yes", "lazyfree-lazy-eviction"),
        .. Switch("yes", "lazyfree-lazy-expire"),
        .. Switch("yes", "lazyfree-lazy-server-del"),
        .. Switch("yes", "lazyfree-lazy-user-del"),
        .. Switch("yes", "lazyfree-lazy-user-flush"),
        .. Count(0, least: 0, most: 100, "maxmemory-eviction-tenacity"),

        // Up to where it packs small collections.
        .. Count(4096, least: 256, most: 65_536, "array-slice-size"),
        .. Count(10, least: 0, most: 256, "array-sparse-kmax"),
        .. Count(5, least: 0, most: 256, "array-sparse-kmin"),
        .. Count(512, least: 0, long.MaxValue, "hash-max-listpack-entries", "hash-max-ziplist-entries"),
        .. Size(64, least: 0, "hash-max-listpack-value", "hash-max-ziplist-value"),
        .. Count(0, least: 0, long.MaxValue, "hash-max-template-entries"),
        .. Count(0, least: 0, long.MaxValue, "hash-min-template-entries"),
        .. Count(0, least: 0, long.MaxValue, "hash-rdb-load-max-template-entries"),
        .. Count(0, least: 0, long.MaxValue, "hash-rdb-load-min-template-entries"),
        .. Size(3000, least: 0, "hll-sparse-max-bytes"),
        .. Count(0, least: 0, int.MaxValue, "list-compress-depth"),
        .. Count(-2, int.MinValue, int.MaxValue, "list-max-listpack-size", "list-max-ziplist-size"),
        .. Count(512, least: 0, long.MaxValue, "set-max-intset-entries"),
        .. Count(128, least: 0, long.MaxValue, "set-max-listpack-entries"),
        .. Size(64, least: 0, "set-max-listpack-value"),
        .. Size(4096, least: 0, "stream-node-max-bytes"),
        .. Count(100, least: 0, long.MaxValue, "stream-node-max-entries"),
        .. Count(128, least: 0, long.MaxValue, "zset-max-listpack-entries", "zset-max-ziplist-entries"),
        .. Size(64, least: 0, "zset-max-listpack-value", "zset-max-ziplist-value"),

        // How a master serves replicas, and one of a Redis Cluster its own.
        .. Switch("yes", "cluster-allow-pubsubshard-when-down"),
        .. Switch("yes", "cluster-allow-reads-when-down"),
        .. Switch("no", "cluster-allow-replica-migration"),
        Text("cluster-announce-human-nodename"),
        .. Count(60, least: 0, long.MaxValue, "cluster-blacklist-ttl"),
        .. Count(0, least: 0, most: 100, "cluster-compatibility-sample-ratio"),
        .. Word("sync", ["sync", "best-effort"], "cluster-config-save-behavior"),
        .. Size(0, least: 0, "cluster-link-sendbuf-limit"),
        .. Count(5000, least: 1, int.MaxValue, "cluster-manual-failover-timeout"),
        .. Count(10, least: 1, most: 100, "cluster-message-gossip-perc"),
        .. Count(1, least: 0, int.MaxValue, "cluster-migration-barrier"),
        .. Count(15_000, least: 0, long.MaxValue, "cluster-node-timeout"),
        .. Switch("no", "cluster-replica-no-failover", "cluster-slave-no-failover"),
        .. Count(10, least: 0, int.MaxValue, "cluster-replica-validity-factor", "cluster-slave-validity-factor"),
        .. Switch("no", "cluster-require-full-coverage"),
        .. Size(1 << 20, least: 0, "cluster-slot-migration-handoff-max-lag-bytes"),
        .. Count(1000, least: 0, long.MaxValue, "cluster-slot-migration-log-max-len"),
        .. Count(10_000, least: 0, long.MaxValue, "cluster-slot-migration-write-pause-timeout"),
        .. Switch("no", "dual-channel-replication-enabled"),
        .. Count(10, least: 0, int.MaxValue, "min-replicas-max-lag", "min-slaves-max-lag"),
        .. Switch("no", "repl-disable-tcp-nodelay"),
        .. Word("disabled", ["disabled", "on-empty-db", "swapdb", "flushdb", "flush-before-load"], "repl-diskless-load"),
        .. Switch("no", "repl-diskless-sync"),
        .. Count(5, least: 0, int.MaxValue, "repl-diskless-sync-delay"),
        .. Count(0, least: 0, int.MaxValue, "repl-diskless-sync-max-replicas"),
        .. Switch("no", "repl-rdb-channel"),
        .. Size(0, least: 0, "replica-full-sync-buffer-limit"),
        .. Switch("no", "replica-ignore-disk-write-errors"),
        .. Switch("yes", "replica-ignore-maxmemory", "slave-ignore-maxmemory"),
        .. Switch("no", "replica-lazy-flush", "slave-lazy-flush"),
        .. Count(0, least: -1, long.MaxValue, "slot-migration-max-failover-repl-bytes"),

        // How it ends, and what it tells the system.
        .. Switch("no", "crash-log-enabled"),
        .. Switch("no", "crash-memcheck-enabled"),
        .. Switch("no", "extended-redis-compatibility"),
        Text("ignore-warnings"),
        Text("locale-collate"),
        .. Word("legacy", ["legacy", "logfmt", "json"], "log-format"),
        .. Word("legacy", ["legacy", "iso8601", "milliseconds"], "log-timestamp-format"),
        .. Word("no", ["no", "yes", "relative", "absolute"], "oom-score-adj"),
        Text("oom-score-adj-values", "0 200 800"),
        Text("proc-title-template"),
        .. Word("ignore", ["ignore", "panic", "panic-on-replicas"], "propagation-error-behavior"),
        WayToStop("shutdown-on-sigint"),
        WayToStop("shutdown-on-sigterm"),
    ];

    private static ConfigParameter Text(string name, string atFirst = "", Func<string, string?>? check = null)
    {
        string text = atFirst;
        return new(name, () => text, (string value, out Action change) =>
        {
            change = () => text = value;
            return check?.Invoke(value);
        });
    }

    /// <summary>Pairs of seconds and changes.</summary>
    private static string? CheckSavePoints(string value)
    {
        string[] words = value.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        bool areCounts = words.All(word => long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out _));
        return areCounts && words.Length % 2 == 0 ? null : "Invalid save parameters";
    }

    private static ConfigParameter WayToStop(string name)
    {
        string words = "default";
        return Choices(
            name, ["default", "save", "nosave", "now", "force", "safe", "failover"], () => words, value => words = value);
    }

    private static IEnumerable<ConfigParameter> Switch(string atFirst, params string[] names)
    {
        bool isOn = atFirst == "yes";
        return [.. names.Select(name => YesNo(name, () => isOn, value => isOn = value))];
    }

    private static IEnumerable<ConfigParameter> Count(long atFirst, long least, long most, params string[] names)
    {
        long number = atFirst;
        return [.. names.Select(name => Number(name, () => number, value => number = value, least, most))];
    }

    private static IEnumerable<ConfigParameter> Size(long atFirst, long least, params string[] names)
    {
        long bytes = atFirst;
        return [.. names.Select(name => Bytes(name, () => bytes, value => bytes = value, least))];
    }

    private static IEnumerable<ConfigParameter> Word(string atFirst, string[] words, params string[] names)
    {
        string word = atFirst;
        return [.. names.Select(name => Choice(name, words, () => word, value => word = value))];
    }
}
