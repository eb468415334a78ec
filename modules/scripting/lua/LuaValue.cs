using System.Runtime.CompilerServices;
using System.Text;
using Marekvs.Lua.Execution;

namespace Marekvs.Lua;

/// <summary>
/// A value of Lua in 16 bytes. A number has no reference, so that arithmetic stores none and the collector need not be
/// told. A string is its bytes, with their hash in the place of the number once it is known.
/// </summary>
public struct LuaValue
{
    internal object? Reference;
    internal double Number;

    /// <summary>Creates a number.</summary>
    /// <param name="number">The number.</param>
    public LuaValue(double number) => (Reference, Number) = (null, number);

    /// <summary>Creates a string. The bytes are not copied and must not change any more.</summary>
    /// <param name="text">Its bytes.</param>
    public LuaValue(byte[] text) => (Reference, Number) = (text, 0);

    /// <summary>Creates a table.</summary>
    /// <param name="table">The table.</param>
    public LuaValue(LuaTable table) => (Reference, Number) = (table, 0);

    internal LuaValue(object reference) => (Reference, Number) = (reference, 0);

    /// <summary>No value.</summary>
    public static LuaValue Nil => new(LuaTag.Nil);

    /// <summary>The null that <c>cjson</c> reads and writes.</summary>
    public static LuaValue JsonNull => new(LuaTag.Null);

    /// <summary>Whether there is no value.</summary>
    public readonly bool IsNil => Reference == (object)LuaTag.Nil;

    /// <summary>Whether a condition takes it for false: <c>nil</c> and <c>false</c>.</summary>
    public readonly bool IsFalse => Reference == (object)LuaTag.Nil || Reference == (object)LuaTag.False;

    /// <summary>Whether it is the value <c>true</c>.</summary>
    public readonly bool IsTrue => Reference == (object)LuaTag.True;

    /// <summary>Whether it is a number.</summary>
    public readonly bool IsNumber => Reference is null;

    /// <summary>Whether it is a function, of Lua or of the host.</summary>
    public readonly bool IsFunction => Reference is Execution.Closure or HostClosure;

    /// <summary>What <c>type</c> says of it.</summary>
    public readonly string TypeName => Reference switch
    {
        null => "number",
        byte[] => "string",
        LuaTable => "table",
        Execution.Closure or HostClosure => "function",
        LuaThread => "thread",
        LuaTag tag when tag == LuaTag.Nil => "nil",
        LuaTag tag when tag != LuaTag.Null => "boolean",
        _ => "userdata",
    };

    /// <summary>The number, when it is one.</summary>
    public readonly double AsNumber => Number;

    /// <summary>A truth value.</summary>
    /// <param name="value">Which.</param>
    public static LuaValue FromBoolean(bool value) => new(value ? LuaTag.True : LuaTag.False);

    /// <summary>A string of UTF-8 that can be used as a key many times.</summary>
    /// <param name="text">The text.</param>
    public static LuaValue FromText(string text) => WithHash(Encoding.UTF8.GetBytes(text));

    /// <summary>Its bytes, or null when it is no string.</summary>
    /// <remarks>A cast would ask the runtime of every other value whether it is an array of signed bytes.</remarks>
    public readonly byte[]? AsBytes() =>
        Reference is { } reference && reference.GetType() == typeof(byte[]) ? Unsafe.As<byte[]>(reference) : null;

    /// <summary>The table, or null when it is none.</summary>
    public readonly LuaTable? AsTable() => Reference as LuaTable;

    /// <summary>The bytes of a string or number, or null for what has no text of its own.</summary>
    public readonly byte[]? ToBytes() => Reference is null ? NumberText.Write(Number) : Reference as byte[];

    /// <summary>The number that a number or string says.</summary>
    /// <param name="number">The number.</param>
    /// <returns>Whether it says one.</returns>
    public readonly bool TryReadNumber(out double number)
    {
        number = Number;
        return Reference is null || (Reference is byte[] text && NumberText.TryRead(text, out number));
    }

    internal static LuaValue WithHash(byte[] text)
    {
        LuaValue value;
        value.Reference = text;
        value.Number = Unsafe.BitCast<long, double>(LuaString.TagOf(text));
        return value;
    }

    /// <summary>Whether both are the same without asking metatables.</summary>
    internal static bool AreSame(in LuaValue one, in LuaValue other) =>
        one.Reference is null
            ? other.Reference is null && one.Number == other.Number
            : one.Reference == other.Reference ||
              (one.Reference is byte[] a && other.Reference is byte[] b && a.AsSpan().SequenceEqual(b));

    /// <summary>As an assignment, which would copy through a slower helper of the runtime.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Set(in LuaValue value)
    {
        Number = value.Number;
        Reference = value.Reference;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void SetNumber(double number)
    {
        Reference = null;
        Number = number;
    }
}
