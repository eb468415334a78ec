using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>What INFO and ROLE tell of replicas.</summary>
internal static class MasterReport
{
    public static long BacklogBytesOf(ReplicaRegistry replicas) =>
        replicas.History.Backlog is { } backlog ? Math.Max(0, backlog.Offset - backlog.First) : 0;

    public static void WriteInfo(ReplicationNode server, InfoText text)
    {
        ReplicaRegistry replicas = server.Replicas;
        IReadOnlyList<ReplicaLink> links = replicas.Links;
        text.Add("connected_slaves", links.Count);
        foreach ((int index, ReplicaLink link) in links.Index())
        {
            text.Add(
                $"slave{index}",
                $"ip={link.Address},port={link.Wishes.Port},state={NameOf(link.State)}," +
                $"offset={Math.Max(0, link.Acknowledged)},lag={(long)link.Silence.TotalSeconds}");
        }

        IReplicationBacklog? backlog = replicas.History.Backlog;
        text.Add("master_failover_state", "no-failover");
        text.Add("master_replid", replicas.History.Id);
        text.Add("master_replid2", new string('0', 40));

        // Monitoring compares this with the offsets of the node's replicas, and where it has none with that of its master.
        long? followed = backlog is null ? server.Replica.Status?.ReadLink?.Invoke().Offset : null;
        text.Add("master_repl_offset", followed ?? replicas.History.Offset);
        text.Add("second_repl_offset", -1);
        text.Add("repl_backlog_active", backlog is not null);
        text.Add("repl_backlog_size", server.Config.ReadNumber("repl-backlog-size"));
        text.Add("repl_backlog_first_byte_offset", backlog?.First + 1 ?? 0);
        text.Add("repl_backlog_histlen", BacklogBytesOf(replicas));
    }

    public static Reply WriteRole(ReplicaRegistry replicas, RespWriter writer)
    {
        ReplicaLink[] online = [.. replicas.Links.Where(static link => link.State == ReplicaState.Online)];
        writer.Array(3);
        writer.Bulk("master"u8);
        writer.Integer(replicas.History.Offset);
        writer.Array(online.Length);
        foreach (ReplicaLink link in online)
        {
            writer.Array(3);
            writer.Bulk(link.Address);
            writer.BulkInteger(link.Wishes.Port);
            writer.BulkInteger(Math.Max(0, link.Acknowledged));
        }

        return Reply.Written;
    }

    private static string NameOf(ReplicaState state) => state switch
    {
        ReplicaState.Waiting => "wait_bgsave",
        ReplicaState.Copying => "send_bulk",
        _ => "online",
    };
}
