using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Hosting;

/// <summary>
/// Follows all keys of the partitions that this node holds, for example to index them. Each change of a key is followed by a batch
/// that names the key or resets its partition, also across a crash. A batch says which keys to read again, not what they were; changes
/// of one key are merged, and a key may be named although it has not changed.
/// </summary>
public interface IChangeSubscriber
{
    /// <summary>Names its derived rows in the store: 1 to 64 ASCII letters, digits and dashes, unique on a node.</summary>
    string Name { get; }

    /// <summary>When this changes, while the node runs or between two starts, all partitions are reset. Never reuse a value. Any thread
    /// may read it, and it must not block.</summary>
    long Version => 0;

    /// <summary>Whether it keeps state outside its derived rows, so that every start has to reset all partitions.</summary>
    bool RebuildsAtStart => false;

    /// <summary>If false, it gets only the keys that it has chosen with <see cref="INodeIndex.Follow"/>, and other writes cost nothing.</summary>
    bool FollowsAllKeys => true;

    /// <summary>If set, it gets only keys that have or had elements of this kind, with their <see cref="ChangeNotice.Elements"/>.
    /// Other writes cost nothing.</summary>
    RecordKind? FollowedKind => null;

    /// <summary>Processes one batch. Calls never overlap, and writers do not wait for them. After an exception, the batch's rows are
    /// discarded and its keys come again.</summary>
    /// <param name="batch">Valid until the task ends.</param>
    /// <param name="stopping">Cancelled when the node stops, which waits for this method.</param>
    ValueTask OnChangesAsync(IChangeBatch batch, CancellationToken stopping);
}

/// <summary>Changed keys of one space in one partition. The rows written for them take effect together, after the batch.</summary>
public interface IChangeBatch : IPartitionView
{
    /// <summary>Whether all earlier batches of this space and partition are void. Their rows are gone, and this batch and the next ones
    /// list the keys that exist. That follows a flush, a bulk load, gaining or losing the partition, and falling too far behind.</summary>
    bool IsReset { get; }

    /// <summary>Up to <see cref="Limits.ChangeBatchKeys"/> keys.</summary>
    IReadOnlyList<ChangeNotice> Keys { get; }

    /// <summary>Writes a derived row. The batch's own reads see it at once.</summary>
    /// <param name="key">The row's key; copied.</param>
    /// <param name="value">Its value; copied.</param>
    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Deletes a derived row, if it exists.</summary>
    /// <param name="key">The row's key.</param>
    void Delete(ReadOnlySpan<byte> key);
}

/// <summary>A key that may have been created, changed or deleted.</summary>
/// <param name="name">Its name.</param>
/// <param name="causes">What has happened since its last batch.</param>
public readonly struct ChangeNotice(byte[] name, ChangeCauses causes)
{
    /// <summary>Its name, which must not be modified.</summary>
    public byte[] Name => name;

    /// <summary>What has happened since its last batch.</summary>
    public ChangeCauses Causes => causes;

    /// <summary>The names of its changed elements of the <see cref="IChangeSubscriber.FollowedKind"/>. Null if any may have changed,
    /// as after a rename, a restart, or more changes than fit in memory.</summary>
    public IReadOnlyCollection<byte[]>? Elements { get; init; }
}

/// <summary>Why a key is in a batch.</summary>
[Flags]
public enum ChangeCauses
{
    /// <summary>No cause.</summary>
    None = 0,

    /// <summary>A command on this node. RENAME and MOVE name both keys.</summary>
    Command = 1 << 0,

    /// <summary>Another node's write, by replication or repair.</summary>
    Replication = 1 << 1,

    /// <summary>The key or some of its elements were removed in the background, after their deadline or a range delete.</summary>
    Expiry = 1 << 2,

    /// <summary>This node has evicted it.</summary>
    Eviction = 1 << 3,

    /// <summary>A change before the last start.</summary>
    Recovery = 1 << 4,

    /// <summary>The listing after a reset.</summary>
    Scan = 1 << 5,
}
