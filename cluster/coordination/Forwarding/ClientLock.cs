namespace Marekvs.Cluster.Coordination;

/// <summary>The lock that a client holds, or has requested, at one or more coordinators.</summary>
/// <param name="id">Its name there.</param>
/// <param name="release">Tells the coordinators that it has ended.</param>
internal sealed class ClientLock(LockId id, Action<ClientLock> release)
{
    public LockId Id => id;

    public bool IsExclusive { get; init; }

    /// <summary>The global prefixes by which the coordinator of an exclusive lock was chosen.</summary>
    public GlobalPrefixes? Prefixes { get; set; }

    /// <summary>The keys at each coordinator.</summary>
    public Dictionary<ushort, Share> Shares { get; } = [];

    /// <summary>The journal position of each coordinator when it granted the lock.</summary>
    public List<(ushort Node, long Position)> Grants { get; } = [];

    /// <summary>The client's commands that have yet to end before the lock does.</summary>
    public int Commands { get; set; } = 1;

    public void Release() => release(this);

    internal sealed class Share
    {
        public HashSet<ushort> Stripes { get; } = [];

        public HashSet<ushort> Partitions { get; } = [];
    }
}
