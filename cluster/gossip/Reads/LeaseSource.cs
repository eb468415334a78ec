using System.Collections.Concurrent;
using Marekvs.Cluster.Gossip.Ownership;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>One who gives leases, as the holder sees it. Whenever something it said may not have been heard a new epoch
/// begins, and leases of earlier ones do not count.</summary>
internal sealed class LeaseSource(ushort node, long now)
{
    private readonly ConcurrentDictionary<ushort, long> _pushed = new(concurrencyLevel: 1, capacity: 4);
    private volatile PushProgress? _progress;
    private long _heardAt;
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

    /// <summary>What it stores; null while it is not serving or not caught up.</summary>
    public Holding? Holding { get; set; }

    /// <summary>Whether it lacks writes because its disk is or was full. It then ranks as slow.</summary>
    public bool IsStalled { get; private set; }

    /// <summary>In milliseconds; 0 while unknown.</summary>
    public long RoundTrip { get; set; }

    public bool IsInOtherZone { get; set; }

    /// <summary>Until when other replicas are preferred, because it was late.</summary>
    public long SlowUntil { get; set; }

    /// <summary>What all keys that are leased from it in this epoch include; null until it has said so.</summary>
    public PushProgress? Progress
    {
        get => _progress;
        set => _progress = value;
    }

    /// <summary>Whether it has applied a writer's journal up to a position and pushed the changes.</summary>
    public bool HasPushed(ushort writer, long position) => position == 0 || (writer == node && _progress?.Position >= position) ||
        (_pushed.TryGetValue(writer, out long pushed) && pushed >= position);

    public void NotePushed(ushort writer, long position) => _pushed[writer] = position;

    public void Connect(long now)
    {
        BeginEpoch();
        _pushed.Clear();
        Holding = null;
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

    /// <summary>A stall ends its leases, since it cannot push the writes that it lacks.</summary>
    public void SetStalled(bool isStalled)
    {
        if (isStalled && !IsStalled)
        {
            BeginEpoch();
        }

        IsStalled = isStalled;
    }

    public void BeginEpoch()
    {
        Interlocked.Increment(ref _epoch);
        _progress = null;
    }

    /// <summary>A lease of this epoch. Keys that came together share one, which so is in the cache when they are used.</summary>
    public Grant GrantFor(long now, long until, bool hasOwnPast) =>
        _lastGrant is { } last && (last.Epoch, last.Since, last.Until, last.HasOwnPast) == (Epoch, now, until, hasOwnPast)
            ? last
            : _lastGrant = new Grant(this, Epoch, now, until) { HasOwnPast = hasOwnPast };

    /// <summary>Whether what was granted in an epoch still counts.</summary>
    public bool Keeps(int epoch, long now, long silence) =>
        _isConnected && epoch == Epoch && now - Volatile.Read(ref _heardAt) <= silence;
}
