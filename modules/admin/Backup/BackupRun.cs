using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Administration.Backup;

/// <summary>How far a backup is, in the words of BACKUP STATUS.</summary>
internal enum BackupState
{
    Idle,
    Snapshotting,
    Incrementing,
    Sealed,
    Failed,
}

/// <summary>What BACKUP STATUS and BACKUP LIST tell; times are unix seconds.</summary>
internal sealed record BackupStatus(BackupState State, long StartedAt = 0, long EndedAt = 0, string Error = "")
{
    public IReadOnlyList<string> Files { get; init; } = [];

    public bool IsUnderWay => State is BackupState.Snapshotting or BackupState.Incrementing;
}

/// <summary>One backup from START to its end: it copies the store, waits for SEAL, and copies the journal.</summary>
internal sealed class BackupRun(IBackupSource source, BackupFolder folder, TimeProvider time, ILogger logger)
{
    private readonly TaskCompletionSource _seal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _abort = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile BackupStatus _status = new(BackupState.Snapshotting, time.GetUtcNow().ToUnixTimeSeconds());

    public BackupStatus Status => _status;

    public void Seal() => _seal.TrySetResult();

    public void Abort() => _abort.TrySetResult();

    /// <param name="provider">The name of the storage provider.</param>
    /// <param name="stop">The node stops.</param>
    /// <returns>How it has ended.</returns>
    public async Task<BackupStatus> RunAsync(string provider, CancellationToken stop)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task<BackupStatus> copying = Task.Factory.StartNew(
            () => Copy(provider, cancellation.Token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await Task.WhenAny(copying, _abort.Task);
        await cancellation.CancelAsync();
        return _status = await copying;
    }

    private BackupStatus Copy(string provider, CancellationToken cancellation)
    {
        try
        {
            source.CopyStore(folder.CreateStore(provider), cancellation);
            _status = _status with { State = BackupState.Incrementing };
            _seal.Task.Wait(cancellation);
            long endedAt = time.GetUtcNow().ToUnixTimeSeconds();
            Dictionary<string, byte[]> smallFiles = [];
            source.CopyJournal(folder.CreateJournal(), () => smallFiles = folder.ReadSmallFiles(), cancellation);
            folder.Seal(smallFiles);
            logger.LogInformation("The backup is sealed");
            return _status with { State = BackupState.Sealed, EndedAt = endedAt, Files = folder.ListFiles() };
        }
        catch (OperationCanceledException)
        {
            return Fail("aborted");
        }
        catch (Exception e) when (e is StorageException or IOException or UnauthorizedAccessException or OutOfMemoryException)
        {
            logger.LogError("The backup failed: {Reason}", e.Message);
            return Fail(e.Message);
        }
        finally
        {
            source.Release();
        }
    }

    /// <summary>Half a backup is of no use, and may be what has filled the disk.</summary>
    private BackupStatus Fail(string reason)
    {
        try
        {
            folder.Remove();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning("Files of an incomplete backup are left: {Reason}", e.Message);
        }

        return _status with { State = BackupState.Failed, Error = reason };
    }
}
