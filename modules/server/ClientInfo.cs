using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>The sections of INFO about clients and their traffic.</summary>
internal sealed class ClientInfo(
    IClientStatistics clients, INodeStatistics statistics, ResetCounters counters, ICommandStatistics calls,
    ScriptStatus scripts, MessageHub messages, ILoadedExtensions extensions)
{
    private static readonly TimeSpan ActiveWithin = TimeSpan.FromMilliseconds(512);

    public void WriteClients(InfoText text, Dictionary<string, long> values, (int Awaited, int AwaitedToGo, int Watched) keys, int links)
    {
        ClientCensus census = clients.TakeCensus(ActiveWithin);
        text.Add("connected_clients", values["clients"]);
        text.Add("maxclients", values["clients_max"]);
        text.Add("client_recent_max_input_buffer", census.LargestInput);
        text.Add("client_recent_max_output_buffer", census.LargestOutput);
        text.Add("tracking_clients", clients.Tracking);
        text.Add("pubsub_clients", census.Subscribed);
        text.Add("total_blocking_keys", keys.Awaited);
        text.Add("total_blocking_keys_on_nokey", keys.AwaitedToGo);
        text.Add("watching_clients", census.Watching);
        text.Add("total_watched_keys", keys.Watched);
        text.Add("active_clients", census.Active);
        text.Add("cluster_connections", links);
        (string paused, TimeSpan left) = clients.Pause;
        text.Add("paused_reason", paused == "none" ? "none" : "client_pause");
        text.Add("paused_actions", paused);
        text.Add("paused_timeout_milliseconds", (long)left.TotalMilliseconds);
    }

    public void WriteStatistics(InfoText text, Dictionary<string, long> values)
    {
        (double input, double output) = clients.BytesPerSecond;
        text.Add("total_connections_received", values["connections"]);
        text.Add("total_commands_processed", values["client_commands"]);
        text.Add("instantaneous_ops_per_sec", (long)statistics.CommandsPerSecond);
        text.Add("total_net_input_bytes", values["received_bytes"]);
        text.Add("total_net_output_bytes", values["sent_bytes"]);
        text.Add("instantaneous_input_kbps", input / 1024, 2);
        text.Add("instantaneous_output_kbps", output / 1024, 2);
        text.Add("rejected_connections", values["connections_rejected"]);
        text.Add("evicted_clients", values["evicted_clients"]);
        counters.Write(text, ResetCounters.EvictedScripts, scripts.Figures().Evicted);
        text.Add("pubsub_channels", messages.Count(SubscriptionKind.Channel));
        text.Add("pubsub_patterns", messages.Count(SubscriptionKind.Pattern));
        text.Add("pubsubshard_channels", messages.Count(SubscriptionKind.Shard));
        AddFields(text, "tracking_total_keys", "tracking_total_items", "tracking_total_prefixes");
        text.Add("latest_fork_usec", 0);
        text.Add("total_forks", 0);
        AddFields(text, "sync_full", "sync_partial_ok", "sync_partial_err");
        text.Add("total_error_replies", clients.ErrorReplies);
        text.Add("client_query_buffer_limit_disconnections", values["query_limit_disconnections"]);
        text.Add("client_output_buffer_limit_disconnections", values["output_limit_disconnections"]);
        foreach ((string reason, long count) in clients.Denials)
        {
            text.Add($"acl_access_denied_{reason}", count);
        }

        WriteCalls(text);
    }

    /// <summary>Fields of a feature are 0 while it is disabled.</summary>
    private void AddFields(InfoText text, params string[] names) => Array.ForEach(names, name => text.Add(name, extensions.ReadField(name) ?? 0));

    private void WriteCalls(InfoText text)
    {
        (long commands, long pipelines) = clients.Pipelines;
        text.Add("avg_pipeline_length_sum", commands);
        text.Add("avg_pipeline_length_cnt", pipelines);
        text.Add("avg_pipeline_length", (double)commands / Math.Max(1, pipelines), 2);
        SlowCalls slow = calls.ReadSlowCalls();
        text.Add("slowlog_commands_count", slow.Count);
        text.Add("slowlog_commands_time_ms_max", slow.MicrosecondsMax / 1e3, 2);
        text.Add("slowlog_commands_time_ms_sum", slow.Microseconds / 1e3, 2);
    }
}
