using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Server;

[assembly: MarekvsPlugin(typeof(InfoModule), typeof(ServerModule), typeof(ClusterKeyCounts))]
