using Marekvs.Host.Plugins;
using Marekvs.Modules.Administration.Backup;
using Marekvs.Modules.Administration.Debugging;
using Marekvs.Modules.Administration.Migration;
using Marekvs.Modules.Backup.Node;
using Marekvs.Modules.Backup.Tools;
using Marekvs.Modules.Diagnostics;
using Marekvs.Modules.Diagnostics.Conflicts;
using Marekvs.Modules.Http;
using Marekvs.Modules.RedisCluster;
using Marekvs.Modules.RedisCluster.Tool;
using Marekvs.Modules.RedisReplication;
using Marekvs.Modules.RedisReplication.Following;
using Marekvs.Modules.RedisReplication.Import;
using Marekvs.Modules.RedisReplication.Replicas;
using Marekvs.Modules.RedisReplication.Sharding;
using Marekvs.Modules.Sentinel;
using Marekvs.Modules.Server;
using Marekvs.Modules.Tracking;

// The content of plugins/features, for the native build, the embedded package and the host's tests. FeatureTests compares the two.
[assembly: CompiledIn("features", "admin", typeof(BackupModule))]
[assembly: CompiledIn("features", "admin", typeof(DebugModule))]
[assembly: CompiledIn("features", "admin", typeof(MigrationModule))]
[assembly: CompiledIn("features", "backup", typeof(SnapshotModule))]
[assembly: CompiledIn("features", "backup", typeof(Archiver))]
[assembly: CompiledIn("features", "backup", typeof(BackupReport))]
[assembly: CompiledIn("features", "backup", typeof(BackupCommands))]
[assembly: CompiledIn("features", "diagnostics", typeof(CommandLogModule))]
[assembly: CompiledIn("features", "diagnostics", typeof(ConflictRecorder))]
[assembly: CompiledIn("features", "diagnostics", typeof(ConflictsModule))]
[assembly: CompiledIn("features", "diagnostics", typeof(HotKeysModule))]
[assembly: CompiledIn("features", "diagnostics", typeof(LatencyModule))]
[assembly: CompiledIn("features", "diagnostics", typeof(MemoryModule))]
[assembly: CompiledIn("features", "http", typeof(HttpService))]
[assembly: CompiledIn("features", "redis-cluster", typeof(ClusterModule))]
[assembly: CompiledIn("features", "redis-cluster", typeof(ClusterTool))]
[assembly: CompiledIn("features", "redis-replication", typeof(ReplicationNode))]
[assembly: CompiledIn("features", "redis-replication", typeof(FollowingModule))]
[assembly: CompiledIn("features", "redis-replication", typeof(MasterModule))]
[assembly: CompiledIn("features", "redis-replication", typeof(ImportCommands))]
[assembly: CompiledIn("features", "redis-replication", typeof(LoadModule))]
[assembly: CompiledIn("features", "redis-replication", typeof(ShareServer))]
[assembly: CompiledIn("features", "sentinel", typeof(SentinelService))]
[assembly: CompiledIn("features", "server", typeof(InfoModule))]
[assembly: CompiledIn("features", "server", typeof(ServerModule))]
[assembly: CompiledIn("features", "server", typeof(ClusterKeyCounts))]
[assembly: CompiledIn("features", "tracking", typeof(TrackingModule))]
[assembly: CompiledIn("features", "tracking", typeof(ClientTracking))]
