using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Administration.Backup;
using Marekvs.Modules.Administration.Debugging;
using Marekvs.Modules.Administration.Migration;

[assembly: MarekvsPlugin(typeof(BackupModule), typeof(DebugModule), typeof(MigrationModule))]
