using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Hosting;

/// <summary>A service that reads the rows which an <see cref="IChangeSubscriber"/> has derived from keys. Checkpoints store them with
/// those keys. They are not replicated, and are dropped with their partition.</summary>
public interface IDerivedStorage
{
    /// <summary>Waits until a subscriber has processed all changes of a partition so far. The subscriber itself must not call this.</summary>
    /// <param name="subscriber">Its <see cref="IChangeSubscriber.Name"/>.</param>
    /// <param name="space">See <see cref="IPartitionView.Space"/>.</param>
    /// <param name="partition">A partition that this node holds.</param>
    /// <param name="cancellation">Ends the wait, and later reads of the view.</param>
    /// <exception cref="QueryException">The partition is not held, or the subscriber has failed.</exception>
    ValueTask<IPartitionView> OpenAsync(string subscriber, int space, ushort partition, CancellationToken cancellation);

    /// <summary>A subscriber's rows for the whole node. It is the same object for as long as the data is open.</summary>
    /// <param name="subscriber">Its <see cref="IChangeSubscriber.Name"/>.</param>
    /// <returns>Null until all <see cref="INodeLifecycle.StartAsync"/> have ended, and once the node stops.</returns>
    INodeIndex? FindNodeIndex(string subscriber);
}

/// <summary>The keys and one subscriber's derived rows of one space in one partition, for one thread at a time. It holds no lock and
/// is no snapshot. Once the partition is reset, its methods throw a <see cref="QueryException"/>; a failing store throws a
/// <see cref="Storage.StorageException"/>.</summary>
public interface IPartitionView
{
    /// <summary>The set of keys that a database number stands for. SWAPDB exchanges the spaces of two databases and changes no key.</summary>
    int Space { get; }

    /// <summary>0 to 4095.</summary>
    ushort Partition { get; }

    /// <summary>Reads a derived row, possibly from disk.</summary>
    /// <param name="key">The row's key.</param>
    /// <returns>Its value, which must not be modified, or null.</returns>
    byte[]? Find(ReadOnlySpan<byte> key);

    /// <summary>Reads derived rows in byte order. A row that exists throughout the scan is returned exactly once.</summary>
    /// <param name="start">The first key, inclusive; empty for the beginning.</param>
    /// <param name="limit">The last key, exclusive; empty for the end.</param>
    IEnumerable<(byte[] Key, byte[] Value)> Scan(byte[] start, byte[] limit);

    /// <summary>Reads a key of this partition as it is now. That does not count as a use.</summary>
    /// <typeparam name="T">The result.</typeparam>
    /// <param name="name">The key; it need not exist.</param>
    /// <param name="read">Runs under the key's lock. Like a handler it may run several times, so it must have no side effects.</param>
    ValueTask<T> ReadKeyAsync<T>(byte[] name, KeyFunction<T> read);
}

/// <summary>Computes something from a key, without writing it.</summary>
/// <typeparam name="T">The result, which must not refer to the key's memory.</typeparam>
/// <param name="key">The key.</param>
public delegate T KeyFunction<out T>(Key key);
