using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>The command lines of <c>marekvs backup</c> and <c>marekvs restore</c>.</summary>
public sealed class BackupCommands(TimeProvider time) : ICommandLineTools
{
    private const string Node = $"as host:port or a URL (or set its password in {ServerLogin.PasswordVariable}).";
    private const string Location = "A directory, s3://bucket/folder or https://endpoint/bucket/folder.";

    internal static readonly ToolParameter From = new("--from", $"Any node of the cluster, {Node}", "127.0.0.1:6379");
    internal static readonly ToolParameter To = new("--to", $"Any node of the target cluster, {Node}", "127.0.0.1:6379");
    internal static readonly ToolParameter Name = new("--name", "The backup, such as 20260131T040000Z; by default a new one, or the newest.", "");
    internal static readonly ToolParameter Full = new("--full", "Store all data again, instead of the changes since the last backup.");
    internal static readonly ToolParameter Keep = new("--keep", "Afterwards, delete all but this many backups, and the archive before them; 0 keeps all.", "0");
    internal static readonly ToolParameter WarningFile = new("--warning-file", "Also write to this file why older backups were not deleted.", "");
    internal static readonly ToolParameter Until = new("--until", "Replay the archive up to this time, such as 2026-01-31T04:00:00Z.", "");
    internal static readonly ToolParameter Replace = new("--replace", "Delete the target's keys first.");
    internal static readonly ToolParameter AllowGaps = new("--allow-gaps", "Restore although the archive lacks some writes.");
    internal static readonly ToolParameter Scratch = new("--scratch", "A directory with room for twice the data of one node.", ".");

    public IReadOnlyList<CommandLineTool> Tools =>
    [
        new("backup", "Back up a whole cluster. With verify or list before the location: check a backup, or list them.",
            new("location", Location), [From, Name, Full, Keep, WarningFile], call => Create(call).Backup()),
        new("restore", "Restore a backup into a running cluster of any size.",
            new("location", Location), [To, Name, Until, Replace, AllowGaps, Scratch], call => Create(call).Restore()),
    ];

    internal ToolConsole Terminal
    {
        get => field ??= new ToolConsole(Console.Out, Console.Error, time);
        init;
    }

    private BackupTools Create(IToolCall call) => new(call, Terminal);
}
