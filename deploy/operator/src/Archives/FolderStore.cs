namespace Marekvs.Operator.Archives;

/// <summary>Backups on a volume.</summary>
internal sealed class FolderStore(string root) : IBackupStore
{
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

    private string PathOf(string key) => Path.Combine(root, key);
}
