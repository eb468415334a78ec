using Marekvs.Abstractions;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>The disk space that <see cref="SortedCommands"/> may use.</summary>
/// <param name="CreateFile">Creates a scratch file.</param>
/// <param name="Bytes">Its limit.</param>
internal sealed record SortSpace(Func<Stream> CreateFile, long Bytes)
{
    /// <summary>The imported keys may need the same disk, so sorting takes only one in this many free bytes.</summary>
    private const int FreeSpaceShare = 16;

    public static SortSpace None { get; } = new(static () => Stream.Null, 0);

    /// <summary>The space for each of several sorts in a directory; none if that is missing or in memory.</summary>
    public static SortSpace In(string directory, int sorts = 1)
    {
        try
        {
            var drive = new DriveInfo(directory);
            return drive.DriveFormat is "tmpfs" or "ramfs"
                ? None
                : new SortSpace(() => SpoolFile.Create(directory), Math.Min(Limits.SortedImportDiskBytes, drive.AvailableFreeSpace / FreeSpaceShare) / sorts);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return None;
        }
    }
}
