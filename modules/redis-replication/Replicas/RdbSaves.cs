using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>Writes the RDB file of SAVE and BGSAVE, one at a time. The file before stays until the new one is whole.</summary>
internal sealed class RdbSaves(string path, DatabaseExport data, RdbExport export, TimeProvider time, ILogger logger) : IRdbSaver
{
    private readonly Lock _lock = new();
    private CancellationTokenSource? _running;
    private bool _isScheduled;
    private volatile SaveStatus _status = new(IsRunning: false, time.GetUtcNow().ToUnixTimeSeconds(), Seconds: -1, 0, 0);

    public SaveStatus Status => _status;

    /// <summary>Begins to save.</summary>
    /// <param name="orLater">Whether another save is to follow one that runs.</param>
    /// <returns>Null when one runs; else gives why it has failed, or null.</returns>
    public Task<string?>? TryBegin(bool orLater = false)
    {
        lock (_lock)
        {
            if (_running is not null)
            {
                _isScheduled |= orLater;
                return null;
            }

            _status = _status with { IsRunning = true };
            return SaveAsync();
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

    private async Task<string?> SaveAsync()
    {
        using var running = new CancellationTokenSource();
        _running = running;
        long started = time.GetTimestamp();
        SaveStatus status = _status;
        string? failure = null;
        try
        {
            await export.RunAsync(Save, running.Token);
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
            _ = _status.IsRunning ? SaveAsync() : null;
        }

        return failure;
    }

    private void Save(CancellationToken cancellation)
    {
        using IDataSnapshot keys = data.TakeSnapshot(isForValkey: false, atMoment: null, cancellation);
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
