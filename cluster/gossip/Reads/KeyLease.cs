using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>One who gives leases, as the holder sees it. Whenever something it said may not have been heard a new epoch
/// begins, and leases of earlier ones do not count.</summary>
internal sealed class LeaseSource(ushort node, long now)
{
    private long _heardAt;
    private long _mark;
    private int _epoch;
    private Grant? _lastGrant;
    private volatile bool _isConnected;

    public ushort Node => node;

    public int Epoch => Volatile.Read(ref _epoch);

    public bool IsConnected => _isConnected;

    /// <summary>When it was gone, or missed for the first time.</summary>
    public long GoneAt { get; private set; } = now;

    /// <summary>The number of the last thing it said.</summary>
    public ulong LastNumber { get; set; }

    /// <summary>The question that it has answered last, and when.</summary>
    public (uint Id, long At)? Answered { get; set; }

    /// <summary>Whether it waits to hear how far it has been listened to.</summary>
    public bool IsOwedTaken { get; set; }

    /// <summary>Up to which of the <see cref="WriteMarks"/> it has told what was written.</summary>
    public long Mark
    {
        get => Volatile.Read(ref _mark);
        set => Volatile.Write(ref _mark, value);
    }

    /// <param name="now">Milliseconds.</param>
    /// <param name="takesUpdates">False for an earlier version, whose copies are taken as they are.</param>
    public void Connect(long now, bool takesUpdates)
    {
        BeginEpoch();
        Mark = takesUpdates ? 0 : long.MaxValue;
        LastNumber = 0;
        Hear(now);
        _isConnected = true;
    }

    public void Disconnect(long now)
    {
        _isConnected = false;
        GoneAt = now;
        BeginEpoch();
    }

    public void Hear(long now) => Volatile.Write(ref _heardAt, now);

    public void BeginEpoch() => Interlocked.Increment(ref _epoch);

    /// <summary>A lease of this epoch. Keys that came together share one, which so is in the cache when they are used.</summary>
    public Grant GrantFor(long now, long until, bool hasOwnPast) =>
        _lastGrant is { } last && (last.Epoch, last.Since, last.Until, last.HasOwnPast) == (Epoch, now, until, hasOwnPast)
            ? last
            : _lastGrant = new Grant(this, Epoch, now, until) { HasOwnPast = hasOwnPast };

    /// <summary>Whether what was granted in an epoch still counts.</summary>
    public bool Keeps(int epoch, long now, long silence) =>
        _isConnected && epoch == Epoch && now - Volatile.Read(ref _heardAt) <= silence;
}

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
