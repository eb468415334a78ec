using System.Text;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Plugins;

namespace Marekvs.Host.State;

/// <summary>Refuses clients while the cluster, a Redis master or a busy script requires it.</summary>
internal sealed class ClientAdmission(ClientRegistry clients, NodeKeyspace data, NodeCluster cluster, NodeLifetime lifetime, LoadedExtensions extensions)
{
    private readonly Lock _refusing = new();

    /// <summary>Serves clients, lets them only read or refuses them, as the cluster says.</summary>
    public void FollowCluster()
    {
        if (!data.IsOpen)
        {
            clients.Refuse(Encoding.ASCII.GetString(AwaitedCluster.Loading));
            return;
        }

        // Whoever has looked last has the last word.
        lock (_refusing)
        {
            clients.Scripts.Bans = extensions.Replication?.Bans ?? ReplicaBans.None;
            string? refusal = cluster.Current.Refusal ?? RefusalOf(clients.Scripts.Bans);
            string? writeRefusal = cluster.Current.WriteRefusal;
            lifetime.IsRefusing = refusal is not null || writeRefusal is not null;
            clients.Refuse(refusal);
            data.Keyspace.RefuseWrites(writeRefusal);
        }
    }

    /// <summary>Refuses clients while a script runs for too long, those too that wait for it already.</summary>
    public void FollowScripts()
    {
        clients.FollowScripts();
        if (data.IsOpen)
        {
            data.Keyspace.StirQueues();
        }
    }

    /// <summary>Why clients must not be served now: an error with its code, or null.</summary>
    private static string? RefusalOf(ReplicaBans bans) =>
        bans.HasFlag(ReplicaBans.AllData) ? Encoding.ASCII.GetString(RespErrors.Loading)
        : bans.HasFlag(ReplicaBans.StaleData) ? Encoding.ASCII.GetString(RespErrors.MasterDown)
        : null;
}
