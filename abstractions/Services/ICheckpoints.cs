using Marekvs.Abstractions.Hosting;

namespace Marekvs.Abstractions.Services;

/// <summary>Writes the changed keys to the store, after which the journal is truncated.</summary>
public interface ICheckpoints
{
    /// <summary>The outcome of the checkpoints so far.</summary>
    SaveStatus Status { get; }

    /// <summary>The duration of the last one.</summary>
    long LastMilliseconds { get; }

    /// <summary>Whether the journal can no longer be written or synced. The data must be open.</summary>
    bool HasJournalFailed { get; }

    /// <summary>Runs a checkpoint. The data must be open.</summary>
    /// <exception cref="Storage.StorageException">The store failed.</exception>
    /// <exception cref="IOException">The journal failed.</exception>
    Task RunAsync();
}
