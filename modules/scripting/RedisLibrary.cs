using System.Text;
using Marekvs.Lua;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Scripting;

/// <summary>The functions that scripts find under <c>redis</c>, and under <c>server</c> as well.</summary>
internal static class RedisLibrary
{
    private const int ReplicationFlags = 3;

    private static readonly LogLevel[] Levels =
        [LogLevel.Debug, LogLevel.Debug, LogLevel.Information, LogLevel.Warning];

    /// <summary>Gives an interpreter the functions that run scripts use.</summary>
    /// <param name="interpreter">The interpreter.</param>
    /// <param name="logger">Where <c>redis.log</c> writes.</param>
    /// <param name="version">The version of Redis that clients are told.</param>
    /// <param name="isEval">Whether it is for EVAL, and not for functions.</param>
    public static void Open(Interpreter interpreter, ILogger logger, string version, bool isEval)
    {
        LuaState state = interpreter.Lua;
        LuaTable library = state.AddLibrary(
            "redis",
            ("call", call => ReturnOrRaise(call, interpreter.RunCommand(Running(interpreter, call, "call/pcall")))),
            ("pcall", call => call.Return(interpreter.RunCommand(Running(interpreter, call, "call/pcall")))),
            ("acl_check_cmd", call => ReturnOrRaise(
                call, interpreter.CheckCommand(Running(interpreter, call, "acl_check_cmd")))),
            ("setresp", call => SetProtocolVersion(interpreter, Running(interpreter, call, "setresp"))),
            ("set_repl", call => SetReplication(Running(interpreter, call, "set_repl"))),
            ("error_reply", MakeError),
            ("status_reply", MakeStatus),
            ("sha1hex", Digest));
        AddLog(library, interpreter, logger);
        AddVersion(library, version);
        foreach ((string name, int value) in (ReadOnlySpan<(string, int)>)
            [("REPL_NONE", 0), ("REPL_AOF", 1), ("REPL_SLAVE", 2), ("REPL_REPLICA", 2), ("REPL_ALL", ReplicationFlags)])
        {
            library.Set(name, new LuaValue((double)value));
        }

        if (isEval)
        {
            library.Set("replicate_commands", LuaState.Function(
                "replicate_commands", static call => call.Return(LuaValue.FromBoolean(true))));
            library.Set("breakpoint", LuaState.Function(
                "breakpoint", static call => call.Return(LuaValue.FromBoolean(false))));
            library.Set("debug", LuaState.Function("debug", static _ => HostCall.ReturnNothing()));
        }

        library.IsReadOnly = true;
        state.Globals.Set("server", new LuaValue(library));
    }

    /// <summary>Adds <c>log</c> and the names of its levels.</summary>
    public static void AddLog(LuaTable library, Interpreter interpreter, ILogger logger)
    {
        library.Set("log", LuaState.Function("log", call => Log(call, interpreter, logger)));
        foreach ((string name, int level) in (ReadOnlySpan<(string, int)>)
            [("LOG_DEBUG", 0), ("LOG_VERBOSE", 1), ("LOG_NOTICE", 2), ("LOG_WARNING", 3)])
        {
            library.Set(name, new LuaValue((double)level));
        }
    }

    /// <summary>Adds the version, as text and as a number.</summary>
    public static void AddVersion(LuaTable library, string version)
    {
        var numbers = Version.Parse(version);
        library.Set("REDIS_VERSION", LuaValue.FromText(version));
        library.Set("REDIS_VERSION_NUM", new LuaValue(
            (double)((numbers.Major << 16) | (numbers.Minor << 8) | numbers.Build)));
    }

    /// <summary>An error that a function of the library raises.</summary>
    public static LuaException Error(string message) =>
        new(ReplyReader.Error(Encoding.Latin1.GetBytes("ERR " + message)));

    /// <summary>The same call, when a script runs and not a library that registers its functions.</summary>
    private static HostCall Running(Interpreter interpreter, HostCall call, string name) =>
        interpreter.Calls is null ? throw Error($"redis.{name} can only be called inside a script invocation") : call;

    private static int ReturnOrRaise(HostCall call, in LuaValue answer) =>
        ReplyReader.MessageOf(answer) is null ? call.Return(answer) : throw new LuaException(answer);

    private static int SetProtocolVersion(Interpreter interpreter, HostCall call)
    {
        if (call.Count != 1)
        {
            throw Error("redis.setresp() requires one argument.");
        }

        call[1].TryReadNumber(out double version);
        if ((int)version is not (2 or 3))
        {
            throw Error("RESP version must be 2 or 3.");
        }

        interpreter.ProtocolVersion = (int)version;
        return HostCall.ReturnNothing();
    }

    /// <summary>What a script writes is kept as a whole and reaches every node, whatever it asks for.</summary>
    private static int SetReplication(HostCall call)
    {
        if (call.Count != 1)
        {
            throw Error("redis.set_repl() requires one argument.");
        }

        call[1].TryReadNumber(out double flags);
        return ((int)flags & ~ReplicationFlags) == 0
            ? HostCall.ReturnNothing()
            : throw Error("Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
    }

    private static int MakeError(HostCall call)
    {
        if (call.Count != 1 || call[1].AsBytes() is not byte[] text)
        {
            return call.Return(ReplyReader.Error("ERR wrong number or type of arguments"u8));
        }

        // What has no blank is a message without a code.
        ReadOnlySpan<byte> message = text.AsSpan().StartsWith("-"u8) ? text.AsSpan(1) : text;
        message = message.TrimEnd("\r\n"u8);
        return call.Return(ReplyReader.Error(
            message.Contains((byte)' ') ? message : [.. "ERR "u8, .. message]));
    }

    private static int MakeStatus(HostCall call) => call.Return(
        call.Count == 1 && call[1].AsBytes() is byte[] words
            ? ReplyReader.Status(words)
            : ReplyReader.Error("ERR wrong number or type of arguments"u8));

    private static int Digest(HostCall call) => call.Count == 1
        ? call.Return(ScriptDigest.TextOf(call[1].ToBytes() ?? []))
        : throw Error("wrong number of arguments");

    /// <summary>Writes to the node's log. A script that is taken back writes nothing.</summary>
    private static int Log(HostCall call, Interpreter interpreter, ILogger logger)
    {
        if (call.Count < 2)
        {
            throw Error("redis.log() requires two arguments or more.");
        }

        if (!call[1].TryReadNumber(out double number))
        {
            throw Error("First argument must be a number (log level).");
        }

        int level = (int)number;
        if (level < 0 || level >= Levels.Length)
        {
            throw Error("Invalid log level.");
        }

        if (logger.IsEnabled(Levels[level]))
        {
            byte[][] words = [.. Enumerable.Range(2, call.Count - 1).Select(i => call[i].ToBytes()).OfType<byte[]>()];
            string text = string.Join(' ', words.Select(Encoding.UTF8.GetString));
            if (interpreter.Keyspace is { } keyspace)
            {
                keyspace.AfterCommit(Write);
            }
            else
            {
                Write();
            }

            void Write() => logger.Log(Levels[level], "Script: {Text}", text);
        }

        return HostCall.ReturnNothing();
    }
}
