using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Sentinel;

/// <summary>What clients ask a Sentinel. The members that are not named as the master are shown as its replicas.</summary>
internal sealed class SentinelCommands(INodeState node, IClusterTopology cluster, SentinelView view, IRespPort port)
{
    private static Reply NoSuchMaster => Reply.Error("ERR No such master with that name"u8);

    public Reply Address(in CommandCall call)
    {
        if (NameIn(call) is null)
        {
            return Reply.NilArray;
        }

        ClusterMember master = view.Master;
        call.Writer.Array(2);
        call.Writer.Bulk(view.HostOf(master, (IClientSession)call.Session));
        call.Writer.Bulk($"{view.PortOf(master)}");
        return Reply.Written;
    }

    public Reply Masters(in CommandCall call)
    {
        var session = (IClientSession)call.Session;
        return WriteAll(call.Writer, [.. view.Names.Select(name => DescribeMaster(name, session))]);
    }

    public Reply Master(in CommandCall call) =>
        NameIn(call) is { } name ? Write(call.Writer, DescribeMaster(name, (IClientSession)call.Session)) : NoSuchMaster;

    public Reply Replicas(in CommandCall call)
    {
        (var session, ClusterMember master) = ((IClientSession)call.Session, view.Master);
        IEnumerable<ClusterMember> others = view.Members.Where(member => member.Origin.Node != master.Origin.Node);
        return NameIn(call) is null
            ? NoSuchMaster
            : WriteAll(call.Writer, [.. others.Select(member => DescribeReplica(member, master, session))]);
    }

    public Reply Sentinels(in CommandCall call) =>
        NameIn(call) is null ? NoSuchMaster : WriteAll(call.Writer, [.. view.Sentinels.Select(DescribeSentinel)]);

    /// <summary>A node decides alone, so it is its own quorum.</summary>
    public Reply CheckQuorum(in CommandCall call) => NameIn(call) is null
        ? NoSuchMaster
        : Reply.Simple(Encoding.ASCII.GetBytes(
            $"OK {1 + view.Sentinels.Count(IsAlive)} usable Sentinels. Quorum and failover authorization can be reached"));

    public Reply Id(in CommandCall call) => Reply.Bulk(Encoding.ASCII.GetBytes(IdOf(cluster.View.Self)));

    public Reply Role(in CommandCall call)
    {
        call.Writer.Array(2);
        call.Writer.Bulk("sentinel"u8);
        call.Writer.Array(view.Names.Count);
        foreach (string name in view.Names)
        {
            call.Writer.Bulk(name);
        }

        return Reply.Written;
    }

    public Reply Info(in CommandCall call)
    {
        var session = (IClientSession)call.Session;
        return new InfoCommand(
        [
            new("server", true, WriteServer),
            new("clients", true, text => text.Add("connected_clients", port.ClientCount)),
            new("sentinel", true, text => WriteMasters(text, session)),
        ]).Run(call);
    }

    private static bool IsAlive(ClusterMember member) => member.State != MemberState.Down;

    private static Reply WriteAll(RespWriter writer, List<(string, string)[]> instances)
    {
        writer.Array(instances.Count);
        instances.ForEach(instance => Write(writer, instance));
        return Reply.Written;
    }

    private static Reply Write(RespWriter writer, (string, string)[] fields)
    {
        writer.Map(fields.Length);
        foreach ((string name, string value) in fields)
        {
            writer.Bulk(name);
            writer.Bulk(value);
        }

        return Reply.Written;
    }

    private string? NameIn(in CommandCall call) =>
        Encoding.UTF8.GetString(call.Args[2]) is var name && view.Names.Contains(name) ? name : null;

    private string IdOf(ClusterMember member) => member.Id.Length > 0 ? member.Id : node.RunId;

    private (string, string)[] DescribeMaster(string name, IClientSession session) =>
    [
        ("name", name), .. DescribeServer(view.Master, "master", session),
        ("config-epoch", "0"), ("num-slaves", $"{view.Members.Count() - 1}"),
        ("num-other-sentinels", $"{view.Sentinels.Count()}"), ("quorum", "1"),
    ];

    private (string, string)[] DescribeReplica(ClusterMember member, ClusterMember master, IClientSession session) =>
    [
        ("name", $"{view.HostOf(member, session)}:{view.PortOf(member)}"), .. DescribeServer(member, "slave", session),
        ("master-link-down-time", "0"), ("master-link-status", view.Serves(member) ? "ok" : "err"),
        ("master-host", view.HostOf(master, session)), ("master-port", $"{view.PortOf(master)}"),
        ("slave-priority", "100"), ("slave-repl-offset", "0"), ("replica-announced", "1"),
    ];

    private (string, string)[] DescribeServer(ClusterMember member, string role, IClientSession session) =>
    [
        ("ip", view.HostOf(member, session)), ("port", $"{view.PortOf(member)}"), ("runid", IdOf(member)),
        ("flags", view.Serves(member) ? role : $"s_down,{role}"), ("role-reported", role),
    ];

    private (string, string)[] DescribeSentinel(ClusterMember member) =>
    [
        ("name", member.Id), ("ip", member.Host), ("port", $"{view.SentinelPortOf(member)}"), ("runid", member.Id),
        ("flags", IsAlive(member) ? "sentinel" : "s_down,sentinel,disconnected"),
    ];

    private void WriteServer(InfoText text)
    {
        text.Add("redis_version", node.RedisVersion);
        text.Add("redis_mode", "sentinel");
        text.Add("marekvs_version", node.Version);
        text.Add("run_id", node.RunId);
        text.Add("tcp_port", view.SentinelPortOf(cluster.View.Self));
        text.Add("uptime_in_seconds", (long)node.Uptime.TotalSeconds);
    }

    private void WriteMasters(InfoText text, IClientSession session)
    {
        ClusterMember master = view.Master;
        text.Add("sentinel_masters", view.Names.Count);
        text.Add("sentinel_tilt", 0);
        foreach ((int number, string name) in view.Names.Index())
        {
            text.Add(
                $"master{number}",
                $"name={name},status={(view.Serves(master) ? "ok" : "sdown")}," +
                $"address={view.HostOf(master, session)}:{view.PortOf(master)}," +
                $"slaves={view.Members.Count() - 1},sentinels={1 + view.Sentinels.Count()}");
        }
    }
}
