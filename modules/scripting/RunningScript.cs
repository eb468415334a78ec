using Marekvs.Lua;

namespace Marekvs.Modules.Scripting;

/// <summary>What other threads see of the script that an interpreter runs, and how they end it.</summary>
internal sealed class RunningScript
{
    private const string MoveReason = "the script runs again on another thread";

    private readonly Lock _lock = new();
    private long _startedAt;
    private string? _stopReason;
    private volatile bool _wasSeen;

    /// <summary>Whether it is a function, and not a script of EVAL.</summary>
    public bool IsFunction { get; private set; }

    /// <summary>The name of the function.</summary>
    public string Name { get; private set; } = "";

    /// <summary>The command that called the function.</summary>
    public IReadOnlyList<byte[]> Command { get; private set; } = [];

    /// <summary>When it began, as a timestamp; 0 while nothing runs.</summary>
    public long StartedAt => Volatile.Read(ref _startedAt);

    /// <summary>Whether what it wrote is to be taken back: it was ended from outside.</summary>
    public bool IsStopped => Volatile.Read(ref _stopReason) is not null;

    /// <summary>Whether it was ended to run again where it keeps nobody waiting.</summary>
    public bool MovesOn => Volatile.Read(ref _stopReason) == MoveReason;

    /// <summary>Whether the watch has come by since it began; if not, it has not run for long.</summary>
    public bool WasSeen => _wasSeen;

    /// <summary>Whether it runs on a thread that has other clients to serve.</summary>
    public bool KeepsOthersWaiting { get; private set; }

    /// <summary>A script of EVAL begins.</summary>
    public void Begin(long now) => Begin(now, isFunction: false, "", []);

    /// <summary>A function begins.</summary>
    public void Begin(long now, string name, IReadOnlyList<byte[]> command) =>
        Begin(now, isFunction: true, name, command);

    /// <summary>What ran has ended.</summary>
    public void End()
    {
        lock (_lock)
        {
            (_startedAt, Command) = (0, []);
        }
    }

    /// <summary>Whether a run goes on. If so, its end will see what the caller has written until now.</summary>
    public bool GoesOn(long startedAt)
    {
        lock (_lock)
        {
            return StartedAt == startedAt;
        }
    }

    /// <summary>Ends what runs since a moment; something that began later goes on.</summary>
    /// <param name="startedAt">When it began.</param>
    /// <param name="lua">Its interpreter.</param>
    /// <param name="reason">What its client is told.</param>
    /// <returns>Whether it was still running.</returns>
    public bool Stop(long startedAt, LuaState lua, string reason)
    {
        lock (_lock)
        {
            if (StartedAt != startedAt)
            {
                return false;
            }

            _stopReason = reason;
            lua.Stop(reason);
            return true;
        }
    }

    /// <summary>Ends what runs since a moment, to let it begin again on another thread.</summary>
    /// <param name="startedAt">When it began.</param>
    /// <param name="lua">Its interpreter.</param>
    public void Move(long startedAt, LuaState lua) => Stop(startedAt, lua, MoveReason);

    /// <summary>Lets an interpreter look after itself: whether it holds too much memory, and whether it was told to end
    /// just before it began.</summary>
    /// <param name="lua">The interpreter.</param>
    public void Remind(LuaState lua)
    {
        _wasSeen = true;
        lua.LookAtMemory();
        lock (_lock)
        {
            if (StartedAt != 0 && _stopReason is { } reason)
            {
                lua.Stop(reason);
            }
        }
    }

    private void Begin(long now, bool isFunction, string name, IReadOnlyList<byte[]> command)
    {
        // Without the lock: others look at the rest only once they have seen the beginning.
        (IsFunction, Name, Command, _stopReason, _wasSeen) = (isFunction, name, command, null, false);
        KeepsOthersWaiting = !Thread.CurrentThread.IsThreadPoolThread;
        Volatile.Write(ref _startedAt, Math.Max(now, 1));
    }
}
