using Marekvs.Abstractions.Hosting;

namespace Marekvs.Host.Plugins;

/// <summary>Reports the operations of stores to the plugins that observe them.</summary>
internal sealed class StoreObservers(TimeProvider time)
{
    public IStoreObserver[] All { get; set; } = [];

    public long Start() => time.GetTimestamp();

    public void Finish(StoreOperation operation, long started)
    {
        foreach (IStoreObserver observer in All)
        {
            observer.OnEnded(operation, time.GetElapsedTime(started));
        }
    }

    public void Fail(StoreOperation operation)
    {
        foreach (IStoreObserver observer in All)
        {
            observer.OnFailed(operation);
        }
    }

    public void Commit(long bytes)
    {
        foreach (IStoreObserver observer in All)
        {
            observer.OnCommitted(bytes);
        }
    }
}
