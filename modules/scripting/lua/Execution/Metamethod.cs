namespace Marekvs.Lua.Execution;

/// <summary>The names under which metatables keep what an operation does.</summary>
internal static class Metamethod
{
    public static readonly LuaValue Index = LuaValue.FromText("__index");
    public static readonly LuaValue NewIndex = LuaValue.FromText("__newindex");
    public static readonly LuaValue Call = LuaValue.FromText("__call");
    public static readonly LuaValue Add = LuaValue.FromText("__add");
    public static readonly LuaValue Subtract = LuaValue.FromText("__sub");
    public static readonly LuaValue Multiply = LuaValue.FromText("__mul");
    public static readonly LuaValue Divide = LuaValue.FromText("__div");
    public static readonly LuaValue Modulo = LuaValue.FromText("__mod");
    public static readonly LuaValue Power = LuaValue.FromText("__pow");
    public static readonly LuaValue Negate = LuaValue.FromText("__unm");
    public static readonly LuaValue Concatenate = LuaValue.FromText("__concat");
    public static readonly LuaValue Equal = LuaValue.FromText("__eq");
    public static readonly LuaValue Less = LuaValue.FromText("__lt");
    public static readonly LuaValue LessOrEqual = LuaValue.FromText("__le");
    public static readonly LuaValue ToText = LuaValue.FromText("__tostring");
    public static readonly LuaValue Mode = LuaValue.FromText("__mode");
    public static readonly LuaValue Protection = LuaValue.FromText("__metatable");
}
