using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Diagnostics;
using Marekvs.Modules.Diagnostics.Conflicts;

[assembly: MarekvsPlugin(
    typeof(CommandLogModule), typeof(ConflictRecorder), typeof(ConflictsModule), typeof(HotKeysModule), typeof(LatencyModule), typeof(MemoryModule))]
