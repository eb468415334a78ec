using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>A lease as it was given; a value that never changes.</summary>
/// <param name="Source">By whom; null when nobody could be reached, and the node answers on its own.</param>
/// <param name="Epoch">The source's.</param>
/// <param name="Since">When.</param>
/// <param name="Until">Up to when.</param>
internal sealed record Grant(LeaseSource? Source, int Epoch, long Since, long Until)
{
    /// <summary>Whether nobody could be reached, and the key may only be written.</summary>
    public bool IsBlind { get; init; }

    /// <summary>Whether the source had all that this node wrote in the partition under earlier incarnations.</summary>
    public bool HasOwnPast { get; init; }

    /// <summary>For a lease on a whole partition, how far it extends the write permits of its keys.</summary>
    public Stamp WritableThrough { get; init; }

    /// <summary>Whether it counts, apart from its time.</summary>
    public bool IsKept(long now, long silence) => Source is null || Source.Keeps(Epoch, now, silence);
}

/// <summary>A key of which there is, or may be, a copy here.</summary>
internal sealed class KeyLease(KeyName key, long now)
{
    private Grant? _grant;
    private long _usedAt = now;

    public KeyName Key => key;

    /// <summary>The lease on it; null while there is none.</summary>
    public Grant? Grant
    {
        get => Volatile.Read(ref _grant);
        set => Volatile.Write(ref _grant, value);
    }

    public long UsedAt => Volatile.Read(ref _usedAt);

    /// <summary>The replica that last sent the key. The key's shard lock guards this and the next two.</summary>
    public LeaseSource? PushedBy { get; set; }

    /// <summary>The end of that replica's journal then.</summary>
    public long Position { get; set; }

    /// <summary>The end of the write permit; zero for none.</summary>
    public Stamp WritableThrough { get; set; }

    /// <summary>Whether any call has asked for a write permit.</summary>
    public bool WantsPermit { get; set; }

    /// <summary>Whether any call has needed the key here, however large it is.</summary>
    public bool WantsLarge { get; set; }

    /// <summary>Whether a <see cref="CacheUpdate"/> of it is unfinished.</summary>
    public bool IsUpdating { get; set; }

    /// <summary>The last <see cref="IKeyCopies.TrimAsync"/> of it. While that runs, the key is neither fetched nor dropped.</summary>
    public Task<bool>? Trim { get; set; }

    /// <summary>Whether owners are being asked for it.</summary>
    public bool IsFetching { get; set; }

    /// <summary>The unfinished <see cref="BringRequest"/>s that include it.</summary>
    public int Requests { get; set; }

    /// <summary>Whether it was written without a lease since it was last fetched. No earlier lease counts then.</summary>
    public bool HasBlindWrite { get; set; }

    /// <summary>The last such write, and a position behind it in this node's journal.</summary>
    public (Dot Dot, long Position) BlindWrite { get; set; }

    /// <summary>When it is looked at next.</summary>
    public long LookAt { get; set; }

    public void Use(long now)
    {
        if (UsedAt != now)
        {
            Volatile.Write(ref _usedAt, now);
        }
    }
}
