using System.Text;

namespace Marekvs.Lua;

/// <summary>An error of a script: a value that unwinds to the nearest <c>pcall</c>.</summary>
public class LuaException : Exception
{
    /// <summary>Creates an error with a text.</summary>
    /// <param name="message">The text, in Latin-1: a character for each byte.</param>
    public LuaException(string message)
        : this(new LuaValue(Encoding.Latin1.GetBytes(message)))
    {
    }

    /// <summary>Creates an error with any value.</summary>
    /// <param name="value">The value.</param>
    public LuaException(LuaValue value) => Value = value;

    /// <summary>What was raised.</summary>
    public LuaValue Value { get; }

    /// <summary>The chunk in which it was raised, as <c>debug.getinfo</c> names it; null when no script was running.</summary>
    public new string? Source { get; private set; }

    /// <summary>The line; -1 in a function of the host.</summary>
    public int Line { get; private set; }

    /// <inheritdoc/>
    public override string Message =>
        Value.ToBytes() is byte[] text ? Encoding.Latin1.GetString(text) : $"({Value.TypeName})";

    internal void Locate(string source, int line) => (Source, Line) = (source, line);

    internal bool IsLocated => Source is not null;
}
