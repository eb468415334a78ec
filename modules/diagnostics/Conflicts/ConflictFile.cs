using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Services;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Diagnostics.Conflicts;

/// <summary>Keeps the log in a file, which is replaced whole. A failure loses only entries, so it is logged and not thrown.</summary>
internal sealed class ConflictFile(string path, ConflictLog log, TimeProvider time, ILogger logger)
{
    /// <summary>Limits the disk traffic of a log that keeps changing.</summary>
    private const double BytesPerSecond = 256 * 1024;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private long _savedVersion;
    private DateTimeOffset _dueAt;

    public void Load()
    {
        try
        {
            List<LoggedConflict> entries = File.Exists(path) ? ConflictCodec.Decode(File.ReadAllBytes(path)) : [];
            entries.ForEach(entry => log.Add(entry, isCounted: true));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or RecordFormatException)
        {
            logger.LogWarning("The conflict log {Path} cannot be read, and starts empty: {Reason}", path, e.Message);
        }
    }

    /// <summary>Writes the log if it has changed.</summary>
    /// <param name="isUrgent">Whether to write it even if it was written a moment ago.</param>
    public void Save(bool isUrgent)
    {
        lock (_lock)
        {
            long version = log.Version;
            if (version == _savedVersion || (!isUrgent && time.GetUtcNow() < _dueAt))
            {
                return;
            }

            try
            {
                byte[] content = ConflictCodec.Encode(log.ToList());
                FileReplacement.Write(path, content, UnixFileMode.UserRead | UnixFileMode.UserWrite);
                (_savedVersion, _dueAt) = (version, time.GetUtcNow().AddSeconds(content.Length / BytesPerSecond));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                _dueAt = time.GetUtcNow() + RetryInterval;
                logger.LogWarning("The conflict log {Path} cannot be written: {Reason}", path, e.Message);
            }
        }
    }
}
