namespace Marekvs.Lua;

/// <summary>A script was ended from outside. No <c>pcall</c> of the script catches this.</summary>
/// <param name="message">Why.</param>
public sealed class LuaStoppedException(string message) : LuaException(message);
