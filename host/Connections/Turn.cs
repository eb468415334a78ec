using Marekvs.Host.Sockets;

namespace Marekvs.Host.Connections;

/// <summary>
/// How long one connection may keep a thread that serves others too. What it does in a row on one thread is one turn,
/// however many reads it takes: while a client sends without pause, nobody else comes between them.
/// </summary>
/// <remarks>Commands run on the thread that received them, and a connection gives it back after a millisecond (three, while it is
/// alone) or 2,000 commands. Handing over every burst costs a third of the throughput; never doing so lets one client that
/// loads data keep all others waiting.</remarks>
internal sealed class Turn
{
    /// <summary>Commands in one turn.</summary>
    public const int Commands = 2_000;

    /// <summary>What it costs to receive a piece of some KiB, in commands.</summary>
    public const int Receipt = 8;

    /// <summary>For the time of so many turns after others have had a socket's thread, it counts as shared.</summary>
    private const int SharedTurns = 100;

    /// <summary>Who is alone takes so many turns as one. Each ends with a send, and the client pays for every piece that it reads.
    /// </summary>
    private const int TurnsAlone = 3;

    [ThreadStatic]
    private static Turn? _last;

    private readonly long _ticks;
    private int _commandsLeft;
    private int _round;
    private long _ticksLeft;
    private long _resumedAt;
    private long _sharedUntil;
    private int _switches;
    private bool _ownsThread;

    /// <summary>Creates the turns of one connection.</summary>
    /// <param name="time">The clock.</param>
    public Turn(TimeProvider time) => _ticks = time.TimestampFrequency / 1_000;

    /// <summary>Whether anybody may be waiting for the thread. If not, to give it up would only move the work to another
    /// processor, whose caches are cold.</summary>
    public bool IsThreadWanted => !_ownsThread || ThreadPool.PendingWorkItemCount > 0;

    /// <summary>Whether the connection has had its socket's thread to itself for a while, so that it had better stay there. On a
    /// thread of the pool each command that arrives wakes this one for nothing, which costs a job queue a tenth of its rate.</summary>
    /// <param name="switches">See <see cref="SocketPoller.Switches"/>.</param>
    public bool IsAlone(int switches)
    {
        if (switches != _switches)
        {
            (_switches, _sharedUntil) = (switches, _resumedAt + (SharedTurns * _ticks));
        }

        return _resumedAt >= _sharedUntil;
    }

    /// <summary>The pool has given this thread to the connection.</summary>
    public void OwnThread() => _ownsThread = true;

    /// <summary>Passes on what the connection awaits. After a wait it goes on on the thread of whoever ended that.</summary>
    public ValueTask<T> Watch<T>(ValueTask<T> awaited)
    {
        _ownsThread = _ownsThread && awaited.IsCompleted;
        return awaited;
    }

    /// <summary>Goes on, or begins anew when others had this thread meanwhile, or could have had it.</summary>
    /// <param name="now">A timestamp.</param>
    public void Resume(long now)
    {
        _resumedAt = now;
        int round = SocketPoller.Current?.Round ?? 0;
        if (_last != this || _round != round)
        {
            (_last, _round) = (this, round);
            Renew();
        }
    }

    /// <summary>Begins anew: others had their chance.</summary>
    public void Renew()
    {
        bool isAlone = SocketPoller.Current is { } poller && IsAlone(poller.Switches);
        (_commandsLeft, _ticksLeft) = (Commands, isAlone ? TurnsAlone * _ticks : _ticks);
    }

    /// <summary>Counts work.</summary>
    /// <param name="commands">How much.</param>
    /// <param name="now">A timestamp, of the last command at the latest.</param>
    /// <returns>Whether others are due.</returns>
    public bool Spend(int commands, long now) => (_commandsLeft -= commands) <= 0 || now - _resumedAt > _ticksLeft;

    /// <summary>Others may have the thread now; what was spent remains spent if they do not want it.</summary>
    /// <param name="now">A timestamp.</param>
    public void Pause(long now) => _ticksLeft -= now - _resumedAt;
}
