namespace Marekvs.Modules.Backup.Stores;

/// <summary>Small files by keys with slashes. Calls block, may come from several threads, and fail with an <see cref="IOException"/>.</summary>
internal interface IObjectStore : IDisposable
{
    /// <summary>The file appears whole and durably, or not at all.</summary>
    void Put(string key, byte[] content, CancellationToken cancellation = default);

    /// <summary>As <see cref="Put"/>, unless the file exists. A store without conditional writes replaces it.</summary>
    /// <returns>False if it exists.</returns>
    bool TryCreate(string key, byte[] content);

    byte[] Get(string key);

    /// <summary>All files below a folder, which ends with a slash, in the order of their keys.</summary>
    IEnumerable<(string Key, long Bytes)> List(string folder);

    void Delete(string key);
}
