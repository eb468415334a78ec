using Marekvs.Host.Plugins;
using Marekvs.Modules.Administration.Backup;
using Marekvs.Modules.Administration.Debugging;
using Marekvs.Modules.Administration.Migration;
using Marekvs.Modules.Http;
using Marekvs.Modules.RedisCluster;
using Marekvs.Modules.Sentinel;

// The content of plugins/features, for the native build, the embedded package and the host's tests. FeatureTests compares the two.
[assembly: CompiledIn("features", "admin", typeof(BackupModule))]
[assembly: CompiledIn("features", "admin", typeof(DebugModule))]
[assembly: CompiledIn("features", "admin", typeof(MigrationModule))]
[assembly: CompiledIn("features", "http", typeof(HttpService))]
[assembly: CompiledIn("features", "redis-cluster", typeof(ClusterModule))]
[assembly: CompiledIn("features", "sentinel", typeof(SentinelService))]
