using System.Text.Json.Nodes;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication;

/// <summary>What INFO, ROLE and <c>/status</c> tell of the master that is followed.</summary>
internal static class ReplicaReport
{
    /// <summary>The role, and the lines that only a replica has.</summary>
    public static void WriteInfo(ReplicaRole role, InfoText text)
    {
        if (role.Status is not { } status)
        {
            text.Add("role", "master");
            return;
        }

        text.Add("role", "slave");
        text.Add("master_host", status.Master.Host);
        text.Add("master_port", status.Master.Port);
        text.Add("master_link_node", status.Node);
        if (status.ReadLink?.Invoke() is { } link)
        {
            WriteLink(link, text);
        }

        text.Add("slave_priority", role.Priority);
        text.Add("slave_read_only", role.IsReadOnly);
        text.Add("replica_announced", role.IsAnnounced);
    }

    public static Reply WriteRole(ReplicaStatus status, RespWriter writer)
    {
        LinkStatus? link = status.ReadLink?.Invoke();
        writer.Array(5);
        writer.Bulk("slave"u8);
        writer.Bulk(status.Master.Host);
        writer.Integer(status.Master.Port);
        writer.Bulk(link?.Phase switch
        {
            null => "unknown",
            LinkPhase.Connecting => "connect",
            LinkPhase.Following => "connected",
            _ => "sync",
        });
        writer.Integer(link?.Phase == LinkPhase.Following ? link.Offset : -1);
        return Reply.Written;
    }

    public static JsonObject? Describe(ReplicaRole role) => role.Status is not { } status ? null : new()
    {
        ["master"] = status.Master.ToString(),
        ["node"] = status.Node,
        ["link"] = status.ReadLink?.Invoke() is not { } link ? null : new JsonObject
        {
            ["phase"] = NameOf(link.Phase),
            ["offset"] = link.Offset,
            ["leftOut"] = link.LeftOut,
            ["trouble"] = link.Trouble,
            ["doneBytes"] = link.Transfer?.DoneBytes,
            ["totalBytes"] = link.Transfer?.TotalBytes,
            ["keys"] = link.Transfer?.Keys,
            ["bytesPerSecond"] = link.Transfer?.BytesPerSecond,
            ["secondsLeft"] = link.Transfer?.SecondsLeft,
        },
    };

    private static string NameOf(LinkPhase phase) => phase.ToString().ToLowerInvariant();

    private static void WriteLink(LinkStatus link, InfoText text)
    {
        bool isUp = link.Phase == LinkPhase.Following;
        text.Add("master_link_status", isUp ? "up" : "down");
        text.Add("master_link_phase", NameOf(link.Phase));
        text.Add("master_last_io_seconds_ago", isUp ? link.Masters.Max(master => master.SilentSeconds) : -1);
        text.Add("master_sync_in_progress", link.Transfer is not null);
        text.Add("slave_repl_offset", link.Offset);
        text.Add("master_left_out", link.LeftOut);
        text.Add("master_module_aux_skipped", link.ModuleAux);
        if (link.Masters is [MasterStatus only])
        {
            text.Add("master_link_replid", only.History);
        }

        if (link.Transfer is { } transfer)
        {
            text.Add("master_sync_total_bytes", transfer.TotalBytes ?? -1);
            text.Add("master_sync_read_bytes", transfer.DoneBytes);
            text.Add("master_sync_left_bytes", transfer.TotalBytes - transfer.DoneBytes ?? -1);
            text.Add("master_sync_perc", transfer.Percent ?? 0, 2);
            text.Add("master_sync_keys", transfer.Keys);
            text.Add("master_sync_bytes_per_second", transfer.BytesPerSecond);
            text.Add("master_sync_eta_seconds", transfer.SecondsLeft ?? -1);
        }

        if (!isUp)
        {
            text.Add("master_link_down_since_seconds", link.Seconds);
        }

        if (link.Trouble is not null)
        {
            text.Add("master_link_trouble", link.Trouble.ReplaceLineEndings(" "));
        }

        for (int i = 0; link.Masters.Count > 1 && i < link.Masters.Count; i++)
        {
            (ServerAddress address, _, long offset, _) = link.Masters[i];
            text.Add($"master{i}", $"ip={address.Host},port={address.Port},offset={offset}");
        }
    }
}
