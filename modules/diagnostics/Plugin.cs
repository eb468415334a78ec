using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Diagnostics;

[assembly: MarekvsPlugin(typeof(CommandLogModule), typeof(HotKeysModule), typeof(LatencyModule), typeof(MemoryModule))]
