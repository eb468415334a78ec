using System.Runtime.CompilerServices;
using System.Text;
using Marekvs.Lua.Execution;
using Marekvs.Lua.Libraries;

namespace Marekvs.Lua;

/// <summary>
/// An interpreter: globals and a stack. One thread at a time may use it; <see cref="Stop"/> and <see cref="LookAtMemory"/>
/// may be called from any.
/// </summary>
/// <remarks>Scripts depend on what Lua 5.1 does: text that is compared as numbers, 10/2 .. '' being 5, the order of
/// pairs. The packages there are speak 5.2 or 5.4 and answer other things without an error, so the interpreter is the
/// project's own.</remarks>
public sealed class LuaState
{
    private const int Run = 0;
    private const int Look = 1;
    private const int End = 2;

    /// <summary>As in Redis: functions that wait for each other through the host.</summary>
    private const int HostLevelsMax = 195;

    private const int HeapCheckBytes = 256 * 1024;

    private readonly LuaThread _main;
    private readonly LuaTable _kept = new();
    private int _hostLevels;
    private long _allocatedBefore;
    private long _allocatedAtHeapCheck;
    private bool _isHeapTight;
    private volatile int _request;
    private volatile string? _reason;

    /// <summary>Creates an interpreter with the libraries of Lua 5.1 that can do no harm.</summary>
    public LuaState()
    {
        _main = new LuaThread(this);
        BaseLibrary.Open(this);
        CoroutineLibrary.Open(this);
        MathLibrary.Open(this);
        TableLibrary.Open(this);
        StringLibrary.Open(this);
        BitLibrary.Open(this);
        StructLibrary.Open(this);
        JsonLibrary.Open(this);
        MessagePackLibrary.Open(this);
        AddLibrary("os", ("clock", call => call.Return(call.State.Clock()))).IsReadOnly = true;
    }

    /// <summary>The global variables.</summary>
    public LuaTable Globals { get; } = new();

    /// <summary>Bytes that a script may hold.</summary>
    public long MemoryMax { get; init; } = 64 << 20;

    /// <summary>Bytes that <c>load</c> and <c>loadstring</c> compile at most. Compiling cannot be stopped.</summary>
    public int SourceBytesMax { get; init; } = int.MaxValue;

    /// <summary>Called while a script allocates; may throw to end it. Returns whether the heap is so tight that the next call
    /// cannot wait for <see cref="LookAtMemory"/>.</summary>
    public Func<bool>? CheckHeap { get; init; }

    /// <summary>Seconds since some beginning, as <c>os.clock</c> tells them.</summary>
    public Func<double> Clock { get; init; } = static () => 0;

    /// <summary>Gives 31 bits to <c>math.random</c> in scripts that have not called <c>math.randomseed</c>; null: the
    /// generator goes on where it is.</summary>
    public Func<int>? Chance { get; init; }

    /// <summary>What <c>math.randomseed</c> sets.</summary>
    internal ScriptRandom Generator { get; } = new();

    /// <summary>How scripts want JSON to be written and read.</summary>
    public JsonSettings JsonSettings
    {
        get => Json.Value!;
        set => Json.Value = value;
    }

    /// <summary>Where <c>cjson</c> has its settings.</summary>
    internal StrongBox<JsonSettings> Json { get; } = new(JsonSettings.Default);

    /// <summary>The metatable of all strings.</summary>
    internal LuaTable StringMetatable { get; } = new();

    /// <summary>Whether somebody wants something of the script that runs.</summary>
    internal bool IsRequested => _request != Run;

    /// <summary>Runs a chunk.</summary>
    /// <param name="chunk">The chunk.</param>
    /// <returns>Its first result, or nil.</returns>
    /// <exception cref="LuaException">The script ends in an error.</exception>
    public LuaValue Execute(LuaChunk chunk) => Execute(chunk, Globals);

    /// <summary>Runs a chunk that has globals of its own, and so have the functions that it makes.</summary>
    /// <param name="chunk">The chunk.</param>
    /// <param name="globals">Its globals.</param>
    /// <returns>Its first result, or nil.</returns>
    /// <exception cref="LuaException">The script ends in an error.</exception>
    public LuaValue Execute(LuaChunk chunk, LuaTable globals)
    {
        ArgumentNullException.ThrowIfNull(chunk);
        ArgumentNullException.ThrowIfNull(globals);
        return Invoke(new LuaValue((object)new Execution.Closure(chunk.Prototype, [], [], globals)));
    }

    /// <summary>Calls a function that a script left behind.</summary>
    /// <param name="function">The function.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <returns>Its first result, or nil.</returns>
    /// <exception cref="LuaException">It ends in an error.</exception>
    public LuaValue Invoke(LuaValue function, params ReadOnlySpan<LuaValue> arguments)
    {
        _request = Run;
        Generator.IsSeeded = false;
        _isHeapTight = false;
        _allocatedBefore = _allocatedAtHeapCheck = GC.GetAllocatedBytesForCurrentThread();
        return _main.Start(function, arguments);
    }

    /// <summary>Notes a value that the host keeps: what it holds is no garbage, and counts as memory.</summary>
    /// <param name="name">Its name; what had the name before is let go.</param>
    /// <param name="value">The value.</param>
    public void Keep(string name, LuaValue value) => _kept.Set(name, value);

    /// <summary>Ends the script that runs, at its next jump or call. Nothing in the script can prevent it.</summary>
    /// <param name="reason">The text of the error.</param>
    public void Stop(string reason)
    {
        _reason = reason;
        _request = End;
    }

    /// <summary>Lets the script that runs see whether it holds too much. To be called some hundred times a second while one
    /// runs.</summary>
    public void LookAtMemory() => Interlocked.CompareExchange(ref _request, Look, Run);

    /// <summary>Lets scripts neither change globals nor read one that is not there, as Redis does.</summary>
    public void Seal() => Seal(Globals);

    /// <summary>Lets scripts neither change a table nor read what is not in it.</summary>
    /// <param name="table">The table, which takes the place of globals.</param>
    public static void Seal(LuaTable table)
    {
        ArgumentNullException.ThrowIfNull(table);
        table.Metatable = new LuaTable(0, 1) { IsReadOnly = true };
        table.Metatable.Set(Metamethod.Index, Function("__index", static call => throw new LuaException(
            call.Thread.Where(1) + "Script attempted to access nonexistent global variable '" +
            Encoding.Latin1.GetString(BaseLibrary.ToText(call, call[2])) + "'")));
        table.IsReadOnly = true;
    }

    /// <summary>Makes a library of functions.</summary>
    /// <param name="name">The global under which scripts find it.</param>
    /// <param name="functions">The functions.</param>
    /// <returns>The table, to which values may be added.</returns>
    public LuaTable AddLibrary(string name, params ReadOnlySpan<(string Name, HostFunction Function)> functions)
    {
        LuaTable library = MakeLibrary(functions);
        Globals.Set(name, new LuaValue(library));
        return library;
    }

    /// <summary>A function of the host as a value.</summary>
    /// <param name="name">Its name, for errors.</param>
    /// <param name="function">What it does.</param>
    public static LuaValue Function(string name, HostFunction function) => new(new HostClosure(name, function));

    internal static LuaTable MakeLibrary(params ReadOnlySpan<(string Name, HostFunction Function)> functions)
    {
        var library = new LuaTable(0, functions.Length);
        foreach ((string name, HostFunction function) in functions)
        {
            library.Set(name, Function(name, function));
        }

        return library;
    }

    /// <summary>Goes one level deeper on the process's stack, in whatever coroutine.</summary>
    internal void EnterHost(LuaThread thread)
    {
        if (_hostLevels >= HostLevelsMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new LuaException(thread.Where(0) + "C stack overflow");
        }

        _hostLevels++;
    }

    internal void LeaveHost() => _hostLevels--;

    /// <summary>Does what was asked for. The thread has noted where it is.</summary>
    internal void Answer(LuaThread thread)
    {
        if (_request == End)
        {
            throw new LuaStoppedException(_reason!);
        }

        // What was allocated is cheap to know, and nobody can hold more.
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        if (allocated - _allocatedAtHeapCheck >= HeapCheckBytes)
        {
            _allocatedAtHeapCheck = allocated;
            _isHeapTight = CheckHeap?.Invoke() ?? false;
        }

        if (!_isHeapTight)
        {
            Interlocked.CompareExchange(ref _request, Run, Look);
        }

        if (allocated - _allocatedBefore > MemoryMax)
        {
            _allocatedBefore = allocated;
            if (Collect(thread) > MemoryMax)
            {
                throw new LuaStoppedException(
                    thread.Here + $"not enough memory: the script holds more than {MemoryMax >> 20} MiB");
            }
        }
    }

    /// <summary>Bytes that it takes with all that scripts have left in it. Nothing may run meanwhile.</summary>
    public long MeasureMemory() => MeasureMemory(_main);

    /// <summary>Bytes that scripts hold at the moment.</summary>
    internal long MeasureMemory(LuaThread thread) => HeldMemory.Measure(Globals, _kept, thread, _main);

    /// <summary>The same, once weak tables have let go of what nothing else holds.</summary>
    internal long Collect(LuaThread thread) => HeldMemory.Collect(Globals, _kept, thread, _main);
}
