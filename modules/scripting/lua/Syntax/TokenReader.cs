using System.Runtime.CompilerServices;

namespace Marekvs.Lua.Syntax;

/// <summary>What parsers ask of the tokens, with the errors of Lua 5.1, and how deep they may nest.</summary>
/// <param name="lexer">The tokens.</param>
internal sealed class TokenReader(Lexer lexer)
{
    private const int LevelsMax = 200;

    private int _levels;

    public Lexer Lexer { get; } = lexer;

    public Lexeme Current => Lexer.Current;

    public int Line => Lexer.Current.Line;

    public bool Is(Token token) => Current.Token == token;

    public bool Is(char sign) => IsSign(Current, sign);

    public static bool IsSign(in Lexeme lexeme, char sign) => lexeme.Token == Token.Sign && lexeme.Sign == sign;

    public void Advance() => Lexer.Advance();

    public bool TryTake(char sign)
    {
        bool isThere = Is(sign);
        if (isThere)
        {
            Advance();
        }

        return isThere;
    }

    public void Take(char sign)
    {
        if (!TryTake(sign))
        {
            throw Expected(sign.ToString());
        }
    }

    public void Take(Token token)
    {
        if (!Is(token))
        {
            throw Expected(Words.TextOf(token));
        }

        Advance();
    }

    public byte[] TakeName()
    {
        byte[] name = Is(Token.Name) ? Current.Text! : throw Expected("<name>");
        Advance();
        return name;
    }

    /// <summary>Takes what closes something that was opened earlier.</summary>
    public void Close(Token closing, Token opening, int line)
    {
        if (!Is(closing))
        {
            throw Unclosed(Words.TextOf(closing), Words.TextOf(opening), line);
        }

        Advance();
    }

    /// <summary>Takes a sign that closes one that was opened earlier.</summary>
    public void Close(char closing, char opening, int line)
    {
        if (!TryTake(closing))
        {
            throw Unclosed(closing.ToString(), opening.ToString(), line);
        }
    }

    public LuaException Expected(string what) => Lexer.Error($"'{what}' expected");

    /// <summary>Goes one level deeper into the syntax; <see cref="Leave"/> comes back.</summary>
    public void Enter()
    {
        if (++_levels > LevelsMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw Lexer.ErrorAt(Line, "chunk has too many syntax levels");
        }
    }

    public void Leave() => _levels--;

    private LuaException Unclosed(string closing, string opening, int line) =>
        line == Line ? Expected(closing) : Lexer.Error($"'{closing}' expected (to close '{opening}' at line {line})");
}
