using Marekvs.Abstractions.Modules;
using Marekvs.Modules.RedisCluster;

[assembly: MarekvsPlugin(typeof(ClusterModule))]
