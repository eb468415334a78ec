using System.Text;
using Marekvs.Lua.Compilation;

namespace Marekvs.Lua;

/// <summary>A compiled script. Any number of interpreters may run it at once.</summary>
public sealed class LuaChunk
{
    private LuaChunk(Prototype prototype) => Prototype = prototype;

    internal Prototype Prototype { get; }

    /// <summary>Compiles a script.</summary>
    /// <param name="source">Its text.</param>
    /// <param name="name">Its name in errors.</param>
    /// <exception cref="LuaException">It is not written as Lua 5.1 wants it.</exception>
    public static LuaChunk Compile(ReadOnlySpan<byte> source, string name) =>
        new(Prototype.Compile(source.ToArray(), name));

    /// <summary>Compiles a script.</summary>
    /// <param name="source">Its text.</param>
    /// <param name="name">Its name in errors.</param>
    /// <exception cref="LuaException">It is not written as Lua 5.1 wants it.</exception>
    public static LuaChunk Compile(string source, string name) => Compile(Encoding.UTF8.GetBytes(source), name);
}
