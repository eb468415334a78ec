using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Hosting;

/// <summary>One subscriber's derived rows for the whole node, for an index that a query reads once instead of once for each partition.
/// Resets do not drop them: the subscriber corrects them. Any thread may call it.</summary>
/// <remarks>After a crash the rows are those after some <see cref="Write"/>, and every change that they may lack is delivered again. A start
/// that cannot promise this, or finds a new <see cref="IChangeSubscriber.Version"/>, begins without rows and follows no key. Once the
/// node stops, the methods throw a <see cref="QueryException"/>; a failing store throws a <see cref="Storage.StorageException"/>.</remarks>
public interface INodeIndex
{
    /// <summary>The partitions that this node holds. The subscriber gets a reset for each that is gained or lost.</summary>
    PartitionSet Partitions { get; }

    /// <summary>The <see cref="IPartitionView.Space"/> that a database number stands for now.</summary>
    /// <param name="database">The number.</param>
    int SpaceOf(int database);

    /// <summary>Chooses the keys that are delivered from now on, unless the subscriber <see cref="IChangeSubscriber.FollowsAllKeys"/>.
    /// The choice is stored with the rows. Existing keys are not delivered; <see cref="ListKeys"/> finds them.</summary>
    /// <param name="space">Their space.</param>
    /// <param name="prefixes">Their names begin with one of these.</param>
    void Follow(int space, IReadOnlyList<byte[]> prefixes);

    /// <summary>Waits until the subscriber has processed all changes so far. The subscriber itself must not call this.</summary>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="QueryException">The subscriber has failed.</exception>
    ValueTask CatchUpAsync(CancellationToken cancellation);

    /// <summary>For a handler that cannot wait: the elements of the <see cref="IChangeSubscriber.FollowedKind"/> that the subscriber has
    /// not finished with, including those that the running transaction or script has changed.</summary>
    /// <param name="key">A key that the handler has opened.</param>
    /// <returns>Their names; null if that may be any element, or this node does not hold the key.</returns>
    HashSet<byte[]>? PendingElements(Key key);

    /// <summary>For a query in a transaction or script: the keys of the call's database in which an element of the
    /// <see cref="IChangeSubscriber.FollowedKind"/> may have changed since the subscriber saw them. Call it before reading the rows.</summary>
    /// <param name="call">The running call.</param>
    /// <param name="space">The space that the database stands for in this call.</param>
    /// <returns>Their names. Null if the handler must return at once: it runs again when the subscriber has caught up with a reset.</returns>
    HashSet<byte[]>? PendingKeys(KeyspaceCall call, out int space);

    /// <summary>Lists the keys of a held partition. One that exists throughout is listed.</summary>
    /// <param name="space">The space.</param>
    /// <param name="partition">The partition.</param>
    IEnumerable<byte[]> ListKeys(int space, ushort partition);

    /// <summary>Reads a key as it is now, like <see cref="IPartitionView.ReadKeyAsync"/>.</summary>
    /// <typeparam name="T">The result.</typeparam>
    /// <param name="space">The space.</param>
    /// <param name="name">The key; it need not exist.</param>
    /// <param name="read">Runs under the key's lock, possibly several times.</param>
    /// <param name="cancellation">Ends a wait for the disk.</param>
    ValueTask<T> ReadKeyAsync<T>(int space, byte[] name, KeyFunction<T> read, CancellationToken cancellation);

    /// <summary>Reads a row, possibly from disk.</summary>
    /// <param name="key">The row's key.</param>
    /// <returns>Its value, which must not be modified, or null.</returns>
    byte[]? Find(ReadOnlySpan<byte> key);

    /// <summary>Reads rows in byte order. It is no snapshot, but a row that exists throughout the scan is returned exactly once.</summary>
    /// <param name="start">The first key, inclusive.</param>
    /// <param name="limit">The last key, exclusive; empty for the end.</param>
    IEnumerable<(byte[] Key, byte[] Value)> Scan(byte[] start, byte[] limit);

    /// <summary>Writes rows, which reach the store together.</summary>
    /// <param name="rows">The arrays are kept, and must not be modified. No key is empty; a null value deletes the row.</param>
    void Write(IEnumerable<KeyValuePair<byte[], byte[]?>> rows);

    /// <summary>Deletes a range of rows at the next checkpoint, at no cost per row. Never read or write that range again.</summary>
    /// <param name="start">The first key, inclusive.</param>
    /// <param name="limit">The last key, exclusive.</param>
    void Discard(byte[] start, byte[] limit);

    /// <summary>Waits for a checkpoint if too many rows are unsaved. Call it between writes, without holding a lock.</summary>
    /// <param name="cancellation">Ends the wait.</param>
    ValueTask WaitForRoomAsync(CancellationToken cancellation);
}
