using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Lua;
using Marekvs.Lua.Libraries;

namespace Marekvs.Modules.Scripting;

/// <summary>An interpreter with the functions that Redis gives to scripts. One call at a time has it.</summary>
internal sealed class Interpreter
{
    private readonly CommandArguments _arguments = new();
    private readonly RespWriter _writer = new(256);
    private JsonSettings _jsonFound = JsonSettings.Default;
    private CommonSettings? _settings;
    private NestedCalls? _calls;
    private KeyspaceCall? _keyspace;
    private InterpreterUse _use;
    private bool _hasGlobals;

    /// <summary>Creates an interpreter.</summary>
    /// <param name="time">The clock.</param>
    public Interpreter(TimeProvider time)
    {
        Lua = new LuaState
        {
            MemoryMax = Limits.ScriptBytesMax,
            SourceBytesMax = Limits.ScriptSourceBytesMax,
            CheckHeap = static () =>
            {
                HeapRoom.OfProcess.Take(0);
                return HeapRoom.OfProcess.Capacity - HeapRoom.OfProcess.Used < Limits.ScriptBytesMax / 2;
            },
            Clock = () => (double)time.GetTimestamp() / time.TimestampFrequency,
            Chance = () => _keyspace!.Random.Next(),
        };
    }

    /// <summary>The interpreter of Lua.</summary>
    public LuaState Lua { get; }

    /// <summary>The keys of the script that runs. No script keeps it: nothing of one is left when it has ended.</summary>
    public LuaTable Keys { get; } = new();

    /// <summary>The arguments of the script that runs, as <see cref="Keys"/>.</summary>
    public LuaTable Arguments { get; } = new();

    /// <summary>The libraries whose functions it has.</summary>
    public Dictionary<FunctionLibrary, LoadedLibrary> Libraries { get; } = [];

    /// <summary>What others may know of the script that runs.</summary>
    public RunningScript Running { get; } = new();

    /// <summary>2 or 3: the form in which the script wants the answers of its commands.</summary>
    public int ProtocolVersion { get; set; }

    /// <summary>The call that has the interpreter; null while none has.</summary>
    public KeyspaceCall? Keyspace => _keyspace;

    /// <summary>What commands the script runs, while one runs.</summary>
    public NestedCalls? Calls => _calls;

    /// <summary>Changes its use, from any thread.</summary>
    /// <returns>False when it had another than was expected.</returns>
    public bool TryChange(InterpreterUse from, InterpreterUse to) =>
        Interlocked.CompareExchange(ref _use, to, from) == from;

    /// <summary>Lets no other call have it.</summary>
    /// <returns>Its use until now.</returns>
    public InterpreterUse Retire() => Interlocked.Exchange(ref _use, InterpreterUse.Retired);

    /// <summary>Gives the interpreter to a call.</summary>
    /// <param name="keyspace">The call.</param>
    /// <param name="calls">What it runs.</param>
    /// <param name="settings">What earlier calls have set for it.</param>
    public void Begin(KeyspaceCall keyspace, NestedCalls calls, CommonSettings settings)
    {
        (_keyspace, _calls, _settings) = (keyspace, calls, settings);
        ProtocolVersion = 2;
        Lua.JsonSettings = _jsonFound = settings.Json;
    }

    /// <summary>The run is over. What it leaves in the interpreter counts if and when its writes do.</summary>
    /// <param name="isTakenBack">Whether it is known already that they do not.</param>
    /// <param name="library">The library whose function ran; null for a script.</param>
    public void End(bool isTakenBack, LoadedLibrary? library)
    {
        if (isTakenBack)
        {
            // At once: another call may have the interpreter before this one is taken back.
            library?.Spoil();
        }
        else
        {
            if (library is not null)
            {
                _keyspace!.OnTakeBack(library.Spoil);
            }

            if (Lua.JsonSettings != _jsonFound)
            {
                _settings!.Adopt(_jsonFound, Lua.JsonSettings, _keyspace!);
            }
        }

        (_keyspace, _calls) = (null, null);
        _arguments.Release();
        if (_writer.Length > Limits.ScratchBytesKept)
        {
            _writer.Detach();
        }

        _writer.Clear();
    }

    /// <summary>Runs a script that finds <see cref="Keys"/> and <see cref="Arguments"/> in globals.</summary>
    public LuaValue Run(LuaChunk chunk)
    {
        if (!_hasGlobals)
        {
            _hasGlobals = true;
            Lua.Globals.Set("KEYS", new LuaValue(Keys));
            Lua.Globals.Set("ARGV", new LuaValue(Arguments));
        }

        return Lua.Execute(chunk);
    }

    /// <summary>Runs a command for the script.</summary>
    /// <param name="call">Its name and arguments.</param>
    /// <returns>The answer; an error of a command is a table with a field <c>err</c>.</returns>
    public LuaValue RunCommand(HostCall call)
    {
        if (!TryTakeCommand(call, out LuaValue error))
        {
            return error;
        }

        _writer.Clear();
        _writer.ProtocolVersion = ProtocolVersion;
        return _calls!.TryRun(_arguments.Args, _writer, out Reply reply)
            ? ReplyReader.Read(reply, _writer.Written, ProtocolVersion == 3)
            : throw new LuaStoppedException("the call runs again");
    }

    /// <summary>Tells whether the client may run a command.</summary>
    /// <param name="call">Its name and arguments.</param>
    public LuaValue CheckCommand(HostCall call) =>
        !TryTakeCommand(call, out LuaValue error) ? error
        : _calls!.HasWrongArity(_arguments.Args) ? ReplyReader.Error("ERR Wrong number of args for redis.acl_check_cmd()"u8)
        : _calls.MayRun(_arguments.Args) is { } may ? LuaValue.FromBoolean(may)
        : ReplyReader.Error("ERR Invalid command passed to redis.acl_check_cmd()"u8);

    private bool TryTakeCommand(HostCall call, out LuaValue error)
    {
        error = call.Count == 0
            ? ReplyReader.Error("ERR Please specify at least one argument for this redis lib call"u8)
            : !_arguments.TryTake(call)
                ? ReplyReader.Error("ERR Lua redis lib command arguments must be strings or integers"u8)
                : LuaValue.Nil;
        return error.IsNil;
    }
}
