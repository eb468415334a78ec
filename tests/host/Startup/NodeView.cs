using System.Net;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Settings;
using Marekvs.Host.Startup;
using Marekvs.Host.Tls;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Tests.Startup;

/// <summary>Short paths to the parts of a node that tests inspect.</summary>
internal sealed class NodeView(NodeBlueprint node)
{
    public NodeSettings Settings => node.Settings;

    public LiveSettings Live => node.Live;

    public TimeProvider Time => node.Time;

    public ClientRegistry Clients => node.Clients;

    public CommandTable Table => node.Table;

    public NodeTls Tls => node.Tls;

    public Keyspace Keyspace => node.Data.Keyspace;

    public KeyspaceStatistics Figures => node.Data.Figures;

    public SyncMode Sync => node.Data.Sync;

    public ICluster Cluster => node.Cluster.Current;

    public MemberPorts Ports => node.Addresses.Ports;

    public IPEndPoint? RespEndPoint => node.Addresses.RespEndPoint;

    public IPEndPoint? HttpEndPoint => node.Addresses.HttpEndPoint;

    public int AnnouncedPort => node.Addresses.AnnouncedPort;

    public long? ReadField(string name) => node.Extensions.ReadField(name);
}
