using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Scripts;

namespace Marekvs.Modules.Scripting;

/// <summary>
/// Looks at the scripts that run, a hundred times a second while any do. It keeps their memory bounded, refuses
/// other clients when one runs for too long, and ends scripts for whoever asks for it.
/// </summary>
internal sealed class ScriptWatch : IDisposable
{
    private const string Killed = "Script killed by user with SCRIPT KILL...";
    private const string Stopped = "the node stops";

    /// <summary>How long a script may go on when the node stops and nobody said when others are refused.</summary>
    private const int StoppingMillisecondsMax = 5000;

    /// <summary>Rounds without a script after which the timer rests.</summary>
    private const int IdleRoundsMax = 20;

    /// <summary>A script that takes as long runs where it keeps no other client waiting.</summary>
    public static readonly TimeSpan LongRun = TimeSpan.FromMilliseconds(20);

    /// <summary>How often it looks.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private static readonly byte[] BusyEval =
        "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."u8.ToArray();

    private static readonly byte[] BusyFunction =
        "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE."u8.ToArray();

    private readonly TimeProvider _time;
    private readonly ScriptStatus _status;
    private readonly InterpreterPool[] _pools;
    private readonly ITimer _timer;
    private readonly Lock _lock = new();
    private volatile bool _isAwake;
    private volatile bool _isStopping;
    private volatile bool _mayRefuse;
    private int _idleRounds;

    /// <summary>Creates a watch that rests.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="status">Tells the node.</param>
    /// <param name="pools">The interpreters to look at.</param>
    public ScriptWatch(TimeProvider time, ScriptStatus status, params InterpreterPool[] pools)
    {
        (_time, _status, _pools) = (time, status, pools);
        _timer = time.CreateTimer(
            static watch => ((ScriptWatch)watch!).Look(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        status.Stop = Stop;
    }

    /// <summary>The function that has run longest, or null.</summary>
    public Interpreter? LongestFunction => Running().Where(run => run.Interpreter.Running.IsFunction)
        .OrderBy(run => run.StartedAt).Select(run => run.Interpreter).FirstOrDefault();

    /// <summary>Why FUNCTION STATS has no answer: a script of EVAL runs for too long. Empty when it has one.</summary>
    public ReadOnlySpan<byte> EvalRefusal => _status.Refusal.SequenceEqual(BusyEval) ? BusyEval : default;

    /// <summary>How long something has run.</summary>
    public long MillisecondsOf(RunningScript running) =>
        running.StartedAt is not 0 and var started ? (long)_time.GetElapsedTime(started).TotalMilliseconds : 0;

    /// <summary>A script has begun.</summary>
    public void Begun()
    {
        // Its beginning is written before the timer is looked at, and the other way round where the timer rests.
        Interlocked.MemoryBarrier();
        if (!_isAwake)
        {
            lock (_lock)
            {
                _isAwake = true;
                _idleRounds = 0;
                _timer.Change(Interval, Interval);
            }
        }
    }

    /// <summary>A script has ended.</summary>
    public void Ended()
    {
        if (_mayRefuse)
        {
            Look();
        }
    }

    /// <summary>Ends the scripts, or the functions, that run for too long.</summary>
    public Reply Kill(bool areFunctions)
    {
        Run[] busy = [.. Running().Where(IsBusy)];
        Run[] wanted = [.. busy.Where(run => run.Interpreter.Running.IsFunction == areFunctions)];
        foreach (Run run in wanted)
        {
            run.Interpreter.Running.Stop(run.StartedAt, run.Interpreter.Lua, Killed);
        }

        return wanted.Length > 0 ? Reply.Ok
            : busy.Length == 0 ? Reply.Error("NOTBUSY No scripts in execution right now."u8)
            : Reply.Error(areFunctions ? BusyEval : BusyFunction);
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private void Stop()
    {
        _isStopping = true;
        Look();
    }

    private void Look()
    {
        lock (_lock)
        {
            bool isAny = false;
            Interpreter? busy = null;
            foreach (Run run in Running())
            {
                isAny = true;
                run.Interpreter.Running.Remind(run.Interpreter.Lua);
                busy ??= _status.BusyMilliseconds > 0 && IsBusy(run) && TryAwaitEnd(run) ? run.Interpreter : null;
                if (run.Interpreter.Running.KeepsOthersWaiting && _time.GetElapsedTime(run.StartedAt) >= LongRun)
                {
                    // It runs again where it may take its time; here its connection's neighbours wait for their turn.
                    run.Interpreter.Running.Move(run.StartedAt, run.Interpreter.Lua);
                }

                if (_isStopping && HasRunFor(run, _status.BusyMilliseconds is 0 ? StoppingMillisecondsMax : 0))
                {
                    run.Interpreter.Running.Stop(run.StartedAt, run.Interpreter.Lua, Stopped);
                }
            }

            Refuse(busy);
            Rest(isAny);
        }
    }

    /// <summary>Has the end of a run take back the refusal, before its client gets the reply.</summary>
    /// <returns>False when it has ended meanwhile.</returns>
    private bool TryAwaitEnd(Run run)
    {
        _mayRefuse = true;
        return run.Interpreter.Running.GoesOn(run.StartedAt);
    }

    private void Refuse(Interpreter? busy)
    {
        _status.Refuse(busy is null ? null : busy.Running.IsFunction ? BusyFunction : BusyEval);
        _mayRefuse = busy is not null;
    }

    private void Rest(bool isAny)
    {
        _idleRounds = isAny ? 0 : _idleRounds + 1;
        if (_isAwake && _idleRounds > IdleRoundsMax)
        {
            _isAwake = false;
            _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            Interlocked.MemoryBarrier();
            if (Running().Any())
            {
                _isAwake = true;
                _timer.Change(Interval, Interval);
            }
        }
    }

    /// <summary>Not while it is yet to move: between its two runs others would be served, and a kill would miss it.
    /// </summary>
    private bool IsBusy(Run run) => !run.Interpreter.Running.KeepsOthersWaiting && HasRunFor(run, 0);

    private bool HasRunFor(Run run, long atLeast) =>
        _time.GetElapsedTime(run.StartedAt).TotalMilliseconds >= Math.Max(_status.BusyMilliseconds, atLeast);

    private IEnumerable<Run> Running()
    {
        foreach (InterpreterPool pool in _pools)
        {
            foreach (Interpreter interpreter in pool.All)
            {
                if (interpreter.Running.StartedAt is not 0 and var started)
                {
                    yield return new Run(interpreter, started);
                }
            }
        }
    }

    private readonly record struct Run(Interpreter Interpreter, long StartedAt);
}
