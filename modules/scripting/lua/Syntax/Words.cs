namespace Marekvs.Lua.Syntax;

/// <summary>How tokens are written.</summary>
internal static class Words
{
    public static readonly string[] All =
    [
        "and", "break", "do", "else", "elseif", "end", "false", "for", "function", "if", "in", "local", "nil", "not", "or",
        "repeat", "return", "then", "true", "until", "while",
    ];

    private static readonly Dictionary<string, Token> Tokens =
        All.Select((word, index) => (word, index)).ToDictionary(pair => pair.word, pair => (Token)pair.index);

    public static bool TryFind(string word, out Token token) => Tokens.TryGetValue(word, out token);

    /// <summary>A token as errors name it.</summary>
    public static string TextOf(Token token) => token switch
    {
        < Token.Concatenate => All[(int)token],
        Token.Concatenate => "..",
        Token.Dots => "...",
        Token.Equal => "==",
        Token.GreaterOrEqual => ">=",
        Token.LessOrEqual => "<=",
        Token.NotEqual => "~=",
        Token.Number => "<number>",
        Token.Name => "<name>",
        Token.Text => "<string>",
        _ => "<eof>",
    };
}
