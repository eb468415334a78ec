using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Cluster;

/// <summary>
/// What this node may answer from. Of the partitions it holds it has everything; of the others it has copies of keys,
/// and a lease on a copy says that whoever gave it tells of every change, so that the copy, or that there is nothing to
/// copy, is as good as a key held.
/// </summary>
public interface IKeyLeases
{
    /// <summary>Whether a key of a partition that is not held may be answered from here now; that it is used is noted.
    /// </summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">The key; it need not exist.</param>
    bool IsLeased(ushort partition, ReadOnlySpan<byte> name);

    /// <summary>What stands for a key in <see cref="Fetch"/>.</summary>
    /// <param name="name">The key.</param>
    int HashOf(ReadOnlySpan<byte> name);

    /// <summary>Has the processor fetch the leases of keys that are about to be used; nothing else comes of it.</summary>
    /// <param name="hashes">See <see cref="HashOf"/>.</param>
    void Fetch(ReadOnlySpan<int> hashes);

    /// <summary>Lets keys be written without a lease; null if they never may.</summary>
    IBlindWrites? BlindWrites { get; }

    /// <summary>Whether no owner could answer for a key just now, and what is here must not be taken for it: it may
    /// be written, and not looked at.</summary>
    /// <param name="name">A key that is not leased.</param>
    bool IsOutOfReach(ReadOnlySpan<byte> name);

    /// <summary>Whether a copy may lack what this node wrote to the key under earlier incarnations: its owner was not known to have that.
    /// </summary>
    /// <param name="name">A key of a partition that is not held.</param>
    bool MayLackOwnPast(ReadOnlySpan<byte> name);

    /// <summary>Whether what is here of a key is looked after as a copy, be it leased, asked for or neither: nobody else
    /// may remove it.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">The key; it need not exist.</param>
    bool KeepsCopy(ushort partition, ReadOnlySpan<byte> name);

    /// <summary>Fetches keys, which are leased afterwards. If no owner can be reached, they are briefly out of reach, or leased
    /// and answered from the local copy.</summary>
    /// <param name="keys">The keys.</param>
    /// <param name="options">The call's requirements.</param>
    /// <param name="done">Called once, by any thread, while the caller may hold locks.</param>
    void FetchKeys(IReadOnlyList<KeyName> keys, FetchOptions options, Action done);

    /// <summary>Whether this node has a write permit for a cached key: an owner names it to everybody who locks the key.</summary>
    /// <param name="name">The key.</param>
    /// <param name="stamp">The timestamp of the write.</param>
    bool MayWrite(ReadOnlySpan<byte> name, Stamp stamp);

    /// <summary>Null if multi-key reads and stream reads have to take a shared lock.</summary>
    IReadValidation? Validation { get; }

    /// <summary>Null if every remote key is cached, whatever its size.</summary>
    ILargeKeys? LargeKeys { get; }

    /// <summary>What peers have applied of origins whose streams do not come here. Of those a node that joined later knows only in
    /// the partitions that it holds. The vector does not change.</summary>
    VersionVector AppliedElsewhere { get; }

    /// <summary>Whether <see cref="ReadUncached"/> may be of use.</summary>
    bool Glances { get; }

    /// <summary>Reads keys at their owners without caching them. Recently used keys get no answer, nor do keys for which no
    /// owner answers at once.</summary>
    /// <param name="reads">Receive the answers.</param>
    /// <param name="token">Writes that the answers must include.</param>
    /// <param name="done">Called once, by any thread; with true when that thread may go on to run commands.</param>
    void ReadUncached(IReadOnlyList<KeyGlance> reads, CausalToken? token, Action<bool> done);

    /// <summary>Asks a holder of each of some partitions for its keys. The answer knows of all that clients of this node
    /// have written.</summary>
    /// <param name="query">Which keys.</param>
    /// <param name="done">Called once, by the thread of the cluster; with null when nobody answers for a partition.</param>
    void Survey(KeyQuery query, Action<KeyListing?> done);

    /// <summary>Every owner of a partition has what this node wrote there under its present origin up to here.</summary>
    /// <param name="partition">0 to 4095.</param>
    Stamp SeenThrough(ushort partition);

    /// <summary>A key that clients used within so many milliseconds stays here as a copy when its partition goes:
    /// should the owners be out of reach next, who has seen it must not find less.</summary>
    long KeptMilliseconds { get; }

    /// <summary>A client of this node has written at another one.</summary>
    /// <param name="node">Where.</param>
    /// <param name="position">Where the write ends in that node's journal.</param>
    /// <param name="partition">Of its keys; null when they may be anywhere.</param>
    /// <returns>A mark, which stands for this write and for all of smaller marks.</returns>
    long MarkWrite(ushort node, long position, ushort? partition);

    /// <summary>Whether a key is leased, and its copy includes the writes of a causal token.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="name">The key; it need not exist.</param>
    /// <param name="token">Writes that the cached key must include.</param>
    bool Includes(ushort partition, ReadOnlySpan<byte> name, CausalToken? token);

    /// <summary>A call has written here; it still has the partition to itself.</summary>
    /// <param name="partition">0 to 4095.</param>
    /// <param name="position">Where the write ends in this node's journal. <see cref="long.MaxValue"/> stands for the end of the
    /// journal when the partition is next locked, and is passed without that lock.</param>
    void NoteWritten(ushort partition, long position);

    /// <summary>Whether another node has a <see cref="Fence"/> around a partition, so that calls must not write there.
    /// </summary>
    /// <param name="partition">0 to 4095.</param>
    bool IsFenced(ushort partition);

    /// <summary>Begins to raise a fence; <see cref="LiftFence"/> has to follow.</summary>
    /// <param name="fence">It is told what becomes of it.</param>
    void RaiseFence(Fence fence);

    /// <summary>A call needs its fence no longer, whether that stands or not.</summary>
    /// <param name="fence">The fence.</param>
    void LiftFence(Fence fence);
}

/// <summary>A key and where it belongs.</summary>
/// <param name="Partition">0 to 4095.</param>
/// <param name="Name">The name.</param>
public readonly record struct KeyName(ushort Partition, byte[] Name);
