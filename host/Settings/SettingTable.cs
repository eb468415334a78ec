using System.Net;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;
using static Marekvs.Host.Settings.SettingShapes;

namespace Marekvs.Host.Settings;

/// <summary>Every setting of a node, once. Providers declare theirs themselves.</summary>
internal static class SettingTable
{
    public static readonly Setting<IReadOnlyList<string>> Modules = new(
        "modules", "MAREKVS_MODULES", "", Names,
        "Command families to load, each a folder under plugins/modules.");

    public static readonly Setting<IReadOnlyList<string>> DisabledFeatures = new(
        "features.disabled", "MAREKVS_DISABLED_FEATURES", "", Names,
        "Built-in features not to load, each a folder under plugins/features. Their settings then have no effect.");

    public static readonly Setting<string> Storage = new(
        "storage.provider", "MAREKVS_STORAGE", "rocksdb", Text,
        "Storage provider; --settings lists its settings.");

    public static readonly Setting<string> Cluster = new(
        "cluster.provider", "MAREKVS_CLUSTER", "standalone", Text,
        "Cluster provider; --settings lists its settings.");

    public static readonly Setting<int> NodeId = new(
        "node.id", "MAREKVS_NODE_ID", "1", Number(1, 65535),
        "Node ID. It must be unique in the cluster; only the replacement of a lost node reuses one.");

    public static readonly Setting<string> DataDirectory = new(
        "node.data", "MAREKVS_DATA_DIR", "data", Text,
        "Data directory, for the journal and the store. Only one process can use it at a time.");

    public static readonly Setting<string> BackupDirectory = new(
        "node.backup", "MAREKVS_BACKUP_DIR", "backupdir", Text,
        "Directory that BACKUP writes to, absolute or relative to node.data.");

    public static readonly Setting<string> ArchiveLocation = new(
        "archive.to", "MAREKVS_ARCHIVE_TO", "", Text,
        "The directory or S3 URL of the backups, to which the journal is archived for point-in-time recovery; empty for none.");

    public static readonly Setting<int> ArchiveIntervalMs = new(
        "archive.intervalMs", "MAREKVS_ARCHIVE_INTERVAL_MS", "5000", Number(50, 3_600_000),
        "Time between uploads to the archive.");

    public static readonly Setting<string> S3Region = new(
        "s3.region", "MAREKVS_S3_REGION", "us-east-1", Text,
        "The region of the bucket, for which requests are signed.");

    public static readonly Setting<string> S3AccessKey = new(
        "s3.accessKeyId", "MAREKVS_S3_ACCESS_KEY_ID", "", Text,
        "The access key for S3.");

    public static readonly Setting<string> S3SecretKey = new(
        "s3.secretAccessKey", "MAREKVS_S3_SECRET_ACCESS_KEY", "", Text,
        "Its secret.")
    { IsSecret = true };

    public static readonly Setting<string> S3Secrets = new(
        "s3.secrets", "MAREKVS_S3_SECRETS", "", Text,
        "Instead of those two: a directory with the files access-key-id and secret-access-key, and optionally session-token, ca.crt, " +
        "proxy-username and proxy-password. Keys and tokens are read for each request.");

    public static readonly Setting<bool> S3IsVirtualHosted = new(
        "s3.virtualHostedStyle", "MAREKVS_S3_VIRTUAL_HOSTED_STYLE", "false", TrueOrFalse,
        "Name the bucket in the host name of requests instead of their path.");

    public static readonly Setting<string> S3Proxy = new(
        "s3.proxy", "MAREKVS_S3_PROXY", "", Text,
        "The URL of an HTTP proxy for S3; empty for none.");

    public static readonly Setting<string> RdbFile = new(
        "node.rdb", "MAREKVS_RDB_FILE", "", Text,
        "The RDB file that SAVE and BGSAVE write, relative to node.data; empty: they write none.");

    public static readonly Setting<string> PluginsDirectory = new(
        "node.plugins", "MAREKVS_PLUGINS", "plugins", Text,
        "Plugin directory, absolute or relative to the executable.");

    public static readonly Setting<string> MorePlugins = new(
        "node.morePlugins", "MAREKVS_MORE_PLUGINS", "", Text,
        "Additional directory for your own plugins, searched before node.plugins.");

    public static readonly Setting<int> Shards = new(
        "node.shards", "MAREKVS_SHARDS", "auto", NumberOrAuto(1, 64),
        "Number of lock shards, the parts of the keyspace that can be written in parallel; auto: two per core, from 8 to 64, and one on a single core.");

    public static readonly Setting<int> Databases = new(
        "node.databases", "MAREKVS_DATABASES", "16", Number(1, StoredName.Spaces),
        "Number of databases. Use the same value on all nodes.");

    public static readonly Setting<LogLevel> LogFrom = new(
        "node.logLevel", "MAREKVS_LOGLEVEL", "info",
        OneOf(
            ("debug", LogLevel.Debug), ("info", LogLevel.Information), ("warning", LogLevel.Warning),
            ("error", LogLevel.Error), ("none", LogLevel.None)),
        "Log level: debug, info, warning, error or none.");

    public static readonly Setting<string> LogFile = new(
        "node.logFile", "MAREKVS_LOGFILE", "", Text,
        "File to append the log to; empty: standard output.");

    public static readonly Setting<string> PidFile = new(
        "node.pidFile", "MAREKVS_PIDFILE", "", Text,
        "File that holds the process ID while the node runs.");

    public static readonly Setting<bool> Daemonizes = new(
        "node.daemonize", "MAREKVS_DAEMONIZE", "false", TrueOrFalse,
        "Run in the background once the node is ready, unless systemd supervises it.");

    public static readonly Setting<ListenAddress> RespAddress = new(
        "listen.resp", "MAREKVS_RESP_ADDR", "127.0.0.1:6379", Address,
        "Address and port for Redis clients; port 0 picks a free port.");

    public static readonly Setting<IReadOnlyList<IPAddress>> FurtherAddresses = new(
        "listen.furtherAddresses", "MAREKVS_FURTHER_ADDRS", "", Addresses,
        "Addresses to bind all client ports to, in addition to that of listen.resp.");

    public static readonly Setting<bool> HasPlainPort = new(
        "listen.plain", "MAREKVS_PLAIN", "true", TrueOrFalse,
        "Open the plaintext port of listen.resp; false leaves only TLS and the Unix socket.");

    public static readonly Setting<OptionalPort> TlsPort = new(
        "listen.tlsPort", "MAREKVS_PORT_TLS", "0", Port,
        "TLS port for Redis clients; 0: disabled; auto picks a free port.");

    public static readonly Setting<OptionalPort> StandalonePort = new(
        "listen.standalonePort", "MAREKVS_PORT_STANDALONE", "0", Port,
        "Port on which a cluster appears as a single Redis server; uses TLS if listen.tlsPort is set; 0: disabled; auto picks a free port.");

    public static readonly Setting<OptionalPort> SentinelPort = new(
        "listen.sentinelPort", "MAREKVS_PORT_SENTINEL", "0", Port,
        "Port of the built-in Sentinel, usually 26379; 0: disabled; auto picks a free port.");

    public static readonly Setting<string> UnixSocket = new(
        "listen.unixSocket", "MAREKVS_UNIXSOCKET", "", Text,
        "Path of a Unix socket for Redis clients.");

    public static readonly Setting<UnixFileMode> UnixSocketMode = new(
        "listen.unixSocketMode", "MAREKVS_UNIXSOCKETPERM", "0", Permissions,
        "Permissions of the Unix socket, such as 770; 0: use the umask.");

    public static readonly Setting<ListenAddress> HttpAddress = new(
        "listen.http", "MAREKVS_HTTP_ADDR", "127.0.0.1:9121", Address,
        "HTTP address and port for /metrics, /status, /alive, /ready, /caught-up and /drain.");

    public static readonly Setting<IReadOnlyList<string>> HttpNames = new(
        "listen.httpNames", "MAREKVS_HTTP_NAMES", "", Names,
        "Public host names allowed in HTTP requests, such as db1.example.com or *.example.com; addresses and private names " +
        "always work.");

    public static readonly Setting<Audience> ConsoleAudience = new(
        "listen.console", "MAREKVS_CONSOLE", "local", Audiences,
        "Who may open the console at listen.http: no (nobody), local (browsers on this machine) or yes (everybody).");

    public static readonly Setting<string> Password = new(
        "listen.password", "MAREKVS_REQUIREPASS", "", Text,
        "The password clients must give; empty for none.")
    { IsSecret = true };

    public static readonly Setting<bool> ShowsCluster = new(
        "listen.mode", "MAREKVS_REDIS_MODE", "cluster", OneOf(("cluster", true), ("standalone", false)),
        "Mode that a cluster node reports in INFO, HELLO and CLUSTER NODES: cluster or standalone. " +
        "listen.standalonePort offers both at once.");

    public static readonly Setting<IReadOnlyList<string>> Users = new(
        "access.users", "MAREKVS_USERS", "", Lines,
        "Users and their ACL rules, such as \"alice on >secret ~cache:* +@read\"; one per line in the environment variable.")
    { IsSecret = true };

    public static readonly Setting<string> AclFile = new(
        "access.file", "MAREKVS_ACLFILE", "", Text,
        "ACL file, read at startup and used by ACL LOAD and ACL SAVE. Cannot be combined with access.users.");

    public static readonly Setting<IReadOnlyList<string>> RenamedCommands = new(
        "access.renamedCommands", "MAREKVS_RENAMED_COMMANDS", "", Lines,
        "Commands to rename (\"CONFIG b840fc\") or disable (\"FLUSHALL\"); one per line in the environment variable.")
    { IsSecret = true };

    public static readonly Setting<long> AclLogLength = new(
        "access.logLength", "MAREKVS_ACLLOG_MAX_LEN", "128", LongNumber(0),
        "Maximum number of ACL LOG entries.");

    public static readonly Setting<bool> AllowsChannelsAtFirst = new(
        "access.pubsubDefault", "MAREKVS_ACL_PUBSUB_DEFAULT", "resetchannels",
        OneOf(("resetchannels", false), ("allchannels", true)),
        "Default channel access of new users: resetchannels (none) or allchannels.");

    public static readonly Setting<bool> ProtectedMode = new(
        "listen.protectedMode", "MAREKVS_PROTECTED_MODE", "true", TrueOrFalse,
        "Refuse remote clients while no password is set.");

    public static readonly Setting<int> Backlog = new(
        "listen.backlog", "MAREKVS_BACKLOG", "511", Number(1, 65535),
        "TCP listen backlog.");

    public static readonly Setting<int> KeepAliveSeconds = new(
        "listen.keepAliveSeconds", "MAREKVS_TCP_KEEPALIVE", "300", Number(0, int.MaxValue),
        "Idle time before TCP keepalive probes check for a dead client; 0: disabled.");

    public static readonly Setting<int> SocketThreads = new(
        "listen.socketThreads", "MAREKVS_SOCKET_THREADS", "auto", NumberOrAuto(1, 256),
        "Threads that read sockets and run commands; auto: half the cores, and two on two or three cores.");

    public static readonly Setting<string> TlsCertificate = new(
        "tls.certificate", "MAREKVS_TLS_CERT_FILE", "", Text,
        "PEM file with this node's certificate, followed by any intermediate certificates.");

    public static readonly Setting<string> TlsKey = new(
        "tls.key", "MAREKVS_TLS_KEY_FILE", "", Text,
        "PEM file with the private key, unless the certificate file includes it.");

    public static readonly Setting<string> TlsKeyPassword = new(
        "tls.keyPassword", "MAREKVS_TLS_KEY_FILE_PASS", "", Text,
        "Passphrase of the private key.")
    { IsSecret = true };

    public static readonly Setting<string> TlsClientCertificate = new(
        "tls.clientCertificate", "MAREKVS_TLS_CLIENT_CERT_FILE", "", Text,
        "Separate client certificate for outgoing connections.");

    public static readonly Setting<string> TlsClientKey = new(
        "tls.clientKey", "MAREKVS_TLS_CLIENT_KEY_FILE", "", Text,
        "Private key of the client certificate.");

    public static readonly Setting<string> TlsClientKeyPassword = new(
        "tls.clientKeyPassword", "MAREKVS_TLS_CLIENT_KEY_FILE_PASS", "", Text,
        "Passphrase of the client certificate's key.")
    { IsSecret = true };

    public static readonly Setting<string> TlsAuthorities = new(
        "tls.authorities", "MAREKVS_TLS_CA_CERT_FILE", "", Text,
        "PEM file with trusted CA certificates.");

    public static readonly Setting<string> TlsAuthoritiesDirectory = new(
        "tls.authoritiesDirectory", "MAREKVS_TLS_CA_CERT_DIR", "", Text,
        "Directory of trusted CA certificates, named *.pem, *.crt or by hash.");

    public static readonly Setting<Demand> TlsClientCertificates = new(
        "tls.authClients", "MAREKVS_TLS_AUTH_CLIENTS", "yes", Demands,
        "Whether clients must present a certificate: yes, optional or no.");

    public static readonly Setting<CertifiedName> TlsUserFrom = new(
        "tls.authClientsUser", "MAREKVS_TLS_AUTH_CLIENTS_USER", "off",
        OneOf(("off", CertifiedName.Off), ("CN", CertifiedName.CN), ("URI", CertifiedName.URI)),
        "Certificate field that authenticates a client as an ACL user: off, CN or URI.");

    public static readonly Setting<string> TlsProtocols = new(
        "tls.protocols", "MAREKVS_TLS_PROTOCOLS", "", Text,
        "Restrict TLS to one version: TLSv1.2 or TLSv1.3.");

    public static readonly Setting<bool> TlsResumesSessions = new(
        "tls.sessionCaching", "MAREKVS_TLS_SESSION_CACHING", "true", TrueOrFalse,
        "Allow TLS session resumption when client certificates are not requested.");

    public static readonly Setting<int> TlsReloadSeconds = new(
        "tls.reloadSeconds", "MAREKVS_TLS_AUTO_RELOAD_INTERVAL", "10", Number(0, int.MaxValue),
        "Interval between checks for changed TLS files; 0: never reload.");

    public static readonly Setting<Demand> TlsBetweenNodes = new(
        "tls.cluster", "MAREKVS_TLS_CLUSTER", "no", Demands,
        "TLS between nodes: no, optional (with peers that support it, for a rolling migration) or yes.");

    public static readonly Setting<bool> TlsToMaster = new(
        "tls.replication", "MAREKVS_TLS_REPLICATION", "false", TrueOrFalse,
        "TLS to the master of REPLICAOF and to the target of MIGRATE.");

    public static readonly Setting<bool> TlsChecksNames = new(
        "tls.checkNames", "MAREKVS_TLS_CHECK_NAMES", "false", TrueOrFalse,
        "On outgoing connections, verify that the peer's certificate matches its host name.");

    public static readonly Setting<bool> TlsForHttp = new(
        "tls.http", "MAREKVS_TLS_HTTP", "false", TrueOrFalse,
        "Serve HTTPS instead of HTTP.");

    public static readonly Setting<bool> TlsForSentinel = new(
        "tls.sentinel", "MAREKVS_TLS_SENTINEL", "false", TrueOrFalse,
        "Use TLS on listen.sentinelPort, and direct its clients to TLS ports.");

    public static readonly Setting<IReadOnlyList<string>> SentinelNames = new(
        "sentinel.names", "MAREKVS_SENTINEL_NAMES", "mymaster", Names,
        "Master names that the built-in Sentinel answers for.");

    public static readonly Setting<string> SentinelPassword = new(
        "sentinel.password", "MAREKVS_SENTINEL_PASSWORD", "", Text,
        "The password clients must give on listen.sentinelPort; empty for none.")
    { IsSecret = true };

    public static readonly Setting<int> ClientsMax = new(
        "limits.clients", "MAREKVS_MAXCLIENTS", "10000", Number(1, int.MaxValue),
        "Maximum number of client connections.");

    public static readonly Setting<int> IdleSeconds = new(
        "limits.idleSeconds", "MAREKVS_TIMEOUT", "0", Number(0, int.MaxValue),
        "Close clients that are idle for this long; 0: never.");

    public static readonly Setting<long> BulkBytesMax = new(
        "limits.bulk", "MAREKVS_PROTO_MAX_BULK_LEN", "512mb", Bytes,
        "Maximum size of one argument.");

    public static readonly Setting<long> BacklogBytes = new(
        "limits.replicaBacklog", "MAREKVS_REPL_BACKLOG", "16mb", Bytes,
        "Replication backlog for Redis replicas that reconnect; a replica that missed more needs a full synchronisation.");

    public static readonly Setting<long> QueryBufferMax = new(
        "limits.queryBuffer", "MAREKVS_QUERY_BUFFER", "1gb", Bytes,
        "Maximum size of one command.");

    public static readonly Setting<long> TrackedKeysMax = new(
        "limits.trackedKeys", "MAREKVS_TRACKING_TABLE_MAX_KEYS", "1000000", LongNumber(0),
        "Maximum number of keys tracked for client-side caching; 0: as many as fit.");

    public static readonly Setting<OutputLimits> OutputBytesMax = new(
        "limits.output", "MAREKVS_OUTPUT_LIMITS", OutputLimitText.Format(OutputLimits.Default), OutputLimitText.Shape,
        "Output buffer limits per client class: hard limit, soft limit, and seconds allowed above the soft limit.");

    public static readonly Setting<MemorySize> ClientMemoryMax = new(
        "limits.clientMemory", "MAREKVS_MAXMEMORY_CLIENTS", "0", ClientMemoryText.Shape,
        "Memory limit for all clients together, as a size or a percentage of memory.max; the largest are closed first. "
        + "0: unread output may take a quarter of the heap.");

    public static readonly Setting<KeyspaceEvents> Events = new(
        "keyspace.events", "MAREKVS_NOTIFY_KEYSPACE_EVENTS", "", EventLetters.Shape,
        "Keyspace notifications to publish, with the flags of Redis's notify-keyspace-events.");

    public static readonly Setting<bool> RemoteEvents = new(
        "keyspace.remoteEvents", "MAREKVS_NOTIFY_REMOTE_EVENTS", "false", TrueOrFalse,
        "Also publish notifications for writes from other nodes: \"replicated\", and \"del\" when the key is deleted.");

    public static readonly Setting<bool> IsLocal = new(
        "cluster.consistency", "MAREKVS_CLUSTER_CONSISTENCY", "coordinated", OneOf(("coordinated", false), ("local", true)),
        "coordinated (connected nodes answer like one Redis) or local (no coordinator, no distributed lock, and no round trip for " +
        "blind writes; two clients can get the same lock, job or number). With local, routing.destructive, routing.counters, " +
        "routing.leads, routing.pipelines, streams.read and copies.read default to their fastest values.");

    public static readonly Setting<bool> RoutesDestructive = new(
        "routing.destructive", "MAREKVS_ROUTING_DESTRUCTIVE", "owner", OneOf(("owner", true), ("local", false)),
        "Where pops, conditional writes and other read-modify-write commands run: owner (on the key's coordinator, " +
        "so that all nodes give consistent results) or local (on the node that receives them; " +
        "deletes then take no lock at the coordinator).");

    public static readonly Setting<IReadOnlyList<string>> RoutedCounters = new(
        "routing.counters", "MAREKVS_ROUTING_COUNTERS", CounterNames.All, CounterNames.Shape,
        "Counters (INCR and similar) that also run on the coordinator, so that no two clients get the same value: all, " +
        "none (each node increments locally, which is faster), or a list of key prefixes.");

    public static readonly Setting<IReadOnlyList<string>> GlobalPrefixes = new(
        "routing.global", "MAREKVS_ROUTING_GLOBAL", "", GlobalPrefixList.Shape,
        "Prefixes of keys that have one coordinator for all regions, such as locks that must be unique everywhere. " +
        "Each may name the coordinator's region, as in lock:,bull: home=eu. Read-modify-write commands and deletes on these keys " +
        "wait for that region. CLUSTER CONFIG SET changes the list at run time.");

    public static readonly Setting<bool> LeadsAsOne = new(
        "routing.leads", "MAREKVS_ROUTING_LEADS", "auto", OneOf(("auto", true), ("spread", false)),
        "What happens once a command uses keys of several coordinators, as most scripts do: auto (switch to one global " +
        "coordinator, until none has for 10 minutes) or spread (keep partition coordinators, and run such commands on the node " +
        "that receives them).");

    public static readonly Setting<bool> RoutesInParallel = new(
        "routing.pipelines", "MAREKVS_ROUTING_PIPELINES", "ordered", OneOf(("ordered", false), ("parallel", true)),
        "How pipelined commands are forwarded: ordered (a round trip whenever the coordinator changes) or parallel (to " +
        "all coordinators at once, in order per key only).");

    public static readonly Setting<bool> ReadsStable = new(
        "streams.read", "MAREKVS_STREAM_READ", "stable", OneOf(("fast", false), ("stable", true)),
        "XREAD in a cluster: stable (briefly delay an entry until no older one can arrive from a connected " +
        "node) or fast (return local entries at once; readers miss entries when several nodes write).");

    public static readonly Setting<bool> ReadsWhole = new(
        "copies.read", "MAREKVS_COPIES_READ", "whole", OneOf(("fast", false), ("whole", true)),
        "Multi-key remote reads (MGET, SINTER and similar): whole (never see part of a transaction, at the cost of " +
        "re-reading at an owner that lags) or fast (use each cached remote key as it is).");

    public static readonly Setting<int> IdempotencySeconds = new(
        "streams.idempotencySeconds", "MAREKVS_STREAM_IDMP_DURATION", "100",
        Number(1, Abstractions.Limits.IdempotencySecondsMax),
        "How long a stream keeps the idempotency IDs of XADD IDMP and IDMPAUTO, unless XCFGSET overrides it.");

    public static readonly Setting<int> IdempotentIdsMax = new(
        "streams.idempotentIdsMax", "MAREKVS_STREAM_IDMP_MAXSIZE", "100", Number(1, Abstractions.Limits.IdempotentIdsMax),
        "Maximum number of idempotency IDs that a stream keeps per producer.");

    public static readonly Setting<SyncMode> Sync = new(
        "journal.sync", "MAREKVS_SYNC", "interval",
        OneOf(("interval", SyncMode.Interval), ("always", SyncMode.Always), ("no", SyncMode.No)),
        "When the journal is synced to disk, so that writes survive a power loss: always (before the reply), interval, or no.");

    public static readonly Setting<int> SyncIntervalMs = new(
        "journal.syncIntervalMs", "MAREKVS_SYNC_INTERVAL_MS", "128", Number(1, 60_000),
        "Maximum time between syncs when journal.sync is interval.");

    public static readonly Setting<long> SegmentBytes = new(
        "journal.segment", "MAREKVS_SEGMENT", "64mb", Bytes,
        "Size of one journal segment, 1mb to 1gb.");

    public static readonly Setting<int> CheckpointSeconds = new(
        "journal.checkpointSeconds", "MAREKVS_CHECKPOINT_SECONDS", "0", Number(0, 86_400),
        "Maximum time between checkpoints, which write changes to the store. 0: 5 seconds, or 30 under heavy writes.");

    public static readonly Setting<long> CheckpointBytes = new(
        "journal.checkpoint", "MAREKVS_CHECKPOINT_BYTES", "256mb", Bytes,
        "Start a checkpoint early when the journal has grown by this much.");

    public static readonly Setting<bool> HoldsBallast = new(
        "journal.ballast", "MAREKVS_BALLAST", "true", TrueOrFalse,
        "Preallocate the disk space that deletes need, so that no other program can take it.");

    public static readonly Setting<MemorySize> MemoryLimit = new(
        "memory.limit", "MAREKVS_MEMORY_LIMIT", "0", Memory,
        "Memory for the whole process, in bytes or percent of RAM; at least 192mb. 0: the container's limit, if there is one.");

    public static readonly Setting<MemorySize> MemoryMax = new(
        "memory.max", "MAREKVS_MEMORY_MAX", "0", Memory,
        "Memory for data, in bytes or percent; what does not fit stays on disk, unless eviction.policy says otherwise. " +
        "0: up to a quarter of memory.limit or RAM, and reaching it evicts no keys.");

    public static readonly Setting<MemorySize> WriteLimit = new(
        "memory.writeLimit", "MAREKVS_WRITE_LIMIT", "0", Memory,
        "Memory for the writes of one command, transaction or script, in bytes or percent; a larger one is refused. " +
        "0: a quarter of memory.limit, or without that limit memory.max, but at least 512mb.");

    public static readonly Setting<EvictionPolicy> Policy = new(
        "eviction.policy", "MAREKVS_MAXMEMORY_POLICY", EvictionPolicy.None.Name,
        OneOf([.. EvictionPolicy.All.Select(policy => (policy.Name, policy))]),
        "Which keys are deleted when the data reaches its limit; same values as Redis's maxmemory-policy.");

    public static readonly Setting<long> DataMax = new(
        "eviction.max", "MAREKVS_MAXDATA", "0", Bytes,
        "Size limit for all data, in memory and on disk; 0: memory.max under a policy that evicts, otherwise unlimited.");

    public static readonly Setting<int> Samples = new(
        "eviction.samples", "MAREKVS_MAXMEMORY_SAMPLES", "5", Number(1, int.MaxValue),
        "Keys sampled per eviction; values above 64 count as 64.");

    public static readonly Setting<int> LogFactor = new(
        "eviction.lfuLogFactor", "MAREKVS_LFU_LOG_FACTOR", "10", Number(0, int.MaxValue),
        "LFU counter factor: the higher it is, the more accesses are needed to raise a key's counter.");

    public static readonly Setting<int> DecayMinutes = new(
        "eviction.lfuDecayMinutes", "MAREKVS_LFU_DECAY_TIME", "1", Number(0, int.MaxValue),
        "Minutes after which a key's LFU counter decays by one; 0: never.");

    public static readonly Setting<int> ResidentElements = new(
        "memory.residentElements", "MAREKVS_RESIDENT_ELEMENTS", "4096", Number(16, 10_000_000),
        "Collections up to this many elements can be held in memory as a whole, unless they exceed 256 bytes times this number (at least 1 MiB).");

    public static readonly Setting<int> ReaderThreads = new(
        "memory.readerThreads", "MAREKVS_READER_THREADS", "4", Number(1, 256),
        "Threads that load data from the store.");

    public static readonly Setting<int> ScrubRecords = new(
        "keyspace.scrubRecords", "MAREKVS_SCRUB_RECORDS", "1000", Number(0, 1_000_000),
        "Records per second that the background scrub verifies against their digests; 0: disabled.");

    public static readonly Setting<long> BusyMilliseconds = new(
        "scripts.busyMilliseconds", "MAREKVS_BUSY_REPLY_THRESHOLD", "5000", LongNumber(0),
        "How long a script runs before other clients get BUSY and SCRIPT KILL can end it; 0: they keep waiting.");

    public static readonly Setting<long> SlowMicroseconds = new(
        "diagnostics.slowlogMicroseconds", "MAREKVS_SLOWLOG_SLOWER_THAN", "10000", LongNumber(-1),
        "SLOWLOG records commands that take longer than this; -1: disabled.");

    public static readonly Setting<long> SlowLogLength = new(
        "diagnostics.slowlogLength", "MAREKVS_SLOWLOG_MAX_LEN", "128", LongNumber(0),
        "Maximum number of SLOWLOG entries.");

    public static readonly Setting<long> LargeRequestBytes = new(
        "diagnostics.largeRequestBytes", "MAREKVS_LARGE_REQUEST_BYTES", "1048576", LongNumber(-1),
        "COMMANDLOG records requests of at least this size; -1: disabled.");

    public static readonly Setting<long> LargeRequestLogLength = new(
        "diagnostics.largeRequestLogLength", "MAREKVS_LARGE_REQUEST_LOG_LEN", "128", LongNumber(0),
        "Maximum number of large requests in COMMANDLOG.");

    public static readonly Setting<long> LargeReplyBytes = new(
        "diagnostics.largeReplyBytes", "MAREKVS_LARGE_REPLY_BYTES", "1048576", LongNumber(-1),
        "COMMANDLOG records commands with replies of at least this size; -1: disabled.");

    public static readonly Setting<long> LargeReplyLogLength = new(
        "diagnostics.largeReplyLogLength", "MAREKVS_LARGE_REPLY_LOG_LEN", "128", LongNumber(0),
        "Maximum number of large replies in COMMANDLOG.");

    public static readonly Setting<int> LoggedArguments = new(
        "diagnostics.loggedArguments", "MAREKVS_LOGGED_ARGUMENTS", "32", Number(2, int.MaxValue),
        "Maximum arguments per command shown in SLOWLOG and COMMANDLOG.");

    public static readonly Setting<long> LoggedArgumentBytes = new(
        "diagnostics.loggedArgumentBytes", "MAREKVS_LOGGED_ARGUMENT_BYTES", "128", LongNumber(1),
        "Maximum bytes per argument shown in SLOWLOG and COMMANDLOG.");

    public static readonly Setting<int> ConflictLogBytes = new(
        "diagnostics.conflictLogBytes", "MAREKVS_CONFLICT_LOG_BYTES", "8388608", Number(0, 64 * 1024 * 1024),
        "Memory and disk space of this node's conflict log, in bytes; 0: conflicts are only counted.");

    public static readonly Setting<bool> CountsSlotCosts = new(
        "diagnostics.slotStats", "MAREKVS_SLOT_STATS", "false", TrueOrFalse,
        "Track CPU time and traffic per slot for CLUSTER SLOT-STATS.");

    public static readonly Setting<string> ReplicaOf = new(
        "replica.of", "MAREKVS_REPLICAOF", "", ServerAddressText.Shape,
        "Host and port of a Redis master to replicate. Its data replaces all existing data. Ignored after REPLICAOF NO ONE.");

    public static readonly Setting<string> MasterUser = new(
        "replica.masterUser", "MAREKVS_MASTERUSER", "", Text,
        "User name for the master; empty: the default user.");

    public static readonly Setting<string> MasterPassword = new(
        "replica.masterPassword", "MAREKVS_MASTERAUTH", "", Text,
        "Password for the master; empty for none.")
    { IsSecret = true };

    public static readonly Setting<long> MasterDatabase = new(
        "replica.masterDatabase", "MAREKVS_MASTERDB", "-1", LongNumber(-1),
        "Replicate only this database of the master, into database 0; -1: all databases, keeping their numbers.");

    public static readonly Setting<bool> IsReplicaReadOnly = new(
        "replica.readOnly", "MAREKVS_REPLICA_READ_ONLY", "true", TrueOrFalse,
        "Refuse client writes while replicating from a master.");

    public static readonly Setting<bool> HasLongReplies = new(
        "diagnostics.longReplies", "MAREKVS_LONG_REPLIES", "false", TrueOrFalse,
        "Extend SLOWLOG GET, LATENCY LATEST, CLUSTER SHARDS and INFO commandstats with the fields that Redis 8 and " +
        "Valkey added. This breaks clients that expect a fixed number of fields.");

    public static readonly Setting<long> LongMilliseconds = new(
        "diagnostics.latencyThresholdMs", "MAREKVS_LATENCY_MONITOR_THRESHOLD", "0", LongNumber(0),
        "LATENCY records events that take longer than this; 0: disabled.");

    public static readonly Setting<bool> CountsDurations = new(
        "diagnostics.latencyTracking", "MAREKVS_LATENCY_TRACKING", "true", TrueOrFalse,
        "Track per-command latency for LATENCY HISTOGRAM and INFO latencystats.");

    public static readonly Setting<IReadOnlyList<double>> Percentiles = new(
        "diagnostics.latencyPercentiles", "MAREKVS_LATENCY_PERCENTILES", "50 99 99.9", Percentages,
        "The percentiles that INFO latencystats shows.");

    public static readonly Setting<Audience> DebugCommand = new(
        "access.debugCommand", "MAREKVS_ENABLE_DEBUG_COMMAND", "no", Audiences,
        "Who may use DEBUG: no (nobody), local (clients of this machine) or yes (everybody).");

    /// <summary>The variable that names the configuration file; the one setting the file cannot hold.</summary>
    public const string ConfigVariable = "MAREKVS_CONFIG";

    /// <summary>All rows, in the order of <c>--help</c>.</summary>
    public static IReadOnlyList<Setting> All { get; } =
    [
        Modules, DisabledFeatures, Storage, Cluster, NodeId, DataDirectory, BackupDirectory, RdbFile, PluginsDirectory, MorePlugins,
        Shards, Databases, LogFrom,
        RespAddress, HttpAddress, HttpNames, ConsoleAudience, Password, ProtectedMode, ShowsCluster, Backlog,
        KeepAliveSeconds, SocketThreads, FurtherAddresses, HasPlainPort, TlsPort, StandalonePort, SentinelPort, UnixSocket, UnixSocketMode,
        TlsCertificate, TlsKey, TlsKeyPassword, TlsClientCertificate, TlsClientKey, TlsClientKeyPassword,
        TlsAuthorities, TlsAuthoritiesDirectory, TlsClientCertificates, TlsUserFrom, TlsProtocols, TlsResumesSessions,
        TlsReloadSeconds, TlsBetweenNodes, TlsToMaster, TlsChecksNames, TlsForHttp, TlsForSentinel,
        SentinelNames, SentinelPassword,
        LogFile, PidFile, Daemonizes,
        Users, AclFile, RenamedCommands, AclLogLength, AllowsChannelsAtFirst, DebugCommand,
        IsLocal, RoutesDestructive, RoutedCounters, GlobalPrefixes, LeadsAsOne, RoutesInParallel, ReadsStable, ReadsWhole,
        IdempotencySeconds, IdempotentIdsMax,
        ReplicaOf, MasterUser, MasterPassword, MasterDatabase, IsReplicaReadOnly, BacklogBytes,
        ClientsMax, IdleSeconds, BulkBytesMax, QueryBufferMax, TrackedKeysMax, OutputBytesMax, ClientMemoryMax, Events, RemoteEvents,
        Sync, SyncIntervalMs, SegmentBytes, CheckpointSeconds, CheckpointBytes, HoldsBallast,
        ArchiveLocation, ArchiveIntervalMs, S3Region, S3AccessKey, S3SecretKey, S3Secrets, S3IsVirtualHosted, S3Proxy,
        Policy, DataMax, Samples, LogFactor, DecayMinutes,
        MemoryLimit, MemoryMax, WriteLimit, ResidentElements, ReaderThreads, ScrubRecords,
        BusyMilliseconds,
        SlowMicroseconds, SlowLogLength, LargeRequestBytes, LargeRequestLogLength, LargeReplyBytes, LargeReplyLogLength,
        LoggedArguments, LoggedArgumentBytes, ConflictLogBytes, CountsSlotCosts, HasLongReplies,
        LongMilliseconds, CountsDurations, Percentiles,
    ];
}
