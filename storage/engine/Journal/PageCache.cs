using Microsoft.Win32.SafeHandles;

namespace Marekvs.Storage.Engine;

/// <summary>Loads parts of files into the operating system's page cache.</summary>
internal static class PageCache
{
    private const int BufferBytes = 64 * 1024;

    /// <summary>Reads a range through a handle of its own, so the file can be unmapped or deleted meanwhile.</summary>
    public static void Load(string path, long from, long to)
    {
        try
        {
            using SafeFileHandle file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            byte[] buffer = new byte[BufferBytes];
            while (from < to && RandomAccess.Read(file, buffer, from) is > 0 and int read)
            {
                from += read;
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The read that follows reports a missing or damaged file.
        }
    }
}
