namespace Marekvs.Host.Services;

/// <summary>All numbers the node tells of itself. A new one is a row here, and shows in INFO, in the metrics and in
/// <c>/status</c>.</summary>
internal static class StatusFacts
{
    public static IReadOnlyList<StatusFact> All { get; } =
    [
        new("node.ready", "ready", "1 while the node is ready for clients.", s => s.Lifetime.IsReady ? 1 : 0),

        new("data.keys", "keys", "Existing keys.", s => s.Keyspace.Keys),
        new("data.keysWithDeadline", "keys_with_deadline", "Keys with a time to live.",
            s => s.Keyspace.KeysWithDeadline),
        Counter("data.expiredKeys", "expired_keys", "Keys removed because they expired.",
            s => s.Keyspace.ExpiredKeys, "stats"),
        Counter("data.evictedKeys", "evicted_keys", "Keys that this node deleted under the eviction policy.",
            s => s.Keyspace.EvictedKeys, "stats"),
        new("data.bytes", "data_bytes", "Data size counted against the eviction limit; 0 without a limit or a policy.",
            s => s.Keyspace.DataBytes)
        {
            Section = "memory",
        },
        Counter("data.hits", "keyspace_hits", "Reads that found their key.", s => s.Keyspace.Hits, "stats"),
        Counter("data.misses", "keyspace_misses", "Reads that did not find their key.",
            s => s.Keyspace.Misses, "stats"),
        Counter("data.coldCalls", "cold_calls", "Commands that waited for a read from the store.",
            s => s.Keyspace.ColdCalls, "stats"),
        new("data.parkedCalls", "parked_calls", "Commands waiting for a read from the store.", s => s.Keyspace.ParkedCalls)
        {
            Section = "stats",
        },
        new("data.waitingCalls", "waiting_calls", "Commands blocked on a key.", s => s.Keyspace.WaitingCalls),
        new("data.knownOrigins", "known_origins", "Node incarnations known to this node.",
            s => s.Keyspace.KnownOrigins),

        new("memory.residentKeys", "resident_keys", "Keys held in memory.", s => s.Keyspace.ResidentKeys)
        {
            Section = "memory",
        },
        new("memory.residentBytes", "resident_bytes", "Estimated memory used by data.", s => s.Keyspace.ResidentBytes),
        new("memory.maxBytes", "memory_max_bytes", "Memory limit for data.", s => s.Keyspace.MemoryMax),
        Counter("memory.droppedEntries", "dropped_entries", "Entries unloaded from memory; they remain on disk.",
            s => s.Keyspace.DroppedEntries, "memory"),
        new("memory.heapBytes", "gc_heap_bytes", "Memory of the managed heap.",
            _ => GC.GetGCMemoryInfo().HeapSizeBytes),
        Counter("memory.pauseSeconds", "gc_pause_seconds", "Time paused for garbage collection.",
            _ => GC.GetTotalPauseDuration().TotalSeconds),

        new("journal.writable", "journal_writable", "1 while the journal is writable.",
            s => s.Keyspace.IsWritable ? 1 : 0),
        Counter("journal.entries", "journal_entries", "Entries appended to the journal.",
            s => s.Keyspace.JournalEntries, "persistence"),
        Counter("journal.bytes", "journal_bytes", "Bytes appended to the journal.",
            s => s.Keyspace.JournalBytes, "persistence"),
        new("journal.segments", "journal_segments", "Journal files on disk.", s => s.Keyspace.JournalSegments)
        {
            Section = "persistence",
        },
        new("journal.ballastBytes", "journal_ballast_bytes", "Disk space preallocated for deletes.", s => s.Keyspace.BallastBytes)
        {
            Section = "persistence",
        },
        new("journal.unsyncedBytes", "journal_unsynced_bytes", "Journal bytes not yet synced to disk.",
            s => s.Keyspace.UnsyncedBytes)
        {
            Section = "persistence",
        },

        Counter("checkpoints.completed", "checkpoints", "Checkpoints that succeeded.", s => s.Keyspace.Checkpoints),
        Counter("checkpoints.failed", "checkpoint_failures", "Checkpoints that failed.",
            s => s.Keyspace.CheckpointFailures, "persistence"),
        new("checkpoints.dirtyKeys", "dirty_keys", "Changed keys waiting for a checkpoint.",
            s => s.Keyspace.DirtyKeys),
        new("checkpoints.lastTimestampSeconds", "last_checkpoint_timestamp_seconds", "When the last checkpoint ended.",
            s => s.Keyspace.LastCheckpointAt / 1000.0),
        new("checkpoints.lastSeconds", "last_checkpoint_seconds", "How long the last checkpoint took.",
            s => s.Keyspace.LastCheckpointMilliseconds / 1000.0),

        new("store.bytes", "store_bytes", "Estimated size of the store on disk.", s => s.Keyspace.StoreBytes)
        {
            Section = "persistence",
        },
        Counter("store.readFailures", "store_read_failures", "Reads of the store that failed.",
            s => s.Keyspace.StorageFailures),
        Counter("store.refusedCommands", "storage_failures", "Commands refused because the store failed.",
            s => s.Clients.Statistics.StorageFailures),
        Counter("store.scrubRounds", "digest_scrub_rounds",
            "Completed scrub passes, which verify digests against all records.", s => s.Keyspace.ScrubRounds, "persistence"),
        Counter("store.scrubbedRecords", "digest_scrub_records", "Records verified by the scrub.",
            s => s.Keyspace.ScrubbedRecords, "persistence"),
        Counter("store.scrubSkipped", "digest_scrub_skipped",
            "Partitions and collections that the scrub skipped because they kept changing.",
            s => s.Keyspace.ScrubSkipped, "persistence"),
        Counter("store.digestMismatches", "digest_mismatches", "Digests that did not match their records.",
            s => s.Keyspace.DigestMismatches, "persistence"),
        new("store.damagedPartitions", "damaged_partitions", "Partitions with keys that the store cannot read.", s => s.Keyspace.DamagedPartitions)
        {
            Section = "persistence",
        },

        new("clients.connected", "clients", "Connections.", s => s.Clients.Count),
        new("clients.max", "clients_max", "Maximum number of connections.", s => s.Clients.Settings.MaxClients),
        new("clients.blocked", "blocked_clients", "Connections waiting for a key.", s => s.Clients.BlockedCount)
        {
            Section = "clients",
        },
        Counter("clients.accepted", "connections", "Connections accepted.",
            s => s.Clients.Statistics.ConnectionsReceived),
        Counter("clients.rejected", "connections_rejected", "Connections rejected.",
            s => s.Clients.Statistics.ConnectionsRejected),
        Counter("clients.commands", "client_commands", "Commands processed.",
            s => s.Clients.Statistics.CommandsProcessed),
        Counter("clients.receivedBytes", "received_bytes", "Bytes received from clients.",
            s => s.Clients.Statistics.InputBytes),
        Counter("clients.sentBytes", "sent_bytes", "Bytes sent to clients.", s => s.Clients.Statistics.OutputBytes),
        Counter("clients.slowCalls", "slow_calls", "Calls that took longer than slowlog-log-slower-than.",
            s => s.Extensions.ReadField("slow_calls") ?? 0, "stats"),
        Counter("clients.protocolErrors", "protocol_errors", "Connections closed for a protocol error.",
            s => s.Clients.Statistics.ProtocolErrors, "stats"),
        Counter("clients.queryLimitDisconnections", "query_limit_disconnections",
            "Connections closed for a command that grew too large.", s => s.Clients.Statistics.QueryLimitDisconnections),
        Counter("clients.outputLimitDisconnections", "output_limit_disconnections",
            "Connections closed for not reading their replies.", s => s.Clients.Statistics.OutputLimitDisconnections),
        Counter("clients.evicted", "evicted_clients", "Connections closed to free memory.", s => s.Clients.Statistics.EvictedClients),
        Counter("clients.handlerFailures", "handler_failures", "Connections closed after an internal error.",
            s => s.Clients.Statistics.HandlerFailures, "stats"),

        new("cluster.underreplicatedPartitions", "underreplicated_partitions",
            "Partitions with fewer replicas than configured.", s => s.Cluster.Underreplicated),
        new("cluster.effectiveReplicasMin", "effective_replicas_min", "Lowest replica count of any partition.",
            s => s.Cluster.LeastCopies),
        new("cluster.configurationDrift", "configuration_drift", "Cluster-wide users and parameters that are different on this node.",
            s => s.Drift.Count),
        new("cluster.globalCoordinator", "cluster_global_coordinator",
            "ID of the node that runs all read-modify-write commands of this region; 0 while each partition has its own coordinator.",
            s => s.GlobalCoordinator)
        {
            Section = "cluster",
        },
    ];

    private static StatusFact Counter(
        string path, string name, string meaning, Func<StatusSource, double> read, string? section = null) =>
        new(path, name, meaning, read) { IsCounter = true, Section = section };
}
