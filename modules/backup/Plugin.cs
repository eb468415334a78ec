using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Backup.Node;
using Marekvs.Modules.Backup.Tools;

[assembly: MarekvsPlugin(typeof(SnapshotModule), typeof(Archiver), typeof(BackupReport), typeof(BackupCommands))]
