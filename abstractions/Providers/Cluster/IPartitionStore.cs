using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>
/// The partitions of this node as anti-entropy compares and joins them. A comparison stands on an applied vector that
/// was taken before the state it goes with: "you do not have it, yet your vector covers it" means "you deleted it".
/// </summary>
public interface IPartitionStore
{
    /// <summary>Grows when the digest of a partition may have changed.</summary>
    /// <param name="partition">0 to 4095.</param>
    long VersionOf(ushort partition);

    /// <summary>Whether the digest still includes elements of a trimmed range, so that a difference needs no repair yet.</summary>
    /// <param name="partition">The partition.</param>
    bool IsSweeping(ushort partition);

    /// <summary>One hash of all digest bucket sums.</summary>
    /// <param name="partition">0 to 4095.</param>
    ulong RootOf(ushort partition);

    /// <summary>Whether the digest of a partition has a root.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="root">The root of a peer.</param>
    /// <param name="hasRemovals">Whether the node knows of removals that neither digest nor applied vector tell.</param>
    bool HasRoot(ushort partition, ulong root, out bool hasRemovals);

    /// <summary>Reads the applied vector, the digest and what neither of them tells, all of one moment.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="buckets">Receives 256 sums.</param>
    PartitionContext Read(ushort partition, Span<ulong> buckets);

    /// <summary>A vector that covers every write that has changed a partition so far, also those that came out of order. Unlike the
    /// applied vector, it may cover writes that have not arrived.</summary>
    /// <param name="partition">0 to 4095.</param>
    VersionVector SeenIn(ushort partition);

    /// <summary>Whether the node knows of nothing in a partition that the applied vector does not cover.</summary>
    /// <param name="partition">0 to 4095.</param>
    bool IsTidy(ushort partition);

    /// <summary>Chunks that tell of deletes of everything which something may still arrive for. Whoever adopts the applied
    /// vector of any partition joins them before.</summary>
    IReadOnlyList<byte[]> ReadFlushes();

    /// <summary>Joins a delete of everything.</summary>
    /// <param name="chunk">What <see cref="ReadFlushes"/> gave there.</param>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    ApplyOutcome JoinFlush(ReadOnlySpan<byte> chunk);

    /// <summary>What is applied in a partition.</summary>
    /// <param name="partition">0 to 4095.</param>
    VersionVector AppliedIn(ushort partition);

    /// <summary>Whether a vector covers, in a partition, what this node's does not.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="vector">The vector.</param>
    bool IsBehind(ushort partition, VersionVector vector);

    /// <summary>Whether the applied vectors of some partitions differ from those of others: something is missing that
    /// only a comparison can tell.</summary>
    bool IsUneven { get; }

    /// <summary>For each origin whose stream has left a gap that is still open, the timestamp at which the gap ends. Null if there is none.
    /// </summary>
    VersionVector? Gaps { get; }

    /// <summary>Whether the applied vector of a partition differs from that of most.</summary>
    /// <param name="partition">0 to 4095.</param>
    bool HasOwnVector(ushort partition);

    /// <summary>The keys of some buckets, with a hash of what is live in each.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="buckets">256 bits, the lowest of the first byte first.</param>
    IReadOnlyList<KeyDigest> ListKeys(ushort partition, ReadOnlySpan<byte> buckets);

    /// <summary>The same in bounded memory. The keys are read as they are asked for, by one thread at a time. A key that exists
    /// throughout is listed once, in any state that it has had meanwhile.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="buckets">As for <see cref="ListKeys"/>.</param>
    IEnumerable<KeyDigest> EnumerateKeys(ushort partition, byte[] buckets);

    /// <summary>Begins to collect a peer's keys that are too many for <see cref="ReadDiffering"/>.</summary>
    /// <param name="partition">0 to 4095.</param>
    IPeerKeyList CreateKeyList(ushort partition);

    /// <summary>Writes records of a key, dead tombstones included, in the form <see cref="Join"/> takes; its name comes first.
    /// </summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">The key; it need not exist.</param>
    /// <param name="from">The first record; empty for the first of all.</param>
    /// <param name="bytesMax">About how much to write.</param>
    /// <param name="chunk">Receives the records.</param>
    /// <returns>Where to go on, or null when that were all.</returns>
    byte[]? ReadChunk(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> from, int bytesMax, RecordWriter chunk);

    /// <summary>The chunks that make a peer's keys like these: of each key of some buckets that it does not have as it is
    /// here, and of each that only it has. They are read as they are asked for, by one thread at a time, and each is
    /// valid until the next is.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="buckets">As for <see cref="ListKeys"/>.</param>
    /// <param name="theirs">What that gave there.</param>
    /// <param name="bytesMax">About how long a chunk is at most.</param>
    IEnumerable<ReadOnlyMemory<byte>> ReadDiffering(ushort partition, byte[] buckets, IReadOnlyList<KeyDigest> theirs, int bytesMax);

    /// <summary>A comparison with a peer's partition begins: nothing here was looked at yet.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="theirs">The peer's applied vector; <see cref="Join"/> knows the comparison by it.</param>
    /// <returns>Tells in the end whether the vector may be adopted.</returns>
    IPartitionWatch Watch(ushort partition, VersionVector theirs);

    /// <summary>Joins what a peer has of a part of a key, causally.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="chunk">What <see cref="ReadChunk"/> wrote there.</param>
    /// <param name="theirs">The peer's applied vector, taken before.</param>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    ApplyOutcome Join(ushort partition, ReadOnlySpan<byte> chunk, VersionVector theirs);

    /// <summary>Joins chunks of one partition so that clients see them at one moment. Several threads may call it at once.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="chunks">As for <see cref="Join"/>.</param>
    /// <param name="theirs">The peer's applied vector, taken before.</param>
    /// <param name="isWanted">Called at most once, under the same lock as the join and just before it. False results in
    /// <see cref="ApplyOutcome.OutOfPlace"/>.</param>
    /// <param name="mayWait">Whether the thread may read the store and wait for locks.</param>
    /// <returns>Null if it would have to wait and may not; nothing is joined then.</returns>
    /// <exception cref="RecordFormatException">They do not decode.</exception>
    ApplyOutcome? JoinTogether(
        ushort partition, ReadOnlySpan<ReadOnlyMemory<byte>> chunks, VersionVector theirs, Func<bool> isWanted, bool mayWait);

    /// <summary>Like <see cref="JoinTogether"/> for one chunk, but only adds and overwrites: a record that the join would remove stays as it is.
    /// </summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="chunk">As for <see cref="Join"/>.</param>
    /// <param name="theirs">The peer's applied vector, taken before. It must not be adopted afterwards.</param>
    /// <param name="isWanted">As for <see cref="JoinTogether"/>.</param>
    /// <param name="mayWait">Whether the thread may read the store and wait for locks.</param>
    /// <returns>Null if it would have to wait and may not; nothing is joined then.</returns>
    /// <exception cref="RecordFormatException">It does not decode.</exception>
    ApplyOutcome? JoinAdditions(ushort partition, ReadOnlySpan<byte> chunk, VersionVector theirs, Func<bool> isWanted, bool mayWait);

    /// <summary>Loads the tombstones of partitions, so that <see cref="Read"/> needs no disk until the result is disposed.</summary>
    /// <param name="partitions">The partitions.</param>
    IDisposable? LoadRemovals(IEnumerable<ushort> partitions);

    /// <summary>The removals that <see cref="Read"/> leaves out because they are on disk. They are read like the chunks of
    /// <see cref="ReadDiffering"/>, and joined before those of <see cref="PartitionContext.Removals"/>.</summary>
    /// <param name="partition">0 to 4095.</param>
    IEnumerable<ReadOnlyMemory<byte>> ReadStoredRemovals(ushort partition);

    /// <summary>Changes when stored removals are discarded that a vector read earlier does not make up for. If that happens
    /// before <see cref="ReadStoredRemovals"/> has been read to its end, the comparison has to start again.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <returns>0 if there are none of that kind.</returns>
    long RemovalsGenerationOf(ushort partition);

    /// <summary>Prepares to send a key in parts. The partition is locked, and the key is kept in memory.</summary>
    /// <param name="key">The key.</param>
    /// <param name="arrived">Called, on any thread, whenever a part has been read.</param>
    /// <returns>Null unless the key has a large value.</returns>
    IValueTransfer? BeginTransfer(KeyName key, Action arrived);

    /// <summary>Whether <see cref="ReadChunk"/> or <see cref="IKeyCopies.ReadRecord"/> needs no disk for a part of a key. The answer
    /// holds while the partition is frozen.</summary>
    /// <param name="part">The part.</param>
    bool IsInMemory(KeyPart part);

    /// <summary>Has parts of keys loaded by another thread, and keeps them in memory until the result is disposed.</summary>
    /// <param name="parts">The parts, in the order in which they are needed.</param>
    /// <param name="bytesMax">About how much to load.</param>
    /// <param name="arrived">Called when that is done, or has failed.</param>
    /// <returns>Null if there is nothing to wait for.</returns>
    KeptKey? Load(IReadOnlyList<KeyPart> parts, int bytesMax, Action arrived);

    /// <summary>Raises the applied vectors of partitions whose live records are those of a peer, or have been joined with
    /// all of them.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="theirs">The peer's vector, taken before the comparison.</param>
    /// <returns>False when this node has no room now.</returns>
    bool Adopt(IReadOnlyList<ushort> partitions, VersionVector theirs);
}

/// <summary>What a comparison of a partition stands on.</summary>
/// <param name="Applied">The applied vector.</param>
/// <param name="Removals">Chunks that tell of removals beyond vector and digest: whoever adopts the vector joins them
/// before.</param>
/// <param name="IsTidy">Whether the node knows of nothing that the vector does not cover.</param>
public readonly record struct PartitionContext(VersionVector Applied, IReadOnlyList<byte[]> Removals, bool IsTidy);

/// <summary>One record of a key, or its records from one on.</summary>
/// <param name="key">The key.</param>
/// <param name="from">The first record; empty for the first of all.</param>
/// <param name="isOneRecord">Whether only that record is meant.</param>
public readonly struct KeyPart(KeyName key, byte[] from, bool isOneRecord)
{
    /// <summary>The key.</summary>
    public KeyName Key => key;

    /// <summary>The first record.</summary>
    public byte[] From => from;

    /// <summary>Whether only that record is meant.</summary>
    public bool IsOneRecord => isOneRecord;
}

/// <summary>A key and a hash of what is live in it.</summary>
/// <param name="Name">The key.</param>
/// <param name="Hash">The hash, the same on every node.</param>
public readonly record struct KeyDigest(byte[] Name, ulong Hash);
