using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Sentinel;

[assembly: MarekvsPlugin(typeof(SentinelService))]
