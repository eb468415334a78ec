namespace Marekvs.Abstractions.Hosting;

/// <summary>Observes the operations of the storage provider. Any thread calls it, so it must be fast and must not throw.</summary>
public interface IStoreObserver
{
    /// <summary>An operation has ended, successfully or not.</summary>
    void OnEnded(StoreOperation operation, TimeSpan duration);

    /// <summary>An operation has failed.</summary>
    void OnFailed(StoreOperation operation);

    /// <summary>A batch of keys and values was committed.</summary>
    void OnCommitted(long bytes);
}

/// <summary>The operations of a store.</summary>
public enum StoreOperation
{
    /// <summary>A read of one or several rows.</summary>
    Get,

    /// <summary>A scan, from opening to closing it.</summary>
    Scan,

    /// <summary>A write of a batch.</summary>
    Commit,

    /// <summary>A sync to disk.</summary>
    Flush,
}
