using System.Text;
using Marekvs.Abstractions;
using Marekvs.Lua;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Scripting;

/// <summary>Runs libraries in interpreters, where they register their functions. While it runs, a library finds no more
/// than <c>redis.register_function</c>, a log and the version; its functions find everything that scripts do.</summary>
internal sealed class LibraryLoader(TimeProvider time, ILogger logger, string version)
{
    private const string Index = "__index";

    /// <summary>Lets a library register its functions.</summary>
    /// <param name="interpreter">Where they are to run.</param>
    /// <param name="library">The library.</param>
    /// <exception cref="ScriptException">It ends in an error, or not soon enough.</exception>
    public LibraryRegistration Load(Interpreter interpreter, FunctionLibrary library)
    {
        var registration = new LibraryRegistration(library);
        LuaState lua = interpreter.Lua;
        var globals = new LuaTable { IsReadOnly = true, Metatable = new LuaTable { IsReadOnly = true } };
        globals.Metatable.Set(Index, new LuaValue(GlobalsWhileLoading(interpreter, registration)));
        using ITimer timer = time.CreateTimer(
            _ => registration.Stop(lua), null, TimeSpan.FromMilliseconds(Limits.LibraryMillisecondsMax),
            TimeSpan.FromMilliseconds(Limits.LibraryMillisecondsMax));
        try
        {
            lua.Execute(library.Chunk, globals);
        }
        catch (LuaException error)
        {
            byte[] message = ReplyReader.MessageOf(error.Value) ?? [.. "ERR "u8, .. error.Value.ToBytes() ?? []];
            throw new ScriptException("Error registering functions: " + Encoding.Latin1.GetString(message));
        }
        finally
        {
            registration.End();
            globals.Metatable.Set(Index, new LuaValue(lua.Globals));
        }

        foreach ((string name, LuaValue callback) in registration.Callbacks)
        {
            lua.Keep(name, callback);
        }

        return registration;
    }

    private LuaTable GlobalsWhileLoading(Interpreter interpreter, LibraryRegistration registration)
    {
        var library = new LuaTable();
        library.Set("register_function", LuaState.Function("register_function", registration.Register));
        RedisLibrary.AddLog(library, interpreter, logger);
        RedisLibrary.AddVersion(library, version);
        LuaState.Seal(library);
        var globals = new LuaTable();
        globals.Set("redis", new LuaValue(library));
        globals.Set("server", new LuaValue(library));
        LuaState.Seal(globals);
        return globals;
    }
}
