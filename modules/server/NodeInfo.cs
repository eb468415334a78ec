using System.Runtime.InteropServices;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>The sections of INFO about the node's identity, its plugins and its cluster.</summary>
internal sealed class NodeInfo(
    INodeState state, INodeSettings settings, IRuntimeConfig config, INodePorts ports, INodeTls tls, IClusterTopology cluster,
    ILoadedExtensions extensions, TimeProvider time)
{
    private string[] ModuleLines => field ??=
        [.. extensions.Modules.Select(static one => $"name={one.Module.ListedName},ver={ModuleVersion.Of(one.Module)},api=1")];

    public void WriteServer(InfoText text)
    {
        TimeSpan uptime = state.Uptime;
        text.Add("redis_version", state.RedisVersion);
        text.Add("redis_mode", cluster.ShowsCluster ? "cluster" : "standalone");
        text.Add("marekvs_version", state.Version);
        text.Add("os", RuntimeInformation.OSDescription);
        text.Add("arch_bits", IntPtr.Size * 8);
        text.Add("runtime", RuntimeInformation.FrameworkDescription);
        text.Add("multiplexing_api", "epoll");
        text.Add("process_id", Environment.ProcessId);
        text.Add("process_supervised", "no");
        text.Add("run_id", state.RunId);
        text.Add("tcp_port", ports.ClientPortOf(cluster.View.Self, isEncrypted: false));
        text.Add("server_time_usec", time.GetUtcNow().Ticks / 10 - (DateTimeOffset.UnixEpoch.Ticks / 10));
        text.Add("uptime_in_seconds", (long)uptime.TotalSeconds);
        text.Add("uptime_in_days", (long)uptime.TotalDays);
        text.Add("hz", 10);
        text.Add("configured_hz", 10);
        text.Add("executable", Environment.ProcessPath ?? "");
        text.Add("config_file", settings.File);
        text.Add("io_threads_active", config.ReadNumber("io-threads") > 1);
        text.Add("node_id", settings.Read<int>("node.id"));
        text.Add("shards", settings.Read<int>("node.shards"));
        text.Add("storage_provider", settings.Providers.Storage);
        text.Add("cluster_provider", settings.Providers.Cluster);
        if (tls.ExpiresAt is { } end)
        {
            text.Add("tls_server_cert_expires_in_seconds", (long)(end - time.GetUtcNow()).TotalSeconds);
        }
    }

    public void WriteHotKeys(InfoText text)
    {
        if (extensions.ReadField("hotkeys-tracking-active") is { } isActive)
        {
            text.Add("hotkeys-tracking-active", isActive);
        }
    }

    /// <summary>Every node takes writes, so to a Redis client each is a master.</summary>
    public void WriteReplication(InfoText text)
    {
        extensions.FindReplication().WriteInfo(text);
        ClusterInfo.WriteReplication(cluster.ReadStatus(), ports, text);
    }

    public static void WriteProcessor(InfoText text)
    {
        Environment.ProcessCpuUsage usage = Environment.CpuUsage;
        text.Add("used_cpu_sys", usage.PrivilegedTime.TotalSeconds, 6);
        text.Add("used_cpu_user", usage.UserTime.TotalSeconds, 6);
        text.Add("used_cpu_sys_children", 0, 6);
        text.Add("used_cpu_user_children", 0, 6);
    }

    public void WriteModules(InfoText text)
    {
        foreach (string line in ModuleLines)
        {
            text.Add("module", line);
        }
    }

    public void WriteCluster(InfoText text)
    {
        ClusterInfo.WriteCluster(cluster.ReadStatus(), text);
    }
}
