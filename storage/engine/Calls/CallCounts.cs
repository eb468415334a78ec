namespace Marekvs.Storage.Engine;

/// <summary>Counts the calls that are put aside.</summary>
internal sealed class CallCounts
{
    private long _parked;
    private long _waiting;
    private long _arrivals;

    /// <summary>Calls whose data are fetched from the store or another node.</summary>
    public long Parked => Volatile.Read(ref _parked);

    /// <summary>Calls that wait for a key.</summary>
    public long Waiting => Volatile.Read(ref _waiting);

    public void AddParked(int change) => Interlocked.Add(ref _parked, change);

    public void AddWaiting(int change) => Interlocked.Add(ref _waiting, change);

    /// <summary>Gives a call that begins to wait its place behind all others.</summary>
    public long NextArrival() => Interlocked.Increment(ref _arrivals);
}
