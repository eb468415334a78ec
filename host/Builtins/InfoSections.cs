using System.Globalization;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Access;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Diagnostics;
using Marekvs.Host.Settings;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Builtins;

/// <summary>
/// The sections of INFO. A field has Redis's name where it means the same; what only this node has is named in our own
/// words.
/// </summary>
internal sealed class InfoSections
{
    private static readonly TimeSpan ActiveWithin = TimeSpan.FromMilliseconds(512);

    private readonly ServerContext _server;
    private readonly RateSampler _sampler;
    private readonly ResetCounters _counters;

    public InfoSections(ServerContext server, RateSampler sampler, ResetCounters counters)
    {
        (_server, _sampler, _counters) = (server, sampler, counters);
        All =
        [
            new("server", true, WriteServer),
            WithFacts(new("clients", true, WriteClients)),
            WithFacts(new("memory", true, WriteMemory)),
            WithFacts(new("persistence", true, WritePersistence)),
            WithFacts(new("stats", true, WriteStatistics)),
            new("replication", true, WriteReplication),
            new("cpu", true, WriteProcessor),
            new("hotkeys", true, WriteHotKeys),
            new("modules", true, WriteModules),
            new("commandstats", false, WriteCommands),
            new("errorstats", true, WriteErrors),
            new("latencystats", false, WriteLatencies),
            new("cluster", true, WriteCluster),
            new("keyspace", true, WriteKeyspace),
        ];
    }

    /// <summary>The sections in Redis's order.</summary>
    public IReadOnlyList<InfoSection> All { get; }

    private KeyspaceStatistics Keyspace => _server.Figures;

    /// <summary>Behind Redis's fields stand those that the node has the same name for everywhere.</summary>
    private InfoSection WithFacts(InfoSection section) => section with
    {
        Write = text =>
        {
            section.Write(text);
            foreach ((StatusFact fact, double value) in
                NodeStatus.Read(_server).Values.Where(v => v.Fact.Section == section.Name))
            {
                _counters.Write(text, fact.Name, (long)value);
            }
        },
    };

    private void WriteServer(InfoText text)
    {
        TimeSpan uptime = _server.Uptime;
        text.Add("redis_version", ConnectionAccess.RedisVersion);
        text.Add("redis_mode", _server.Clients.Mode);
        text.Add("marekvs_version", NodeVersion.Marekvs);
        text.Add("os", RuntimeInformation.OSDescription);
        text.Add("arch_bits", IntPtr.Size * 8);
        text.Add("runtime", RuntimeInformation.FrameworkDescription);
        text.Add("multiplexing_api", "epoll");
        text.Add("process_id", Environment.ProcessId);
        text.Add("process_supervised", "no");
        text.Add("run_id", _server.RunId);
        text.Add("tcp_port", _server.AnnouncedPort);
        text.Add("server_time_usec", _server.Time.GetUtcNow().Ticks / 10 - (DateTimeOffset.UnixEpoch.Ticks / 10));
        text.Add("uptime_in_seconds", (long)uptime.TotalSeconds);
        text.Add("uptime_in_days", (long)uptime.TotalDays);
        text.Add("hz", 10);
        text.Add("configured_hz", 10);
        text.Add("executable", Environment.ProcessPath ?? "");
        text.Add("config_file", _server.Settings.RedisFile ?? _server.Settings.File);
        text.Add("io_threads_active", _server.Settings.SocketThreads > 1);
        text.Add("node_id", _server.Settings.Get(SettingTable.NodeId));
        text.Add("shards", _server.Settings.Shards);
        text.Add("storage_provider", _server.Settings.Storage.Name);
        text.Add("cluster_provider", _server.Settings.Cluster.Name);
        if (_server.Tls.ExpiresAt is { } end)
        {
            text.Add("tls_server_cert_expires_in_seconds", (long)(end - _server.Time.GetUtcNow()).TotalSeconds);
        }
    }

    private void WriteClients(InfoText text)
    {
        text.Add("connected_clients", _server.Clients.Count);
        text.Add("maxclients", _server.Live.MaxClients);
        text.Add("client_recent_max_input_buffer", _server.Clients.Sessions.Select(session => session.QueryBytes)
            .DefaultIfEmpty().Max());
        text.Add("client_recent_max_output_buffer", _server.Clients.Sessions.Select(session => session.OutputBytes)
            .DefaultIfEmpty().Max());
        text.Add("tracking_clients", _server.Clients.Tracking.Count);
        text.Add("pubsub_clients", _server.Clients.Sessions.Count(session => session.IsSubscribed));
        (int awaited, int awaitedToGo) = _server.IsOpen ? _server.Keyspace.CountAwaitedKeys() : default;
        text.Add("total_blocking_keys", awaited);
        text.Add("total_blocking_keys_on_nokey", awaitedToGo);
        text.Add("watching_clients", _server.Clients.Sessions.Count(s => s.Transaction.Commands.Watches.Count > 0));
        text.Add("total_watched_keys", _server.IsOpen ? _server.Keyspace.CountWatchedKeys() : 0);
        text.Add("active_clients", _server.Clients.Sessions.Count(
            session => _server.Time.GetElapsedTime(session.LastInteraction) < ActiveWithin));
        text.Add("cluster_connections", _server.Cluster.Links.Count);
        PauseKind pause = _server.Clients.Pause.Kind;
        text.Add("paused_reason", pause == PauseKind.None ? "none" : "client_pause");
        text.Add("paused_actions", pause.ToString().ToLowerInvariant());
        text.Add("paused_timeout_milliseconds", (long)_server.Clients.Pause.Left.TotalMilliseconds);
    }

    private void WriteMemory(InfoText text)
    {
        KeyspaceStatistics keyspace = Keyspace;
        long used = HeapRoom.OfProcess.Used;
        long peak = _sampler.MemoryPeak;
        GCMemoryInfo collector = GC.GetGCMemoryInfo();
        text.AddBytes("used_memory", used);
        text.AddBytes("used_memory_rss", Environment.WorkingSet);
        text.AddBytes("used_memory_peak", peak);
        text.Add("used_memory_peak_time", _sampler.MemoryPeakAt.ToUnixTimeSeconds());
        text.Add("used_memory_peak_perc", Percent(used, peak));
        text.Add("used_memory_overhead", Math.Max(0, used - keyspace.ResidentBytes));
        text.Add("used_memory_dataset", keyspace.ResidentBytes);
        text.Add("used_memory_dataset_perc", Percent(keyspace.ResidentBytes, used));
        text.Add("allocator_allocated", collector.HeapSizeBytes);
        text.Add("allocator_active", collector.TotalCommittedBytes);
        text.Add("allocator_resident", Environment.WorkingSet);
        text.AddBytes("total_system_memory", collector.TotalAvailableMemoryBytes);
        text.AddBytes("maxmemory", keyspace.MemoryMax);
        text.Add("maxmemory_policy", _server.Live.Eviction.Policy.Name);
        text.AddBytes("maxdata", _server.Live.EvictionInForce.BytesMax);
        WriteScripts(text);
        text.Add("mem_fragmentation_ratio", (double)Environment.WorkingSet / Math.Max(1, used), 2);
        text.Add("mem_fragmentation_bytes", Environment.WorkingSet - used);
        text.Add("mem_clients_normal", _server.Clients.Sessions.Sum(session => session.MemoryBytes));
        text.Add("mem_clients_normal_shared", 0);
        text.Add("mem_clients_normal_unshared", _server.Clients.Sessions.Sum(session => session.OutputBytes));
        text.Add("mem_cluster_links", _server.Cluster.Links.Sum(link => link.QueuedBytes));
        text.Add("mem_clients_slaves", 0);
        text.Add("mem_replication_backlog", _server.ReadField("mem_replication_backlog") ?? 0);
        text.Add("mem_allocator", "dotnet");
        text.Add("active_defrag_running", 0);
        text.Add("lazyfree_pending_objects", 0);
        text.Add("gc_heap_bytes", collector.HeapSizeBytes);
        text.Add("gc_pause_seconds", GC.GetTotalPauseDuration().TotalSeconds, 3);
        _server.Memory.WriteInfo(text);
    }

    private void WriteScripts(InfoText text)
    {
        ScriptFigures scripts = _server.Clients.Scripts.Figures();
        text.AddBytes("used_memory_lua", scripts.InterpreterBytes);
        text.Add("used_memory_vm_eval", scripts.InterpreterBytes);
        text.Add("used_memory_scripts_eval", scripts.ScriptBytes);
        text.Add("number_of_cached_scripts", scripts.Scripts);
        text.Add("number_of_functions", scripts.Functions);
        text.Add("number_of_libraries", scripts.Libraries);
        text.Add("used_memory_vm_functions", scripts.FunctionInterpreterBytes);
        text.AddBytes("used_memory_vm_total", scripts.InterpreterBytes + scripts.FunctionInterpreterBytes);
        text.Add("used_memory_functions", scripts.FunctionBytes);
        text.AddBytes("used_memory_scripts", scripts.ScriptBytes + scripts.FunctionBytes);
    }

    private void WritePersistence(InfoText text)
    {
        KeyspaceStatistics keyspace = Keyspace;
        bool isLoading = LoadingInfo.IsLoading(_server);
        text.Add("loading", isLoading);
        text.Add("async_loading", 0);
        text.Add("rdb_changes_since_last_save", keyspace.DirtyKeys);
        SaveStatus saves = _server.Replication.Saver?.Status ?? new SaveStatus(
            keyspace.CheckpointRunning, keyspace.LastCheckpointAt / 1000, keyspace.LastCheckpointMilliseconds / 1000,
            keyspace.Checkpoints, _sampler.CheckpointFailuresInRow);
        text.Add("rdb_bgsave_in_progress", saves.IsRunning);
        text.Add("rdb_last_save_time", saves.SavedAt);
        text.Add("rdb_last_bgsave_status", _sampler.LastCheckpointFailed || saves.FailuresInRow > 0 ? "err" : "ok");
        text.Add("rdb_last_bgsave_time_sec", saves.Seconds);
        text.Add("rdb_saves", saves.Saves);
        text.Add("rdb_saves_consecutive_failures", saves.FailuresInRow);
        text.Add("aof_enabled", 1);
        text.Add("aof_rewrite_in_progress", keyspace.CheckpointRunning);
        text.Add("aof_rewrite_scheduled", 0);
        text.Add("aof_last_bgrewrite_status", "ok");
        text.Add("aof_last_write_status", keyspace.IsWritable ? "ok" : "err");
        text.Add("last_checkpoint_ms", keyspace.LastCheckpointMilliseconds);
        text.Add("store_failures", keyspace.StorageFailures);
        if (isLoading)
        {
            LoadingInfo.Write(_server, text);
        }
    }

    private void WriteStatistics(InfoText text)
    {
        ServerStatistics statistics = _server.Statistics;
        Rates rates = _sampler.Rates;
        text.Add("total_connections_received", statistics.ConnectionsReceived);
        text.Add("total_commands_processed", statistics.CommandsProcessed);
        text.Add("instantaneous_ops_per_sec", (long)rates.Commands);
        text.Add("total_net_input_bytes", statistics.InputBytes);
        text.Add("total_net_output_bytes", statistics.OutputBytes);
        text.Add("instantaneous_input_kbps", rates.InputBytes / 1024, 2);
        text.Add("instantaneous_output_kbps", rates.OutputBytes / 1024, 2);
        text.Add("rejected_connections", statistics.ConnectionsRejected);
        text.Add("evicted_clients", statistics.EvictedClients);
        _counters.Write(text, ResetCounters.EvictedScripts, _server.Clients.Scripts.Figures().Evicted);
        MessageHub messages = _server.Clients.Messages;
        text.Add("pubsub_channels", messages.Count(SubscriptionKind.Channel));
        text.Add("pubsub_patterns", messages.Count(SubscriptionKind.Pattern));
        text.Add("pubsubshard_channels", messages.Count(SubscriptionKind.Shard));
        AddFields(text, "tracking_total_keys", "tracking_total_items", "tracking_total_prefixes");
        text.Add("latest_fork_usec", 0);
        text.Add("total_forks", 0);
        AddFields(text, "sync_full", "sync_partial_ok", "sync_partial_err");
        text.Add("total_error_replies", statistics.Errors.Total);
        text.Add("client_query_buffer_limit_disconnections", statistics.QueryLimitDisconnections);
        text.Add("client_output_buffer_limit_disconnections", statistics.OutputLimitDisconnections);
        AclLog refusals = _server.Clients.Users.Log;
        text.Add("acl_access_denied_auth", refusals.CountOf(AclReason.Password));
        text.Add("acl_access_denied_cmd", refusals.CountOf(AclReason.Command));
        text.Add("acl_access_denied_key", refusals.CountOf(AclReason.Key));
        text.Add("acl_access_denied_channel", refusals.CountOf(AclReason.Channel));
        text.Add("acl_access_denied_db", refusals.CountOf(AclReason.Database));
        text.Add("acl_access_denied_tls_cert", refusals.CountOf(AclReason.Certificate));
        WriteCalls(text);
    }

    /// <summary>Fields of a feature are 0 while it is disabled.</summary>
    private void AddFields(InfoText text, params string[] names) => Array.ForEach(names, name => text.Add(name, _server.ReadField(name) ?? 0));

    private void WriteCalls(InfoText text)
    {
        (long commands, long pipelines) = (_server.Statistics.PipelinedCommands, _server.Statistics.Pipelines);
        text.Add("avg_pipeline_length_sum", commands);
        text.Add("avg_pipeline_length_cnt", pipelines);
        text.Add("avg_pipeline_length", (double)commands / Math.Max(1, pipelines), 2);
        SlowCalls slow = _server.Table.All.Select(entry => entry.Slow).Aggregate(SlowCalls.None, SlowCalls.Sum);
        text.Add("slowlog_commands_count", slow.Count);
        text.Add("slowlog_commands_time_ms_max", slow.MicrosecondsMax / 1e3, 2);
        text.Add("slowlog_commands_time_ms_sum", slow.Microseconds / 1e3, 2);
    }

    private void WriteHotKeys(InfoText text)
    {
        if (_server.ReadField("hotkeys-tracking-active") is { } isActive)
        {
            text.Add("hotkeys-tracking-active", isActive);
        }
    }

    /// <summary>Every node takes writes, so to a Redis client each is a master.</summary>
    private void WriteReplication(InfoText text)
    {
        _server.Replication.WriteInfo(text);
        ClusterInfo.WriteReplication(ClusterStatus.Of(_server.Cluster), text);
    }

    private static void WriteProcessor(InfoText text)
    {
        Environment.ProcessCpuUsage usage = Environment.CpuUsage;
        text.Add("used_cpu_sys", usage.PrivilegedTime.TotalSeconds, 6);
        text.Add("used_cpu_user", usage.UserTime.TotalSeconds, 6);
        text.Add("used_cpu_sys_children", 0, 6);
        text.Add("used_cpu_user_children", 0, 6);
    }

    private void WriteModules(InfoText text)
    {
        foreach (IModule module in _server.Modules)
        {
            text.Add("module", $"name={module.Name},ver={ModuleVersion.Of(module)},api=1");
        }
    }

    private void WriteCommands(InfoText text)
    {
        foreach (CommandEntry entry in _server.Table.All)
        {
            CommandFigures figures = entry.Figures;
            if (figures.Calls + figures.Rejected > 0)
            {
                double microseconds = 1e6 * figures.Ticks / _server.Time.TimestampFrequency;
                double each = microseconds / Math.Max(1, figures.Calls);
                text.Add(
                    $"cmdstat_{entry.DisplayName}",
                    string.Create(CultureInfo.InvariantCulture,
                        $"calls={figures.Calls},usec={microseconds:F0},usec_per_call={each:F2},") +
                    $"rejected_calls={figures.Rejected},failed_calls={figures.Failed}{Describe(entry.Slow)}");
            }
        }
    }

    private string Describe(SlowCalls slow) => slow.Count == 0 || !_server.Live.HasLongReplies ? "" : string.Create(
        CultureInfo.InvariantCulture,
        $",slowlog_count={slow.Count},slowlog_time_ms_sum={slow.Microseconds / 1e3:F2}" +
        $",slowlog_time_ms_max={slow.MicrosecondsMax / 1e3:F2}");

    private void WriteErrors(InfoText text)
    {
        foreach ((string code, long count) in _server.Statistics.Errors.Snapshot())
        {
            text.Add($"errorstat_{code}", $"count={count}");
        }
    }

    private void WriteLatencies(InfoText text)
    {
        IReadOnlyList<double> percentiles = _server.Clients.CallTimes.Percentiles;
        foreach (CommandEntry entry in _server.Table.All)
        {
            LatencyProfile profile = entry.Durations.Read(_server.Time.TimestampFrequency);
            if (profile.Calls > 0)
            {
                text.Add(
                    $"latency_percentiles_usec_{entry.DisplayName}",
                    string.Join(',', percentiles.Select(percentile => string.Create(
                        CultureInfo.InvariantCulture,
                        $"p{LatencyProfile.NameOf(percentile)}={profile.Microseconds(percentile):F3}"))));
            }
        }
    }

    private void WriteCluster(InfoText text)
    {
        ClusterInfo.WriteCluster(ClusterStatus.Of(_server.Cluster), text);
    }

    private void WriteKeyspace(InfoText text)
    {
        if (!_server.IsOpen)
        {
            return;
        }

        Keyspace keyspace = _server.Keyspace;
        for (int database = 0; database < keyspace.Databases; database++)
        {
            (long keys, long expires) = keyspace.CountKeys(database);
            if (keys > 0)
            {
                long timeToLive = expires == 0 ? 0 : keyspace.EstimateTimeToLive(database);
                text.Add($"db{database}", $"keys={keys},expires={expires},avg_ttl={timeToLive}");
            }
        }
    }

    private static string Percent(long part, long whole) =>
        $"{(100.0 * part / Math.Max(1, whole)).ToString("F2", CultureInfo.InvariantCulture)}%";
}

/// <summary>The version of a module as Redis writes one: a whole number.</summary>
internal static class ModuleVersion
{
    public static int Of(IModule module)
    {
        Version version = module.GetType().Assembly.GetName().Version ?? new Version(0, 0, 0);
        return (version.Major * 10_000) + (version.Minor * 100) + version.Build;
    }
}
