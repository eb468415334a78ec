namespace Marekvs.Lua;

/// <summary>The values that are nothing but themselves.</summary>
internal sealed class LuaTag
{
    public static readonly LuaTag Nil = new();

    public static readonly LuaTag True = new();

    public static readonly LuaTag False = new();

    /// <summary>The null of JSON, a light userdata.</summary>
    public static readonly LuaTag Null = new();

    private LuaTag()
    {
    }
}
