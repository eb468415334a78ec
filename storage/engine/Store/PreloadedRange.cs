namespace Marekvs.Storage.Engine;

/// <summary>The rows for the next step of a pass over a paged collection, read before its lock is taken. A <see cref="KeyRange"/> uses them
/// until this is disposed. Even a short read may have to step over a million deleted rows.</summary>
internal readonly struct PreloadedRange : IDisposable
{
    private readonly Preload? _preload;

    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public PreloadedRange(KeyspaceData data, ColdReader reader, KeyEntry? entry, byte[] from, int bytesMax)
    {
        if (entry?.Elements is not { IsPaged: true })
        {
            return;
        }

        _preload = new Preload(data, reader);
        try
        {
            lock (data.ShardOf(entry.Partition).Lock)
            {
                _preload.NeedRange(entry, from, to: null, bytesMax);
            }

            _preload.Load();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public void Dispose() => _preload?.Release();
}
