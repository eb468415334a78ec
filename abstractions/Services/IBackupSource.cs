namespace Marekvs.Abstractions.Services;

/// <summary>Copies the data while it is in use: first a snapshot of the store, later the journal since. One copy runs at a time.</summary>
public interface IBackupSource
{
    /// <summary>Copies the store into an empty directory, and retains the journal until <see cref="Release"/>.</summary>
    /// <exception cref="Storage.StorageException">One of the stores failed.</exception>
    void CopyStore(string directory, CancellationToken cancellation);

    /// <summary>Copies the journal up to now.</summary>
    /// <param name="directory">An empty directory.</param>
    /// <param name="atEnd">Runs at the moment that the copy reflects, while no command runs.</param>
    /// <param name="cancellation">Aborts the copy.</param>
    /// <exception cref="IOException">A disk failed or is full.</exception>
    void CopyJournal(string directory, Action atEnd, CancellationToken cancellation);

    /// <summary>Stops retaining the journal.</summary>
    void Release();
}
