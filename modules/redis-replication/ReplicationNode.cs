using System.Text.Json.Nodes;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisReplication.Following;
using Marekvs.Modules.RedisReplication.Replicas;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication;

/// <summary>The node as a replica and as a master of Redis servers. It composes the feature's parts, and hands them the node's services.</summary>
public sealed class ReplicationNode : IRedisReplication, INodePhases, IInfoFields, IStatusSection, IDisposable
{
    private readonly IRedisDataFiles _files;
    private readonly ILogger _logger;
    private InheritedDump? _dump;

    public ReplicationNode(
        INodeSettings settings, IRuntimeConfig config, INodeState state, IClusterTopology cluster, INodeTls tls, ICommandCatalog commands,
        IKeyspaceCalls keyspace, IBackgroundTasks jobs, IClientDirectory clients, IReplicaConnections connections, IReplicaMode mode,
        IReplicatedWrites writes, IDataExport export, IRedisDataFiles files, ISharedMaps maps, MessageHub messages, ScriptStatus scripts,
        RdbModuleCatalog rdbModules, IScatterGather queries, TimeProvider time, ILoggerFactory logs)
    {
        (Settings, Config, State, Cluster, Tls, Commands, Keyspace, Jobs) = (settings, config, state, cluster, tls, commands, keyspace, jobs);
        (Clients, Connections, Mode, Writes, Export, RdbModules, Time) = (clients, connections, mode, writes, export, rdbModules, time);
        (_files, _logger) = (files, logs.CreateLogger("Marekvs"));
        ILogger replicas = logs.CreateLogger("replicas");
        Rdb = new RdbExport(DataDirectory, scripts, jobs, time, replicas) { Modules = rdbModules };
        var history = new ReplicationHistory(state.RunId, export) { ReadName = () => ReplicationHistory.NameOf(cluster.View.Self) };
        scripts.Propagate = history.Append;
        Replica = new ReplicaRole(config);
        var database = new DatabaseExport(export, history, queries, time);
        Replicas = new ReplicaRegistry(history, new MessageFeed(messages, history), database, Rdb, connections, config, Replica, time, replicas);
        Saver = settings.Read<string?>("node.rdb") is { } file ? new RdbSaves(file, database, Rdb, time, logs.CreateLogger("backup")) : null;
        Following = new FollowControl(this, maps, logs.CreateLogger("replica"));
    }

    public ReplicaBans Bans => Replica.FindBans(Cluster);

    public string Master => Replica.Status is { Master: var master } ? $"{master.Host} {master.Port}" : "";

    public IReplicaAcknowledgements? Acknowledgements => Replicas.History.Backlog is null ? null : Replicas;

    public IRdbSaver? Saver { get; }

    public IEnumerable<string> RequiredMaps => [FollowOrders.MapName];

    public string Member => "following";

    internal ReplicaRole Replica { get; }

    internal ReplicaRegistry Replicas { get; }

    internal FollowControl Following { get; }

    internal INodeSettings Settings { get; }

    internal IRuntimeConfig Config { get; }

    internal INodeState State { get; }

    internal IClusterTopology Cluster { get; }

    internal INodeTls Tls { get; }

    internal ICommandCatalog Commands { get; }

    internal IKeyspaceCalls Keyspace { get; }

    internal IBackgroundTasks Jobs { get; }

    internal IClientDirectory Clients { get; }

    internal IReplicaConnections Connections { get; }

    internal IReplicaMode Mode { get; }

    internal IReplicatedWrites Writes { get; }

    internal IDataExport Export { get; }

    internal RdbExport Rdb { get; }

    internal RdbModuleCatalog RdbModules { get; }

    internal TimeProvider Time { get; }

    internal string DataDirectory => Settings.Read<string>("node.data");

    internal int Databases => Settings.Read<int>("node.databases");

    public Reply WriteRole(RespWriter writer) =>
        Replica.Status is { } following ? ReplicaReport.WriteRole(following, writer) : MasterReport.WriteRole(Replicas, writer);

    public void WriteInfo(InfoText text)
    {
        ReplicaReport.WriteInfo(Replica, text);
        MasterReport.WriteInfo(this, text);
    }

    public string RenewId()
    {
        string previous = Replicas.History.Id;
        Replicas.History.RenewId();
        return previous;
    }

    public long? ReadField(string name) => name switch
    {
        "mem_replication_backlog" => MasterReport.BacklogBytesOf(Replicas),
        "sync_full" => Replicas.Syncs.Full,
        "sync_partial_ok" => Replicas.Syncs.Partial,
        "sync_partial_err" => Replicas.Syncs.PartialRefused,
        _ => null,
    };

    public void ResetStatistics() => Replicas.ResetStatistics();

    public JsonNode? ReadStatus() => ReplicaReport.Describe(Replica);

    public void BeforeOpen() => _dump = InheritedDump.Find(this, _files);

    public void OnRecovered() => Following.Open();

    public Task LoadAsync() => _dump?.LoadAsync(this, _logger) ?? Task.CompletedTask;

    public void OnServing()
    {
        _dump = null;
        Following.Begin();
    }

    public Task BeforeStopAsync() => new ReplicaHandover(this, _logger).RunAsync();

    public void Dispose() => Replicas.Dispose();
}
