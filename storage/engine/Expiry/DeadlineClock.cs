using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The time by which keys expire: the time of day, evened out where it jumps. No stamp that a peer sends moves it.
/// <list type="bullet">
/// <item>When the time of day goes back, this clock goes on at half speed until it is caught up with: what was to live
/// for a minute lives for two at most, and nothing waits for the old time to come round again. Where nothing was
/// stamped later than the time of day, nobody depends on the old time, and this clock goes back as well.</item>
/// <item>When the time of day leaps forward, new times to live count from the new time at once. What was alive goes on
/// living by the time that this process has seen pass, for <see cref="HeldFor"/> at least: a lock is not lost to a
/// clock that is set right, nor does a machine that slept keep for long what expired meanwhile.</item>
/// </list>
/// </summary>
/// <remarks>Deadlines do not go by stamps: those follow the fastest clock of the cluster and stand still after a clock
/// was set back, so that locks would end early or last an hour.</remarks>
internal sealed class DeadlineClock
{
    /// <summary>For at least so long, and at most for twice the time, a leap does not end what was alive.</summary>
    public static readonly TimeSpan HeldFor = TimeSpan.FromSeconds(30);

    /// <summary>So long after a look at both clocks the time of day is taken as it is.</summary>
    private const long TrustedTicks = 10 * TimeSpan.TicksPerMillisecond;

    private const long Untrusted = long.MaxValue;

    private readonly TimeProvider _time;
    private readonly HybridClock _stamps;
    private readonly long _started;
    private readonly Lock _lock = new();

    /// <summary>When both clocks last agreed, in ticks since 1970.</summary>
    private long _trustedFrom = Untrusted;

    private long _now;
    private long _elapsed;
    private long _periodEnd = HeldFor.Ticks;

    // How far this clock is beyond the time that has passed in this process: the least of this period and the last.
    private long _least;
    private long _leastBefore;

    // The same as last seen, and what time it was after the last leap.
    private long _beyond;
    private long _leaptTo;

    public DeadlineClock(TimeProvider time, HybridClock stamps)
    {
        (_time, _stamps) = (time, stamps);
        _started = time.GetTimestamp();
        _now = _least = _leastBefore = _beyond = TimeOfDay;
    }

    private long TimeOfDay => Math.Max(0, _time.GetUtcNow().UtcTicks - DateTimeOffset.UnixEpoch.UtcTicks);

    /// <summary>How long the node has been open, whatever happened to the time of day.</summary>
    public long ElapsedMilliseconds => (long)_time.GetElapsedTime(_started).TotalMilliseconds;

    /// <summary>Reads the clock.</summary>
    public Moment Read()
    {
        long day = TimeOfDay;
        if ((ulong)(day - Volatile.Read(ref _trustedFrom)) < TrustedTicks)
        {
            long now = day / TimeSpan.TicksPerMillisecond;
            return Moment.At(now);
        }

        lock (_lock)
        {
            return Compare();
        }
    }

    private Moment Compare()
    {
        // In this order, a pause in between makes too much of the time of day, and the least of several looks is right.
        long elapsed = _time.GetElapsedTime(_started).Ticks;
        long day = TimeOfDay;
        bool isHeldByStamps = _stamps.Last.UnixMilliseconds > day / TimeSpan.TicksPerMillisecond;
        _now = isHeldByStamps ? Math.Max(day, _now + ((elapsed - _elapsed) / 2)) : day;
        _elapsed = elapsed;

        long beyond = _now - elapsed;
        if (elapsed >= _periodEnd)
        {
            _periodEnd = elapsed + HeldFor.Ticks;
            (_leastBefore, _least) = (_least, beyond);
        }

        _leaptTo = beyond - _beyond > TrustedTicks ? _now : _leaptTo;
        _beyond = beyond;
        _least = Math.Min(_least, beyond);
        long passed = elapsed + Math.Min(_least, _leastBefore);
        bool isEven = _now == day && _now - passed < TimeSpan.TicksPerMillisecond;
        Volatile.Write(ref _trustedFrom, isEven ? day : Untrusted);
        return isEven
            ? Moment.At(day / TimeSpan.TicksPerMillisecond)
            : new Moment(
                _now / TimeSpan.TicksPerMillisecond,
                passed / TimeSpan.TicksPerMillisecond,
                _now - passed < HeldFor.Ticks ? long.MaxValue : _leaptTo / TimeSpan.TicksPerMillisecond,
                day / TimeSpan.TicksPerMillisecond);
    }
}

/// <summary>What time it is for times to live, all in unix milliseconds.</summary>
/// <param name="Now">From when on new ones count.</param>
/// <param name="Passed">Deadlines up to here have passed; never later than now.</param>
/// <param name="Spared">Those that follow, up to here, were leapt over and have not passed. What is later was given
/// after the leap, and has passed when it is now.</param>
/// <param name="Day">The time of day.</param>
internal readonly record struct Moment(long Now, long Passed, long Spared, long Day)
{
    /// <summary>A moment of a clock that never jumped.</summary>
    public static Moment At(long unixMilliseconds) =>
        new(unixMilliseconds, unixMilliseconds, unixMilliseconds, unixMilliseconds);

    /// <summary>The same moment for one to whom no deadline has passed.</summary>
    public Moment SparingAll() => this with { Passed = 0, Spared = long.MaxValue };

    /// <summary>Whether a deadline has passed.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsPast(long deadline) => deadline <= Passed || (deadline <= Now && deadline > Spared);
}
