using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Modules.Administration.Backup;

/// <summary>The files of a backup: a data directory, with a mark that tells it from those that must not be removed. The
/// journal gets its name last, so no node starts on half a backup.</summary>
/// <param name="path">Where it is.</param>
/// <param name="data">The node's own directory.</param>
internal sealed class BackupFolder(string path, string data)
{
    private string Mark => Path.Combine(path, DataLayout.BackupMark);

    private string UnsealedJournal => Path.Combine(path, DataLayout.Journal + ".unsealed");

    private bool IsEmpty => !Directory.Exists(path) || !Directory.EnumerateFileSystemEntries(path).Any();

    public string[] ListFiles() => [.. Directory.GetFiles(path, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    /// <exception cref="IOException">Something is in it, or it cannot be written.</exception>
    public void Create()
    {
        if (!IsEmpty)
        {
            throw new IOException($"{path} is not empty; move it away, or remove an earlier backup with BACKUP CLEANUP");
        }

        DataLayout.Create(path);
        File.WriteAllBytes(Mark, []);
    }

    public string CreateStore(string provider) =>
        Directory.CreateDirectory(Path.Combine(path, DataLayout.StorePrefix + provider)).FullName;

    public string CreateJournal() => Directory.CreateDirectory(UnsealedJournal).FullName;

    /// <summary>What the node keeps beside journal and store, by relative paths. Each file is appended to, or replaced as
    /// a whole by way of one with an extension.</summary>
    public Dictionary<string, byte[]> ReadSmallFiles() => Directory.GetDirectories(data, DataLayout.ClusterPrefix + "*")
        .Append(Path.Combine(data, DataLayout.Shared))
        .SelectMany(Directory.GetFiles)
        .Append(Path.Combine(data, DataLayout.RecordKinds))
        .Where(file => !Path.HasExtension(file))
        .ToDictionary(file => Path.GetRelativePath(data, file), ReadBesideWriter);

    /// <summary>Completes the backup, and makes it safe against power loss.</summary>
    public void Seal(Dictionary<string, byte[]> smallFiles)
    {
        foreach ((string name, byte[] content) in smallFiles)
        {
            string file = Path.Combine(path, name);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            FileReplacement.Write(file, content, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        Directory.Move(UnsealedJournal, Path.Combine(path, DataLayout.Journal));
        DiskSync.SyncDirectory(path);
        DiskSync.SyncDirectory(Path.Combine(path, ".."));
    }

    /// <summary>Removes what a backup has written, and nothing else.</summary>
    /// <exception cref="IOException">It is no backup, or cannot be removed.</exception>
    public void Remove()
    {
        if (IsEmpty)
        {
            return;
        }

        if (!DataLayout.IsUnusedBackup(path))
        {
            throw new IOException($"{path} is no backup, or a node has been started on it; nothing was removed");
        }

        string[] patterns = [DataLayout.Journal + "*", DataLayout.StorePrefix + "*", DataLayout.ClusterPrefix + "*", DataLayout.Shared];
        foreach (string directory in patterns.SelectMany(pattern => Directory.GetDirectories(path, pattern)))
        {
            Directory.Delete(directory, recursive: true);
        }

        File.Delete(Path.Combine(path, DataLayout.RecordKinds));
        File.Delete(Mark);
    }

    /// <summary>Reads a file that the node may be appending to, which Windows allows only with this sharing mode.</summary>
    private static byte[] ReadBesideWriter(string name)
    {
        using var file = new FileStream(name, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var content = new MemoryStream();
        file.CopyTo(content);
        return content.ToArray();
    }
}
