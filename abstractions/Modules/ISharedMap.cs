namespace Marekvs.Abstractions.Cluster;

/// <summary>Small maps that are the same on all nodes and survive restarts, for what is no data of clients: FLUSHALL
/// does not touch them. A module asks for this in its constructor.</summary>
public interface ISharedMaps
{
    /// <summary>The map of a name, the same object each time. It is empty until the node has opened its data.</summary>
    /// <param name="name">Small letters, digits and hyphens, 32 at most.</param>
    ISharedMap Open(string name);
}

/// <summary>
/// A map of bytes to bytes. Any node changes it, connected or not; of two changes of one key the later one stays. Every
/// change is synced to disk and sent to all nodes, so it suits what changes seldom.
/// </summary>
public interface ISharedMap
{
    /// <summary>What is in it: a value that never changes, and another one after every change.</summary>
    IReadOnlyDictionary<byte[], byte[]> Entries { get; }

    /// <summary>Sets keys and removes others, as one change. It is on disk when this returns.</summary>
    /// <param name="changes">The new values; null for what is to go.</param>
    /// <returns>Ends when the connected nodes have it too, or are lost; does not fail. A command passes it to
    /// <see cref="Commands.ISession.HoldReply"/>.</returns>
    /// <exception cref="SharedMapException">Nothing has changed; the message says why.</exception>
    Task Change(IReadOnlyDictionary<byte[], byte[]?> changes);

    /// <summary>Puts other entries in place of all there are, as one change.</summary>
    /// <param name="entries">The new ones.</param>
    /// <returns>As <see cref="Change"/> does.</returns>
    /// <exception cref="SharedMapException">Nothing has changed; the message says why.</exception>
    Task Replace(IReadOnlyDictionary<byte[], byte[]> entries);

    /// <summary>Takes in what connected nodes have that is not known to be here: this one may just have met them.
    /// </summary>
    /// <returns>Ends when that is here, or cannot be had; does not fail. Completed at once when all are known to be
    /// alike.</returns>
    Task Refresh() => Task.CompletedTask;

    /// <summary>Whom to tell of what did not change through this object: the node has opened its data, or another node
    /// has changed something.</summary>
    /// <param name="changed">Called by any thread, never twice at once, and before the other node's change counts as
    /// known here.</param>
    void OnChange(Action changed);

    /// <summary>As <see cref="OnChange"/>, for listeners that update their state incrementally.</summary>
    /// <param name="changed">Receives the keys that were set or removed, or null when any may have been.</param>
    void OnKeysChange(Action<IReadOnlyCollection<byte[]>?> changed) => OnChange(() => changed(null));
}

/// <summary>A shared map cannot be changed.</summary>
/// <param name="message">Why, without a code.</param>
/// <param name="inner">What it came from.</param>
public sealed class SharedMapException(string message, Exception? inner = null) : Exception(message, inner);
