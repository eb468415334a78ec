using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Host.Startup;

/// <summary>The node cannot start for a reason outside its configuration; the message says what to do.</summary>
internal sealed class StartException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>
/// The directory of journal and store, held for this process alone by a locked file. The system drops the lock when
/// the process ends, however it ends, so a file left behind means nothing.
/// </summary>
internal sealed class DataDirectory : IDisposable
{
    // Beside the locked file, which others cannot read.
    private const string OwnerName = "process";

    private const string ProbeName = "probe";
    private const int ProbeBytes = 4096;

    // What the runtime reports for a file that somebody else locked, which is ERROR_SHARING_VIOLATION on Windows and
    // EWOULDBLOCK elsewhere. That is 11 on Linux and 35 on macOS and the BSDs.
    private static readonly int LockConflict = OperatingSystem.IsWindows() ? unchecked((int)0x80070020) : OperatingSystem.IsLinux() ? 11 : 35;

    private readonly FileStream _lock;

    private DataDirectory(string path, FileStream held) => (Path, _lock) = (path, held);

    public string Path { get; }

    public string Journal => System.IO.Path.Combine(Path, DataLayout.Journal);

    /// <summary>Where it is kept which record kinds are in use.</summary>
    public string RecordKinds => System.IO.Path.Combine(Path, DataLayout.RecordKinds);

    /// <summary>Creates the directory when needed and locks it.</summary>
    /// <param name="path">A full path.</param>
    /// <exception cref="StartException">Another process holds it, or it cannot be written.</exception>
    public static DataDirectory Hold(string path)
    {
        string file = System.IO.Path.Combine(path, DataLayout.Lock);
        try
        {
            DataLayout.Create(path);
            MarkIfRestored(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StartException($"the data directory {path} cannot be created: {e.Message}", e);
        }

        FileStream held;
        try
        {
            held = new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new StartException($"the data directory {path} cannot be written: {e.Message}", e);
        }
        catch (IOException e) when (e.HResult != LockConflict)
        {
            throw new StartException($"the data directory {path} cannot be written: {e.Message}", e);
        }
        catch (IOException e)
        {
            throw new StartException(
                $"the data directory {path} is in use by process {ReadOwner(path)}; stop it, or give this one a " +
                "directory of its own (MAREKVS_DATA_DIR)",
                e);
        }

        try
        {
            File.WriteAllText(
                System.IO.Path.Combine(path, OwnerName), Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            return new DataDirectory(path, held);
        }
        catch (IOException e)
        {
            held.Dispose();
            throw new StartException($"the data directory {path} cannot be written: {e.Message}", e);
        }
    }

    /// <summary>The directory of a store; each provider has its own.</summary>
    public string StoreOf(string provider)
    {
        string path = System.IO.Path.Combine(Path, DataLayout.StorePrefix + provider);
        Directory.CreateDirectory(path);
        return path;
    }

    /// <summary>The directory of a cluster provider; each has its own.</summary>
    public string ClusterOf(string provider)
    {
        string path = System.IO.Path.Combine(Path, DataLayout.ClusterPrefix + provider);
        Directory.CreateDirectory(path);
        return path;
    }

    /// <summary>The directory of what all nodes share beside the data.</summary>
    public string Shared
    {
        get
        {
            string path = System.IO.Path.Combine(Path, DataLayout.Shared);
            Directory.CreateDirectory(path);
            return path;
        }
    }

    /// <summary>Whether the disk takes something and keeps it.</summary>
    public bool TakesWrites()
    {
        string path = System.IO.Path.Combine(Path, ProbeName);
        try
        {
            using (FileStream probe = new(path, FileMode.Create, FileAccess.Write, FileShare.None))
            {
                probe.Write(new byte[ProbeBytes]);
                DiskSync.SyncFile(probe);
            }

            File.Delete(path);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    public void Dispose() => _lock.Dispose();

    /// <summary>Notifies the cluster providers if a data directory is a backup on which no node has started yet.</summary>
    private static void MarkIfRestored(string directory)
    {
        foreach (string provider in DataLayout.IsUnusedBackup(directory) ? Directory.GetDirectories(directory, DataLayout.ClusterPrefix + "*") : [])
        {
            File.WriteAllBytes(System.IO.Path.Combine(provider, ClusterContext.RestoredFileName), []);
            DiskSync.SyncDirectory(provider);
        }
    }

    private static string ReadOwner(string path)
    {
        try
        {
            string process = File.ReadAllText(System.IO.Path.Combine(path, OwnerName));
            return process.Length > 0 && process.All(char.IsAsciiDigit) ? process : "(unknown)";
        }
        catch (IOException)
        {
            return "(unknown)";
        }
    }
}
