using System.Net;
using Marekvs.Abstractions.Records;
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

    public static readonly Setting<string> Storage = new(
        "storage.provider", "MAREKVS_STORAGE", "rocksdb", Text,
        "The store that keeps the data; --settings lists its own settings.");

    public static readonly Setting<string> Cluster = new(
        "cluster.provider", "MAREKVS_CLUSTER", "standalone", Text,
        "How nodes find each other; --settings lists its own settings.");

    public static readonly Setting<int> NodeId = new(
        "node.id", "MAREKVS_NODE_ID", "1", Number(1, 65535),
        "This node's number, unique in its cluster and never given to another node.");

    public static readonly Setting<string> DataDirectory = new(
        "node.data", "MAREKVS_DATA_DIR", "data", Text,
        "Directory of journal and store; one process at a time may use it.");

    public static readonly Setting<string> BackupDirectory = new(
        "node.backup", "MAREKVS_BACKUP_DIR", "backupdir", Text,
        "Where BACKUP writes; a relative path is relative to node.data.");

    public static readonly Setting<string> RdbFile = new(
        "node.rdb", "MAREKVS_RDB_FILE", "", Text,
        "The RDB file that SAVE and BGSAVE write, relative to node.data; empty: they write none.");

    public static readonly Setting<string> PluginsDirectory = new(
        "node.plugins", "MAREKVS_PLUGINS", "plugins", Text,
        "Where plugins lie; a relative path is relative to the program.");

    public static readonly Setting<string> MorePlugins = new(
        "node.morePlugins", "MAREKVS_MORE_PLUGINS", "", Text,
        "A directory like node.plugins that is looked at first, for plugins of your own beside an installed program.");

    public static readonly Setting<int> Shards = new(
        "node.shards", "MAREKVS_SHARDS", "auto", NumberOrAuto(1, 64),
        "Parts of the keyspace that can be written at the same time; auto: one per processor.");

    public static readonly Setting<int> Databases = new(
        "node.databases", "MAREKVS_DATABASES", "16", Number(1, StoredName.Spaces),
        "Databases that clients may select; the same on all nodes.");

    public static readonly Setting<LogLevel> LogFrom = new(
        "node.logLevel", "MAREKVS_LOGLEVEL", "info",
        OneOf(
            ("debug", LogLevel.Debug), ("info", LogLevel.Information), ("warning", LogLevel.Warning),
            ("error", LogLevel.Error), ("none", LogLevel.None)),
        "The least severe messages that are printed: debug, info, warning, error or none.");

    public static readonly Setting<string> LogFile = new(
        "node.logFile", "MAREKVS_LOGFILE", "", Text,
        "The file that the log is added to; empty: standard output.");

    public static readonly Setting<string> PidFile = new(
        "node.pidFile", "MAREKVS_PIDFILE", "", Text,
        "A file that holds the number of the process while it serves.");

    public static readonly Setting<bool> Daemonizes = new(
        "node.daemonize", "MAREKVS_DAEMONIZE", "false", TrueOrFalse,
        "Go on in the background once the node is ready, unless systemd waits for it.");

    public static readonly Setting<ListenAddress> RespAddress = new(
        "listen.resp", "MAREKVS_RESP_ADDR", "127.0.0.1:6379", Address,
        "Where Redis clients connect; port 0 lets the system choose.");

    public static readonly Setting<IReadOnlyList<IPAddress>> FurtherAddresses = new(
        "listen.furtherAddresses", "MAREKVS_FURTHER_ADDRS", "", Addresses,
        "Addresses beside that of listen.resp on which all ports for clients are opened.");

    public static readonly Setting<bool> HasPlainPort = new(
        "listen.plain", "MAREKVS_PLAIN", "true", TrueOrFalse,
        "Whether the port of listen.resp is opened; false leaves TLS and the Unix socket.");

    public static readonly Setting<OptionalPort> TlsPort = new(
        "listen.tlsPort", "MAREKVS_PORT_TLS", "0", Port,
        "Where Redis clients connect with TLS; 0: nowhere; auto lets the system choose.");

    public static readonly Setting<OptionalPort> SentinelPort = new(
        "listen.sentinelPort", "MAREKVS_PORT_SENTINEL", "0", Port,
        "Where the node answers as a Sentinel, mostly 26379; 0: nowhere; auto lets the system choose.");

    public static readonly Setting<string> UnixSocket = new(
        "listen.unixSocket", "MAREKVS_UNIXSOCKET", "", Text,
        "A socket in the file system for Redis clients.");

    public static readonly Setting<UnixFileMode> UnixSocketMode = new(
        "listen.unixSocketMode", "MAREKVS_UNIXSOCKETPERM", "0", Permissions,
        "Who may use it, such as 770; 0 leaves it to the umask.");

    public static readonly Setting<ListenAddress> HttpAddress = new(
        "listen.http", "MAREKVS_HTTP_ADDR", "127.0.0.1:9121", Address,
        "Where /metrics, /status, /alive, /ready and /drain are served.");

    public static readonly Setting<IReadOnlyList<string>> HttpNames = new(
        "listen.httpNames", "MAREKVS_HTTP_NAMES", "", Names,
        "Public names under which HTTP is asked, such as db1.example.com or *.example.com; addresses and private names " +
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
        "What a node of a cluster shows itself as in INFO, HELLO and CLUSTER NODES: cluster, or standalone, so that " +
        "StackExchange.Redis sends commands with keys of several slots.");

    public static readonly Setting<IReadOnlyList<string>> Users = new(
        "access.users", "MAREKVS_USERS", "", Lines,
        "Users with their ACL rules, such as \"alice on >secret ~cache:* +@read\"; in the environment one a line.")
    { IsSecret = true };

    public static readonly Setting<string> AclFile = new(
        "access.file", "MAREKVS_ACLFILE", "", Text,
        "File of users for ACL LOAD and ACL SAVE, read at the start; instead of access.users.");

    public static readonly Setting<IReadOnlyList<string>> RenamedCommands = new(
        "access.renamedCommands", "MAREKVS_RENAMED_COMMANDS", "", Lines,
        "Commands with another name, as in \"CONFIG b840fc\", or with none, as in \"FLUSHALL\"; in the environment one a line.")
    { IsSecret = true };

    public static readonly Setting<long> AclLogLength = new(
        "access.logLength", "MAREKVS_ACLLOG_MAX_LEN", "128", LongNumber(0),
        "Refusals that ACL LOG remembers.");

    public static readonly Setting<bool> AllowsChannelsAtFirst = new(
        "access.pubsubDefault", "MAREKVS_ACL_PUBSUB_DEFAULT", "resetchannels",
        OneOf(("resetchannels", false), ("allchannels", true)),
        "Whether a new user may use every channel: resetchannels (none) or allchannels.");

    public static readonly Setting<bool> ProtectedMode = new(
        "listen.protectedMode", "MAREKVS_PROTECTED_MODE", "true", TrueOrFalse,
        "Refuse clients of other machines while there is no password.");

    public static readonly Setting<int> Backlog = new(
        "listen.backlog", "MAREKVS_BACKLOG", "511", Number(1, 65535),
        "Connections the system holds until they are accepted.");

    public static readonly Setting<int> KeepAliveSeconds = new(
        "listen.keepAliveSeconds", "MAREKVS_TCP_KEEPALIVE", "300", Number(0, int.MaxValue),
        "Ask a client that was silent for so long whether it is still there, and close it when it is not; 0: never.");

    public static readonly Setting<int> SocketThreads = new(
        "listen.socketThreads", "MAREKVS_SOCKET_THREADS", "auto", NumberOrAuto(1, 256),
        "Threads that read sockets and run commands; auto: half the processors, at least one.");

    public static readonly Setting<string> TlsCertificate = new(
        "tls.certificate", "MAREKVS_TLS_CERT_FILE", "", Text,
        "PEM file with this node's certificate, followed by those between it and the authority.");

    public static readonly Setting<string> TlsKey = new(
        "tls.key", "MAREKVS_TLS_KEY_FILE", "", Text,
        "PEM file with its private key, unless that is in the same file.");

    public static readonly Setting<string> TlsKeyPassword = new(
        "tls.keyPassword", "MAREKVS_TLS_KEY_FILE_PASS", "", Text,
        "What that key is encrypted with.")
    { IsSecret = true };

    public static readonly Setting<string> TlsClientCertificate = new(
        "tls.clientCertificate", "MAREKVS_TLS_CLIENT_CERT_FILE", "", Text,
        "Another certificate for the connections that this node makes.");

    public static readonly Setting<string> TlsClientKey = new(
        "tls.clientKey", "MAREKVS_TLS_CLIENT_KEY_FILE", "", Text,
        "Its private key.");

    public static readonly Setting<string> TlsClientKeyPassword = new(
        "tls.clientKeyPassword", "MAREKVS_TLS_CLIENT_KEY_FILE_PASS", "", Text,
        "What that key is encrypted with.")
    { IsSecret = true };

    public static readonly Setting<string> TlsAuthorities = new(
        "tls.authorities", "MAREKVS_TLS_CA_CERT_FILE", "", Text,
        "PEM file with the authorities whose certificates are trusted.");

    public static readonly Setting<string> TlsAuthoritiesDirectory = new(
        "tls.authoritiesDirectory", "MAREKVS_TLS_CA_CERT_DIR", "", Text,
        "A directory of such files, named *.pem, *.crt or by their hashes.");

    public static readonly Setting<Demand> TlsClientCertificates = new(
        "tls.authClients", "MAREKVS_TLS_AUTH_CLIENTS", "yes", Demands,
        "Whether clients must show a certificate: yes, optional or no.");

    public static readonly Setting<CertifiedName> TlsUserFrom = new(
        "tls.authClientsUser", "MAREKVS_TLS_AUTH_CLIENTS_USER", "off",
        OneOf(("off", CertifiedName.Off), ("CN", CertifiedName.CN), ("URI", CertifiedName.URI)),
        "Log a client in as the user that its certificate names: off, CN or URI.");

    public static readonly Setting<string> TlsProtocols = new(
        "tls.protocols", "MAREKVS_TLS_PROTOCOLS", "", Text,
        "TLSv1.2 or TLSv1.3, to speak only that one.");

    public static readonly Setting<bool> TlsResumesSessions = new(
        "tls.sessionCaching", "MAREKVS_TLS_SESSION_CACHING", "true", TrueOrFalse,
        "Let clients resume sessions, where they are not asked for certificates.");

    public static readonly Setting<int> TlsReloadSeconds = new(
        "tls.reloadSeconds", "MAREKVS_TLS_AUTO_RELOAD_INTERVAL", "10", Number(0, int.MaxValue),
        "How often the files are read to see whether they have changed; 0: never.");

    public static readonly Setting<Demand> TlsBetweenNodes = new(
        "tls.cluster", "MAREKVS_TLS_CLUSTER", "no", Demands,
        "TLS between nodes: no, optional (with those that can, while a cluster goes over) or yes.");

    public static readonly Setting<bool> TlsToMaster = new(
        "tls.replication", "MAREKVS_TLS_REPLICATION", "false", TrueOrFalse,
        "TLS to the master of REPLICAOF and to the target of MIGRATE.");

    public static readonly Setting<bool> TlsChecksNames = new(
        "tls.checkNames", "MAREKVS_TLS_CHECK_NAMES", "false", TrueOrFalse,
        "The certificate of a server or node that this one calls must have the name that it is called by.");

    public static readonly Setting<bool> TlsForHttp = new(
        "tls.http", "MAREKVS_TLS_HTTP", "false", TrueOrFalse,
        "Serve HTTPS in the place of HTTP.");

    public static readonly Setting<bool> TlsForSentinel = new(
        "tls.sentinel", "MAREKVS_TLS_SENTINEL", "false", TrueOrFalse,
        "Speak TLS on listen.sentinelPort, and send its clients to ports with TLS.");

    public static readonly Setting<IReadOnlyList<string>> SentinelNames = new(
        "sentinel.names", "MAREKVS_SENTINEL_NAMES", "mymaster", Names,
        "The names under which clients ask for their master.");

    public static readonly Setting<string> SentinelPassword = new(
        "sentinel.password", "MAREKVS_SENTINEL_PASSWORD", "", Text,
        "The password clients must give on listen.sentinelPort; empty for none.")
    { IsSecret = true };

    public static readonly Setting<int> ClientsMax = new(
        "limits.clients", "MAREKVS_MAXCLIENTS", "10000", Number(1, int.MaxValue),
        "Connections at one time.");

    public static readonly Setting<int> IdleSeconds = new(
        "limits.idleSeconds", "MAREKVS_TIMEOUT", "0", Number(0, int.MaxValue),
        "Close a client that was silent for so long; 0: never.");

    public static readonly Setting<long> BulkBytesMax = new(
        "limits.bulk", "MAREKVS_PROTO_MAX_BULK_LEN", "512mb", Bytes,
        "The longest argument a client may send.");

    public static readonly Setting<long> BacklogBytes = new(
        "limits.replicaBacklog", "MAREKVS_REPL_BACKLOG", "16mb", Bytes,
        "Changes kept for a Redis replica that loses its connection; one that has missed more copies all data anew.");

    public static readonly Setting<long> QueryBufferMax = new(
        "limits.queryBuffer", "MAREKVS_QUERY_BUFFER", "1gb", Bytes,
        "The longest command a client may send.");

    public static readonly Setting<long> TrackedKeysMax = new(
        "limits.trackedKeys", "MAREKVS_TRACKING_TABLE_MAX_KEYS", "1000000", LongNumber(0),
        "Keys remembered for client-side caching; 0: no bound.");

    public static readonly Setting<OutputLimits> OutputBytesMax = new(
        "limits.output", "MAREKVS_OUTPUT_LIMITS", OutputLimitText.Format(OutputLimits.Default), OutputLimitText.Shape,
        "Output that may wait for a client of a class: hard bytes, soft bytes, seconds beyond the soft bytes.");

    public static readonly Setting<MemorySize> ClientMemoryMax = new(
        "limits.clientMemory", "MAREKVS_MAXMEMORY_CLIENTS", "0", ClientMemoryText.Shape,
        "Memory of all clients together, as a size or a percentage of memory.max; the largest are closed first. "
        + "0: unread output may take a quarter of the heap.");

    public static readonly Setting<KeyspaceEvents> Events = new(
        "keyspace.events", "MAREKVS_NOTIFY_KEYSPACE_EVENTS", "", EventLetters.Shape,
        "Keyspace notifications that are published, in the letters of Redis's notify-keyspace-events.");

    public static readonly Setting<bool> RemoteEvents = new(
        "keyspace.remoteEvents", "MAREKVS_NOTIFY_REMOTE_EVENTS", "false", TrueOrFalse,
        "Publish notifications for what other nodes wrote as well: \"replicated\", and \"del\" when the key is gone.");

    public static readonly Setting<bool> RoutesDestructive = new(
        "routing.destructive", "MAREKVS_ROUTING_DESTRUCTIVE", "owner", OneOf(("owner", true), ("local", false)),
        "Where commands run that take something away or look before they write: at the first owner that can be reached, " +
        "so that all nodes answer as one, or on the local node.");

    public static readonly Setting<IReadOnlyList<string>> RoutedCounters = new(
        "routing.counters", "MAREKVS_ROUTING_COUNTERS", CounterNames.All, CounterNames.Shape,
        "Counters whose INCR and its like run there too, so that no two clients get the same number: all, none (each " +
        "node counts by itself, which is faster), or prefixes of their keys.");

    public static readonly Setting<bool> LeadsAsOne = new(
        "routing.leads", "MAREKVS_ROUTING_LEADS", "auto", OneOf(("auto", true), ("spread", false)),
        "Where they run once clients use keys of several owners together, as most scripts do: auto (all at one node, " +
        "on which the nodes agree then) or spread (at the owner of each key, and what has several where it was sent).");

    public static readonly Setting<bool> RoutesInParallel = new(
        "routing.pipelines", "MAREKVS_ROUTING_PIPELINES", "ordered", OneOf(("ordered", false), ("parallel", true)),
        "How such commands of a pipeline run: ordered (a round trip whenever the next has another owner) or parallel (at " +
        "all owners at once, in order for each key only).");

    public static readonly Setting<bool> ReadsStable = new(
        "streams.read", "MAREKVS_STREAM_READ", "stable", OneOf(("fast", false), ("stable", true)),
        "What XREAD sees among several nodes: stable (an entry once no older one can still arrive from a connected " +
        "node, which takes a moment) or fast (what is here; readers miss entries when several nodes write).");

    public static readonly Setting<bool> ReadsWhole = new(
        "copies.read", "MAREKVS_COPIES_READ", "whole", OneOf(("fast", false), ("whole", true)),
        "What MGET, SINTER and their like see of keys held elsewhere: whole (each transaction whole or not at all, for " +
        "a round trip to all nodes) or fast (each copy as it is).");

    public static readonly Setting<int> IdempotencySeconds = new(
        "streams.idempotencySeconds", "MAREKVS_STREAM_IDMP_DURATION", "100",
        Number(1, Abstractions.Limits.IdempotencySecondsMax),
        "How long a stream remembers the idempotent ids of XADD IDMP and IDMPAUTO, unless XCFGSET says otherwise.");

    public static readonly Setting<int> IdempotentIdsMax = new(
        "streams.idempotentIdsMax", "MAREKVS_STREAM_IDMP_MAXSIZE", "100", Number(1, Abstractions.Limits.IdempotentIdsMax),
        "How many of them it remembers of each producer.");

    public static readonly Setting<SyncMode> Sync = new(
        "journal.sync", "MAREKVS_SYNC", "interval",
        OneOf(("interval", SyncMode.Interval), ("always", SyncMode.Always), ("no", SyncMode.No)),
        "When writes are safe against power loss: always (before the reply), interval, or no.");

    public static readonly Setting<int> SyncIntervalMs = new(
        "journal.syncIntervalMs", "MAREKVS_SYNC_INTERVAL_MS", "128", Number(1, 60_000),
        "The longest time between syncs with journal.sync interval.");

    public static readonly Setting<long> SegmentBytes = new(
        "journal.segment", "MAREKVS_SEGMENT", "64mb", Bytes,
        "Bytes of one journal file, 1mb to 1gb.");

    public static readonly Setting<int> CheckpointSeconds = new(
        "journal.checkpointSeconds", "MAREKVS_CHECKPOINT_SECONDS", "0", Number(0, 86_400),
        "The longest time until a change is in the store. 0: 5 seconds, and 30 while much is written.");

    public static readonly Setting<long> CheckpointBytes = new(
        "journal.checkpoint", "MAREKVS_CHECKPOINT_BYTES", "256mb", Bytes,
        "Write to the store sooner when the journal grew by this much.");

    public static readonly Setting<MemorySize> MemoryMax = new(
        "memory.max", "MAREKVS_MEMORY_MAX", "0", Memory,
        "Memory for data, in bytes or percent; what does not fit stays on disk, unless eviction.policy says otherwise. " +
        "0: a quarter of the machine, and nothing is evicted for it.");

    public static readonly Setting<EvictionPolicy> Policy = new(
        "eviction.policy", "MAREKVS_MAXMEMORY_POLICY", EvictionPolicy.None.Name,
        OneOf([.. EvictionPolicy.All.Select(policy => (policy.Name, policy))]),
        "Which keys are deleted when the data reaches its bound, in the words of Redis's maxmemory-policy.");

    public static readonly Setting<long> DataMax = new(
        "eviction.max", "MAREKVS_MAXDATA", "0", Bytes,
        "The bound for all data, in memory and on disk; 0: memory.max under a policy that evicts, else none.");

    public static readonly Setting<int> Samples = new(
        "eviction.samples", "MAREKVS_MAXMEMORY_SAMPLES", "5", Number(1, int.MaxValue),
        "Keys that are compared for each that is evicted; more than 64 count as 64.");

    public static readonly Setting<int> LogFactor = new(
        "eviction.lfuLogFactor", "MAREKVS_LFU_LOG_FACTOR", "10", Number(0, int.MaxValue),
        "The higher, the more uses it takes to raise the frequency of a key.");

    public static readonly Setting<int> DecayMinutes = new(
        "eviction.lfuDecayMinutes", "MAREKVS_LFU_DECAY_TIME", "1", Number(0, int.MaxValue),
        "Minutes after which the frequency of a key falls by one; 0: never.");

    public static readonly Setting<int> ResidentElements = new(
        "memory.residentElements", "MAREKVS_RESIDENT_ELEMENTS", "4096", Number(16, 10_000_000),
        "Collections up to this many elements are held in memory as a whole.");

    public static readonly Setting<int> ReaderThreads = new(
        "memory.readerThreads", "MAREKVS_READER_THREADS", "4", Number(1, 256),
        "Threads that bring data in from the store.");

    public static readonly Setting<int> ScrubRecords = new(
        "keyspace.scrubRecords", "MAREKVS_SCRUB_RECORDS", "1000", Number(0, 1_000_000),
        "Records read again in a second, in the background, to see that digests are those of the data; 0: none.");

    public static readonly Setting<long> BusyMilliseconds = new(
        "scripts.busyMilliseconds", "MAREKVS_BUSY_REPLY_THRESHOLD", "5000", LongNumber(0),
        "How long a script runs until others are told that the node is busy, and SCRIPT KILL ends it; 0: they wait.");

    public static readonly Setting<long> SlowMicroseconds = new(
        "diagnostics.slowlogMicroseconds", "MAREKVS_SLOWLOG_SLOWER_THAN", "10000", LongNumber(-1),
        "SLOWLOG remembers calls that take longer; -1: none.");

    public static readonly Setting<long> SlowLogLength = new(
        "diagnostics.slowlogLength", "MAREKVS_SLOWLOG_MAX_LEN", "128", LongNumber(0),
        "Calls that SLOWLOG remembers.");

    public static readonly Setting<long> LargeRequestBytes = new(
        "diagnostics.largeRequestBytes", "MAREKVS_LARGE_REQUEST_BYTES", "1048576", LongNumber(-1),
        "COMMANDLOG remembers requests from this size on; -1: none.");

    public static readonly Setting<long> LargeRequestLogLength = new(
        "diagnostics.largeRequestLogLength", "MAREKVS_LARGE_REQUEST_LOG_LEN", "128", LongNumber(0),
        "Large requests that COMMANDLOG remembers.");

    public static readonly Setting<long> LargeReplyBytes = new(
        "diagnostics.largeReplyBytes", "MAREKVS_LARGE_REPLY_BYTES", "1048576", LongNumber(-1),
        "COMMANDLOG remembers calls with replies from this size on; -1: none.");

    public static readonly Setting<long> LargeReplyLogLength = new(
        "diagnostics.largeReplyLogLength", "MAREKVS_LARGE_REPLY_LOG_LEN", "128", LongNumber(0),
        "Calls with large replies that COMMANDLOG remembers.");

    public static readonly Setting<int> LoggedArguments = new(
        "diagnostics.loggedArguments", "MAREKVS_LOGGED_ARGUMENTS", "32", Number(2, int.MaxValue),
        "Arguments of a call that SLOWLOG and COMMANDLOG show.");

    public static readonly Setting<long> LoggedArgumentBytes = new(
        "diagnostics.loggedArgumentBytes", "MAREKVS_LOGGED_ARGUMENT_BYTES", "128", LongNumber(1),
        "Bytes of an argument that SLOWLOG and COMMANDLOG show.");

    public static readonly Setting<bool> CountsSlotCosts = new(
        "diagnostics.slotStats", "MAREKVS_SLOT_STATS", "false", TrueOrFalse,
        "Count time and traffic of each slot, for CLUSTER SLOT-STATS.");

    public static readonly Setting<string> ReplicaOf = new(
        "replica.of", "MAREKVS_REPLICAOF", "", ServerAddress.Shape,
        "Host and port of a Redis to follow, whose data replaces all that is here; not again after REPLICAOF NO ONE.");

    public static readonly Setting<string> MasterUser = new(
        "replica.masterUser", "MAREKVS_MASTERUSER", "", Text,
        "The user to be at that Redis; empty for the default one.");

    public static readonly Setting<string> MasterPassword = new(
        "replica.masterPassword", "MAREKVS_MASTERAUTH", "", Text,
        "The password to give to that Redis; empty for none.")
    { IsSecret = true };

    public static readonly Setting<long> MasterDatabase = new(
        "replica.masterDatabase", "MAREKVS_MASTERDB", "-1", LongNumber(-1),
        "The one database of that Redis to take, as database 0; -1: all, under their numbers.");

    public static readonly Setting<bool> IsReplicaReadOnly = new(
        "replica.readOnly", "MAREKVS_REPLICA_READ_ONLY", "true", TrueOrFalse,
        "Refuse writes of clients while a Redis is followed.");

    public static readonly Setting<bool> HasLongReplies = new(
        "diagnostics.longReplies", "MAREKVS_LONG_REPLIES", "false", TrueOrFalse,
        "Answer SLOWLOG GET, LATENCY LATEST, CLUSTER SHARDS and INFO commandstats with the elements that Redis 8 and " +
        "Valkey appended; clients that count elements fail on them.");

    public static readonly Setting<long> LongMilliseconds = new(
        "diagnostics.latencyThresholdMs", "MAREKVS_LATENCY_MONITOR_THRESHOLD", "0", LongNumber(0),
        "LATENCY remembers what takes longer; 0: nothing.");

    public static readonly Setting<bool> CountsDurations = new(
        "diagnostics.latencyTracking", "MAREKVS_LATENCY_TRACKING", "true", TrueOrFalse,
        "Count calls by how long they take, for LATENCY HISTOGRAM and INFO latencystats.");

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
        Modules, Storage, Cluster, NodeId, DataDirectory, BackupDirectory, RdbFile, PluginsDirectory, MorePlugins,
        Shards, Databases, LogFrom,
        RespAddress, HttpAddress, HttpNames, ConsoleAudience, Password, ProtectedMode, ShowsCluster, Backlog,
        KeepAliveSeconds, SocketThreads, FurtherAddresses, HasPlainPort, TlsPort, SentinelPort, UnixSocket, UnixSocketMode,
        TlsCertificate, TlsKey, TlsKeyPassword, TlsClientCertificate, TlsClientKey, TlsClientKeyPassword,
        TlsAuthorities, TlsAuthoritiesDirectory, TlsClientCertificates, TlsUserFrom, TlsProtocols, TlsResumesSessions,
        TlsReloadSeconds, TlsBetweenNodes, TlsToMaster, TlsChecksNames, TlsForHttp, TlsForSentinel,
        SentinelNames, SentinelPassword,
        LogFile, PidFile, Daemonizes,
        Users, AclFile, RenamedCommands, AclLogLength, AllowsChannelsAtFirst, DebugCommand,
        RoutesDestructive, RoutedCounters, LeadsAsOne, RoutesInParallel, ReadsStable, ReadsWhole,
        IdempotencySeconds, IdempotentIdsMax,
        ReplicaOf, MasterUser, MasterPassword, MasterDatabase, IsReplicaReadOnly, BacklogBytes,
        ClientsMax, IdleSeconds, BulkBytesMax, QueryBufferMax, TrackedKeysMax, OutputBytesMax, ClientMemoryMax, Events, RemoteEvents,
        Sync, SyncIntervalMs, SegmentBytes, CheckpointSeconds, CheckpointBytes,
        Policy, DataMax, Samples, LogFactor, DecayMinutes,
        MemoryMax, ResidentElements, ReaderThreads, ScrubRecords,
        BusyMilliseconds,
        SlowMicroseconds, SlowLogLength, LargeRequestBytes, LargeRequestLogLength, LargeReplyBytes, LargeReplyLogLength,
        LoggedArguments, LoggedArgumentBytes, CountsSlotCosts, HasLongReplies,
        LongMilliseconds, CountsDurations, Percentiles,
    ];
}
