using Marekvs.Abstractions.Storage;

namespace Marekvs.Operator.Archives;

/// <summary>Backups on a volume.</summary>
internal sealed class FolderStore(string root) : IBackupStore
{
    public async Task WriteAsync(string key, Stream content, CancellationToken cancellation)
    {
        string unfinished = PathOf(key) + ".new";
        Directory.CreateDirectory(Path.GetDirectoryName(unfinished)!);
        try
        {
            await using (FileStream file = File.Create(unfinished))
            {
                await content.CopyToAsync(file, cancellation);
                DiskSync.SyncFile(file);
            }

            File.Move(unfinished, PathOf(key), overwrite: true);
        }
        finally
        {
            File.Delete(unfinished);
        }

        for (string? folder = Path.GetDirectoryName(key); folder is not null; folder = Path.GetDirectoryName(folder))
        {
            DiskSync.SyncDirectory(PathOf(folder));
        }
    }

    public Task<Stream> OpenAsync(string key, CancellationToken cancellation) =>
        Task.FromResult<Stream>(File.OpenRead(PathOf(key)));

    public IAsyncEnumerable<(string Key, long Bytes)> ListAsync(string folder)
    {
        var directory = new DirectoryInfo(PathOf(folder));
        var all = new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = true };
        return (directory.Exists ? directory.EnumerateFiles("*", all) : [])
            .Select(file => (Path.GetRelativePath(root, file.FullName).Replace('\\', '/'), file.Length))
            .ToAsyncEnumerable();
    }

    public Task DeleteAsync(string key, CancellationToken cancellation)
    {
        var file = new FileInfo(PathOf(key));
        file.Delete();
        if (!file.Directory!.EnumerateFileSystemInfos().Any())
        {
            file.Directory.Delete();
        }

        return Task.CompletedTask;
    }

    private string PathOf(string key) => Path.Combine(root, key);
}
