namespace Marekvs.Storage.Engine.Resident;

/// <summary>Temporary files. They are on the data disk, because a container's temporary directory may be memory.</summary>
internal sealed class ScratchFiles(string directory)
{
    private const int BufferBytes = 16 * 1024;

    private long _created;

    /// <summary>The file is unlinked at once, so that a crash leaves no data behind.</summary>
    public FileStream Create()
    {
        string path = Path.Combine(directory, $"scratch-{Interlocked.Increment(ref _created)}.tmp");
        var file = new FileStream(path, FileMode.Create, FileAccess.ReadWrite, FileShare.Delete, BufferBytes);
        File.Delete(path);
        return file;
    }
}
