namespace Marekvs.Lua.Syntax;

/// <summary>A token with its content and its place.</summary>
/// <param name="Token">Its kind.</param>
/// <param name="Line">The line on which it ends.</param>
/// <param name="Start">Where it begins in the source.</param>
/// <param name="End">Where it ends.</param>
/// <param name="Sign">The character of a <see cref="Token.Sign"/>.</param>
/// <param name="Number">The number.</param>
/// <param name="Text">The bytes of a name or string.</param>
internal readonly record struct Lexeme(
    Token Token, int Line, int Start, int End, char Sign = '\0', double Number = 0, byte[]? Text = null);
