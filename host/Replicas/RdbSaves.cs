using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Replicas;

/// <summary>Writes the RDB file of SAVE and BGSAVE, one at a time. The file before stays until the new one is whole.</summary>
internal sealed class RdbSaves(string path, RdbExport export, TimeProvider time, ILogger logger)
{
    private readonly Lock _lock = new();
    private CancellationTokenSource? _running;
    private bool _isScheduled;
    private volatile SaveStatus _status = new(IsRunning: false, time.GetUtcNow().ToUnixTimeSeconds(), Seconds: -1, 0, 0);

    public SaveStatus Status => _status;

    /// <summary>Begins to save.</summary>
    /// <param name="data">The data.</param>
    /// <param name="orLater">Whether another save is to follow one that runs.</param>
    /// <returns>Null when one runs; else gives why it has failed, or null.</returns>
    public Task<string?>? TryBegin(KeyspaceExport data, bool orLater = false)
    {
        lock (_lock)
        {
            if (_running is not null)
            {
                _isScheduled |= orLater;
                return null;
            }

            _status = _status with { IsRunning = true };
            return SaveAsync(data);
        }
    }

    /// <returns>False when none runs.</returns>
    public bool TryCancel()
    {
        lock (_lock)
        {
            (CancellationTokenSource? running, _isScheduled) = (_running, false);
            running?.Cancel();
            return running is not null;
        }
    }

    private async Task<string?> SaveAsync(KeyspaceExport data)
    {
        using var running = new CancellationTokenSource();
        _running = running;
        long started = time.GetTimestamp();
        SaveStatus status = _status;
        string? failure = null;
        try
        {
            await export.RunAsync(cancellation => Save(data, cancellation), running.Token);
            status = status with { SavedAt = time.GetUtcNow().ToUnixTimeSeconds(), Saves = status.Saves + 1, FailuresInRow = 0 };
        }
        catch (OperationCanceledException)
        {
            failure = "it was given up";
        }
#pragma warning disable CA1031 // Modules write the values: whatever they throw, the save has failed and says so.
        catch (Exception e)
        {
            logger.LogError("{Path} was not saved: {Reason}", path, failure = e.Message);
            status = status with { FailuresInRow = status.FailuresInRow + 1 };
        }
#pragma warning restore CA1031

        lock (_lock)
        {
            _status = status with { IsRunning = _isScheduled, Seconds = (long)time.GetElapsedTime(started).TotalSeconds };
            (_running, _isScheduled) = (null, false);
            _ = _status.IsRunning ? SaveAsync(data) : null;
        }

        return failure;
    }

    private void Save(KeyspaceExport data, CancellationToken cancellation)
    {
        using KeyspaceSnapshot keys =
            data.TakeSnapshot(atMoment: null, cancellation) ?? throw new NotSupportedException(RdbExport.HasPartOnly);
        FileReplacement.Write(
            path,
            file =>
            {
                export.Write(file, keys, new ReplicaWishes(), cancellation);
                PreserveForeignFile();
            },
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead);
        export.KnownFiles.RecordSaved(path);
        logger.LogInformation("{Keys} keys are saved in {Path}", keys.Keys, path);
    }

    private void PreserveForeignFile()
    {
        if (!File.Exists(path) || export.KnownFiles.WasSaved(path))
        {
            return;
        }

        string preserved = $"{path}.original";
        for (int number = 2; Path.Exists(preserved); number++)
        {
            preserved = $"{path}.original.{number}";
        }

        DiskSync.Rename(path, preserved);
        logger.LogWarning("{Path} is not the file that this node saved last; it is preserved as {Preserved}", path, preserved);
    }
}

/// <summary>What INFO and LASTSAVE tell of saving.</summary>
/// <param name="IsRunning">Whether a save runs.</param>
/// <param name="SavedAt">When the last ended well, in unix seconds.</param>
/// <param name="Seconds">How long the last took.</param>
/// <param name="Saves">How many there were.</param>
/// <param name="FailuresInRow">How many of the last have failed.</param>
internal sealed record SaveStatus(bool IsRunning, long SavedAt, long Seconds, long Saves, long FailuresInRow);
