namespace Marekvs.Cluster.Gossip.Replication;

/// <summary>Prefetches the journal for a peer that is far behind, so that the protocol thread reads it from the page cache.</summary>
/// <param name="prefetch">Loads the journal between two positions in the background.</param>
internal sealed class JournalReadAhead(Func<long, long, Task> prefetch)
{
    /// <summary>More than one journal read examines.</summary>
    public const long ChunkBytes = 16 * 1024 * 1024;

    /// <summary>The journal's tail, which is assumed to be cached. Backpressure keeps a responsive peer within it.</summary>
    public const long RecentBytes = 4 * ChunkBytes;

    private Task _loading = Task.CompletedTask;
    private long _from;
    private long _loadedTo;
    private long _loadingTo;

    /// <summary>Whether the journal can be read from a position now. If not, ask again later.</summary>
    public bool IsLoaded(long position, long journalEnd)
    {
        if (journalEnd - position <= RecentBytes)
        {
            return true;
        }

        while (_loading.IsCompleted)
        {
            bool hasJumped = position < _from || position > _loadingTo;
            _from = position;
            _loadedTo = _loadingTo = hasJumped ? position : _loadingTo;
            if (_loadedTo - position >= 2 * ChunkBytes)
            {
                break;
            }

            _loadingTo += ChunkBytes;
            _loading = prefetch(_loadedTo, _loadingTo);
        }

        return position >= _from && _loadedTo - position >= ChunkBytes;
    }
}
