using System.Globalization;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using Microsoft.Extensions.Logging;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.Administration.Backup;

/// <summary>BACKUP: a copy of the data directory, made while clients go on.</summary>
public sealed class BackupModule(INodeSettings settings, IBackupSource source, IBackgroundTasks tasks, TimeProvider time, ILoggerFactory logs)
    : IModule
{
    private const CommandFlags Tells = Admin | NoScript;
    private const CommandFlags Acts = Tells | NoMulti;
    private const string Since = "8.10.0";
    private const string NoneUnderWay = "ERR no backup is in progress";
    private const string UnderWay = "ERR a backup is in progress; end it with BACKUP SEAL or BACKUP ABORT";

    private readonly BackupFolder _folder = new(settings.Read<string>("node.backup"), settings.Read<string>("node.data"));
    private readonly Lock _lock = new();
    private volatile BackupRun? _run;
    private Task<BackupStatus>? _ended;

    public string Name => "backup";

    private BackupStatus Status => _run?.Status ?? new BackupStatus(BackupState.Idle);

    public void Register(IModuleRegistry registry) => registry.AddCommands(
        "server",
        Row("BACKUP|START", 2, Acts, Later(Start), Since, "O(1)", "Begins a backup."),
        Row("BACKUP|SEAL", 2, Acts, Later(SealAsync), Since, "O(N) where N is what was written since the start.",
            "Completes the backup, including all writes so far."),
        Row("BACKUP|ABORT", 2, Acts, Later(AbortAsync), Since, "O(1)", "Aborts a backup that is not sealed."),
        Row("BACKUP|CLEANUP", 2, Acts, Later(CleanUp), Since, "O(N) where N is the number of files.",
            "Removes the files of a backup."),
        Row("BACKUP|STATUS", 2, Tells, TellStatus, Since, "O(1)", "Returns the progress of the backup."),
        Row("BACKUP|LIST", 2, Tells, List, Since, "O(N) where N is the number of files.", "Lists the files of a sealed backup."),
        Row("BACKUP|HELP", 2, Loading | Stale, HelpText.For("BACKUP",
            ("START", "Begin to copy the data into the backup directory, which must be empty."),
            ("SEAL", "Add all that is written by now, and answer when the backup is complete."),
            ("STATUS", "Tell how far it is."),
            ("LIST", "List the files of a sealed backup."),
            ("ABORT", "Give up a backup that is not sealed."),
            ("CLEANUP", "Remove the files of a backup.")),
            Since, "O(1)", "Explains the subcommands."));

    /// <summary>A handler for a step that touches the disk. Steps begin one at a time, and end with an error or null.
    /// </summary>
    private CommandHandler Later(Func<ValueTask<string?>> step) => (in CommandCall call) =>
    {
        ((IClientSession)call.Session).ReplyLater(tasks.Run(_ => AnswerAsync(step)));
        return Reply.None;
    };

    private async Task<byte[]> AnswerAsync(Func<ValueTask<string?>> step)
    {
        try
        {
            Task<string?> begun;
            lock (_lock)
            {
                begun = step().AsTask();
            }

            return await begun is { } error ? LateReplies.Error(error) : LateReplies.Simple("OK");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return LateReplies.Error($"ERR {e.Message}");
        }
    }

    private ValueTask<string?> Start()
    {
        if (Status.IsUnderWay)
        {
            return new(UnderWay);
        }

        _folder.Create();
        BackupRun run = _run = new BackupRun(source, _folder, time, logs.CreateLogger("backup"));
        _ended = tasks.Run(stop => run.RunAsync(settings.Read<string>("storage.provider"), stop));
        return default;
    }

    private async ValueTask<string?> SealAsync()
    {
        if (Status.State is BackupState.Idle or BackupState.Sealed)
        {
            return NoneUnderWay;
        }

        _run!.Seal();
        return await _ended! is { State: BackupState.Failed } failed ? $"ERR the backup failed: {failed.Error}" : null;
    }

    private async ValueTask<string?> AbortAsync()
    {
        if (!Status.IsUnderWay)
        {
            return NoneUnderWay;
        }

        _run!.Abort();
        return await _ended! is { State: BackupState.Sealed } ? NoneUnderWay : null;
    }

    private ValueTask<string?> CleanUp()
    {
        if (Status.IsUnderWay)
        {
            return new(UnderWay);
        }

        _folder.Remove();
        _run = null;
        return default;
    }

    private Reply TellStatus(in CommandCall call)
    {
        BackupStatus status = Status;
        string[] pairs =
        [
            "state", status.State.ToString().ToLowerInvariant(),
            "error", status.Error,
            "start_time", status.StartedAt.ToString(CultureInfo.InvariantCulture),
            "end_time", status.EndedAt.ToString(CultureInfo.InvariantCulture),
        ];
        call.Writer.Map(pairs.Length / 2);
        Array.ForEach(pairs, call.Writer.Bulk);
        return Reply.Written;
    }

    private Reply List(in CommandCall call)
    {
        string[] files = [.. Status.Files];
        call.Writer.Array(files.Length);
        Array.ForEach(files, call.Writer.Bulk);
        return Reply.Written;
    }
}
