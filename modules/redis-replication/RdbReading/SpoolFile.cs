namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>Where an RDB file, or a part of one, waits until it is whole.</summary>
internal static class SpoolFile
{
    /// <summary>Makes one that has no name, so that nothing is left of it however the process ends.</summary>
    public static FileStream Create(string directory)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.Delete,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        var file = new FileStream(Path.Combine(directory, Path.GetRandomFileName()), options);
        File.Delete(file.Name);
        return file;
    }
}
