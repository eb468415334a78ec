using System.Security.Cryptography;

namespace Marekvs.Abstractions.Services;

/// <summary>
/// Records in the data directory which RDB file the node loaded and which it saved last. Any other file may hold the only copy
/// of its data. A record is the SHA-256 of the file's first and last 4 KB, which include its creation time and its checksum.
/// </summary>
public sealed class KnownRdbFiles(string dataDirectory)
{
    private const int SampleBytes = 4096;

    /// <summary>Records that a file was loaded.</summary>
    public void RecordLoaded(string path) => Record(DataLayout.LoadedRdb, path);

    /// <summary>Records that a file was saved.</summary>
    public void RecordSaved(string path) => Record(DataLayout.SavedRdb, path);

    /// <summary>Whether a file is the one that was loaded.</summary>
    public bool WasLoaded(string path) => Matches(DataLayout.LoadedRdb, path);

    /// <summary>Whether a file is the one that was saved last.</summary>
    public bool WasSaved(string path) => Matches(DataLayout.SavedRdb, path);

    private static byte[] Fingerprint(string path)
    {
        using FileStream file = File.OpenRead(path);
        int length = (int)Math.Min(file.Length, SampleBytes);
        byte[] sample = new byte[2 * length];
        file.ReadExactly(sample, 0, length);
        file.Position = file.Length - length;
        file.ReadExactly(sample, length, length);
        return SHA256.HashData(sample);
    }

    private void Record(string name, string path) =>
        FileReplacement.Write(Path.Combine(dataDirectory, name), Fingerprint(path), UnixFileMode.UserRead | UnixFileMode.UserWrite);

    private bool Matches(string name, string path)
    {
        try
        {
            // A named pipe has no length, and opening it would block.
            return new FileInfo(path).Length > 0 && File.ReadAllBytes(Path.Combine(dataDirectory, name)).SequenceEqual(Fingerprint(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
