namespace Marekvs.Operator.Archives;

/// <summary>Where backups lie: files by keys, which have slashes between their parts.</summary>
internal interface IBackupStore
{
    Task<Stream> OpenAsync(string key, CancellationToken cancellation);

    /// <summary>All files below a folder, which is empty or ends with a slash.</summary>
    IAsyncEnumerable<(string Key, long Bytes)> ListAsync(string folder);
}
