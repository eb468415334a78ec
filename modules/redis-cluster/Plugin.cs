using Marekvs.Abstractions.Modules;
using Marekvs.Modules.RedisCluster;
using Marekvs.Modules.RedisCluster.Tool;

[assembly: MarekvsPlugin(typeof(ClusterModule), typeof(ClusterTool))]
