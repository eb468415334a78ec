using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Modules.Server;

/// <summary>
/// The commands that make Redis write a file. Here every write is in the journal before its reply, and what they start
/// is a checkpoint, which brings the store up to date. Where a setting names an RDB file, that is written too.
/// </summary>
internal sealed class SaveCommands(ICheckpoints checkpoints, IRedisReplication replication)
{
    private Task _checkpoint = Task.CompletedTask;

    private IRdbSaver? Saver => replication.Saver;

    private static Reply InProgress => Reply.Error("ERR Background save already in progress"u8);

    /// <summary>Answers when the store is up to date; meanwhile every other client is served.</summary>
    public Reply Save(in CommandCall call)
    {
        if (call.Session is not IClientSession session)
        {
            return Reply.Error("ERR SAVE needs a connection that can wait"u8);
        }

        Task<string?>? saving = Saver?.TryBegin();
        if (Saver is not null && saving is null)
        {
            return InProgress;
        }

        session.ReplyLater(saving is null ? SaveAsync() : AnswerAsync(saving));
        return Reply.None;
    }

    public Reply SaveInBackground(in CommandCall call)
    {
        if (call.Args.Count == 2 && Ascii.EqualsIgnoreCase(call.Args[1], "CANCEL"u8))
        {
            if (Saver?.TryCancel() == true)
            {
                return Reply.Simple("Background saving cancelled"u8);
            }

            return Reply.Error(_checkpoint.IsCompleted
                ? "ERR Background saving is currently not in progress or scheduled"u8
                : "ERR a checkpoint is not given up: the next one would have to write the same"u8);
        }

        if (call.Args.Count > 2 ||
            (call.Args.Count == 2 && !Ascii.EqualsIgnoreCase(call.Args[1], "SCHEDULE"u8)))
        {
            return Reply.SyntaxError;
        }

        if (Saver is { } saves ? saves.TryBegin(orLater: call.Args.Count == 2) is null : !Begin())
        {
            return call.Args.Count == 2
                ? Reply.Simple("Background saving scheduled"u8)
                : InProgress;
        }

        return Reply.Simple("Background saving started"u8);
    }

    /// <summary>When the RDB file was written, or else the last checkpoint ended, in seconds.</summary>
    public Reply LastSave(in CommandCall call) =>
        Reply.Integer((Saver?.Status ?? checkpoints.Status).SavedAt);

    /// <summary>What makes the journal short is a checkpoint: it drops the segments that the store has.</summary>
    public Reply RewriteLog(in CommandCall call)
    {
        bool isFirst = _checkpoint.IsCompleted;
        _checkpoint = isFirst ? SaveAsync() : Task.WhenAll(_checkpoint, SaveAsync());
        return isFirst
            ? Reply.Simple("Background append only file rewriting started"u8)
            : Reply.Simple("Background append only file rewriting scheduled"u8);
    }

    private static async Task<byte[]> AnswerAsync(Task<string?> saving) => Encoding.UTF8.GetBytes(
        await saving is { } failure ? $"-ERR the RDB file was not saved: {failure.ReplaceLineEndings(" ")}\r\n" : "+OK\r\n");

    private async Task<byte[]> SaveAsync()
    {
        try
        {
            await Task.Run(checkpoints.RunAsync);
            return "+OK\r\n"u8.ToArray();
        }
        catch (IOException) when (checkpoints.HasJournalFailed)
        {
            return [(byte)'-', .. RespErrors.SyncFailed, (byte)'\r', (byte)'\n'];
        }
        catch (Exception e) when (e is StorageException or IOException or ObjectDisposedException)
        {
            return "-ERR the checkpoint failed, see the log; the journal holds everything\r\n"u8.ToArray();
        }
    }

    /// <summary>Starts a checkpoint unless one that was asked for still runs.</summary>
    private bool Begin()
    {
        if (!_checkpoint.IsCompleted)
        {
            return false;
        }

        _checkpoint = SaveAsync();
        return true;
    }
}
