using System.Text;
using Marekvs.Abstractions;
using Marekvs.Lua;

namespace Marekvs.Modules.Scripting;

/// <summary>A compiled script. All threads run it.</summary>
internal sealed class Script
{
    private long _usedAt;
    private volatile bool _isLoaded;

    private Script(byte[] source, ScriptDigest digest, ScriptFlags flags, LuaChunk chunk) =>
        (Source, Digest, Flags, Chunk) = (source, digest, flags, chunk);

    public byte[] Source { get; }

    public ScriptDigest Digest { get; }

    public ScriptFlags Flags { get; }

    public LuaChunk Chunk { get; }

    /// <summary>When it was used last, as a number that grows with each use of any script.</summary>
    public long UsedAt
    {
        get => Volatile.Read(ref _usedAt);
        set => Volatile.Write(ref _usedAt, value);
    }

    /// <summary>Whether it is kept until SCRIPT FLUSH: clients loaded it and rely on EVALSHA.</summary>
    public bool IsLoaded
    {
        get => _isLoaded;
        set => _isLoaded = value;
    }

    /// <summary>Shared by all scripts until SCRIPT FLUSH.</summary>
    public required CommonSettings Settings { get; init; }

    public RunHistory History { get; } = new();

    /// <summary>Bytes it takes, about.</summary>
    public long Bytes => Source.Length + ScriptDigest.TextBytes;

    /// <summary>Compiles a script.</summary>
    /// <param name="source">Its text.</param>
    /// <param name="digest">Its digest.</param>
    /// <param name="settings">See <see cref="Settings"/>.</param>
    /// <exception cref="ScriptException">It is not written as it has to be.</exception>
    public static Script Compile(ReadOnlySpan<byte> source, ScriptDigest digest, CommonSettings settings)
    {
        CheckLength(source);
        ScriptFlags flags = ScriptFlags.Unsaid;
        int header = 0;
        if (ScriptHeader.IsIn(source))
        {
            ScriptHeader line = ScriptHeader.Read(source) ?? throw new ScriptException("Invalid script shebang");
            flags = line.ReadFlags();
            header = line.Bytes;
        }

        try
        {
            // The end of the header line stays, so that errors name the lines as the client counts them.
            return new Script(source.ToArray(), digest, flags, LuaChunk.Compile(source[header..], "user_script")) { Settings = settings };
        }
        catch (LuaException error)
        {
            throw new ScriptException(
                "Error compiling script (new function): " + Encoding.Latin1.GetString(error.Value.ToBytes() ?? []));
        }
    }

    /// <exception cref="ScriptException">The source of a script or library is too long to compile.</exception>
    public static void CheckLength(ReadOnlySpan<byte> source)
    {
        if (source.Length > Limits.ScriptSourceBytesMax)
        {
            throw new ScriptException($"a script or library may have at most {Limits.ScriptSourceBytesMax} bytes");
        }
    }
}
