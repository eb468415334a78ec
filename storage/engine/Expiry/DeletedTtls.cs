using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Remembers for each partition that a collection was deleted before its deadline. Until every member has seen that, one
/// may still carry the TTL, so a new collection there says in its register that it has none. Others need no register.
/// </summary>
/// <remarks>The partition's shard is locked. A restart and a flush leave no note.</remarks>
internal sealed class DeletedTtls(HybridClock clock)
{
    private readonly (Stamp DeletedAt, long Deadline)[] _partitions = new (Stamp, long)[Limits.Partitions];

    // Spares most nodes a cache miss for each new collection.
    private bool _hasAny;

    public void Note(ushort partition, long deadline)
    {
        if (deadline != Cell.NoDeadline && deadline > clock.Last.UnixMilliseconds)
        {
            _hasAny = true;
            _partitions[partition] = (clock.Last, Math.Max(deadline, _partitions[partition].Deadline));
        }
    }

    /// <summary>When the last such delete was; null if all its deadlines have passed.</summary>
    public Stamp? Find(ushort partition, long now) =>
        _hasAny && _partitions[partition].Deadline > now ? _partitions[partition].DeletedAt : null;

    public void Forget(ushort partition) => _partitions[partition] = default;
}
