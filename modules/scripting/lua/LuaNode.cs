namespace Marekvs.Lua;

/// <summary>A pair in the scatter table of a table.</summary>
internal struct LuaNode
{
    public LuaValue Key;
    public LuaValue Value;

    /// <summary>The next of the same chain, or -1.</summary>
    public int Next;

    public static LuaNode Empty => new() { Key = LuaValue.Nil, Value = LuaValue.Nil, Next = -1 };
}
