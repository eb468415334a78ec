using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>A node without replication with Redis: a master that has no replicas.</summary>
internal sealed class NoReplication : IRedisReplication
{
    public ReplicaBans Bans => ReplicaBans.None;

    public string Master => "";

    public IReplicaAcknowledgements? Acknowledgements => null;

    public IRdbSaver? Saver => null;

    public Reply WriteRole(RespWriter writer)
    {
        writer.Array(3);
        writer.Bulk("master"u8);
        writer.Integer(0);
        writer.Array(0);
        return Reply.Written;
    }

    public void WriteInfo(InfoText text)
    {
        text.Add("role", "master");
        text.Add("connected_slaves", 0);
    }

    public string RenewId() => "";
}
