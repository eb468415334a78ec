namespace Marekvs.Abstractions.Hosting;

/// <summary>Clears state outside the keys when a client flushes, as FLUSHALL drops search indexes.</summary>
public interface IFlushObserver
{
    /// <summary>Called once the flush has happened, only on the node that ran the command. All clients wait meanwhile, so it must return
    /// at once if there is nothing to clear. It must not throw or use the keyspace.</summary>
    /// <param name="database">The number of the database; null for all.</param>
    /// <returns>What the reply waits for, such as a <see cref="Cluster.ISharedMap.Change"/>. It does not fail.</returns>
    Task OnFlushed(int? database);
}
