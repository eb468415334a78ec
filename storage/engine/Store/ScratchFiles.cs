namespace Marekvs.Storage.Engine;

/// <summary>Temporary files. They are on the data disk, because a container's temporary directory may be memory.</summary>
internal sealed class ScratchFiles(string directory)
{
    private const int BufferBytes = 16 * 1024;

    private long _created;

    /// <summary>Adds a buffer that a reader at random positions can take off again.</summary>
    public static BufferedStream Buffer(Stream file) => new(file, BufferBytes);

    public FileStream Create() => Create(BufferBytes);

    public FileStream CreateUnbuffered() => Create(bufferBytes: 0);

    /// <summary>Returns null if the disk has less free space.</summary>
    public FileStream? TryCreateUnbuffered(long freeBytesMin) => DiskRoom.FreeBytesOf(directory) >= freeBytesMin ? CreateUnbuffered() : null;

    /// <summary>The file is unlinked at once, so that a crash leaves no data behind.</summary>
    private FileStream Create(int bufferBytes)
    {
        string path = Path.Combine(directory, $"scratch-{Interlocked.Increment(ref _created)}.tmp");
        var file = new FileStream(path, FileMode.Create, FileAccess.ReadWrite, FileShare.Delete, bufferBytes);
        File.Delete(path);
        return file;
    }
}
