using System.Security.Cryptography;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Modules.Backup.Stores;

/// <summary>The root is never created here, so that a missing mount is an error and does not fill the local disk. A backup creates it.</summary>
internal sealed class DirectoryStore(string root) : IObjectStore
{
    private const string Unfinished = ".new";

    public void Put(string key, byte[] content, CancellationToken cancellation = default) => Write(key, content, overwrite: true);

    public bool TryCreate(string key, byte[] content) => Write(key, content, overwrite: false);

    public byte[] Get(string key) => Try(() => File.Exists(PathOf(key)) ? File.ReadAllBytes(PathOf(key)) : throw new FileNotFoundException($"{key} is missing"));

    public IEnumerable<(string Key, long Bytes)> List(string folder) => Try(() =>
    {
        var directory = new DirectoryInfo(PathOf(folder));
        return (directory.Exists ? directory.GetFiles("*", SearchOption.AllDirectories) : [])
            .Where(static file => file.Extension != Unfinished)
            .Select(file => (Key: Path.GetRelativePath(root, file.FullName).Replace('\\', '/'), file.Length))
            .OrderBy(static file => file.Key, StringComparer.Ordinal)
            .ToArray();
    });

    public void Delete(string key) => Try(() =>
    {
        var file = new FileInfo(PathOf(key));
        file.Delete();
        if (!file.Directory!.EnumerateFileSystemInfos().Any())
        {
            file.Directory.Delete();
        }

        return true;
    });

    public void Dispose()
    {
    }

    private static T Try<T>(Func<T> access)
    {
        try
        {
            return access();
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    private bool Write(string key, byte[] content, bool overwrite) => Try(() =>
    {
        string path = PathOf(key);
        string temporary = $"{path}.{RandomNumberGenerator.GetHexString(16, lowercase: true)}{Unfinished}";
        bool isNewFolder = !Directory.Exists(Path.GetDirectoryName(path));
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        }

        try
        {
            using (var file = new FileStream(temporary, options))
            {
                file.Write(content);
                DiskSync.SyncFile(file);
            }

            File.Move(temporary, path, overwrite);
        }
        catch (IOException) when (!overwrite && File.Exists(path))
        {
            return false;
        }
        finally
        {
            File.Delete(temporary);
        }

        for (string? folder = Path.GetDirectoryName(key); folder is not null; folder = isNewFolder ? Path.GetDirectoryName(folder) : null)
        {
            DiskSync.SyncDirectory(Path.Combine(root, folder));
        }

        return true;
    });

    private string PathOf(string key) =>
        !Directory.Exists(root) ? throw new IOException($"the directory {root} does not exist")
        : Path.IsPathRooted(key) || key.Contains("..", StringComparison.Ordinal) ? throw new IOException($"{key} is not a file of a backup")
        : Path.Combine(root, key);
}
