using System.Text;

namespace Marekvs.Lua.Syntax;

/// <summary>Reads tokens, one ahead when it is asked to.</summary>
/// <param name="source">The chunk.</param>
/// <param name="chunk">Its name in errors.</param>
internal sealed class Lexer(byte[] source, string chunk)
{
    private int _at;
    private int _line = 1;
    private Lexeme? _ahead;

    /// <summary>The token at hand.</summary>
    public Lexeme Current { get; private set; } = new(Token.EndOfFile, 1, 0, 0);

    /// <summary>The line of the token before it.</summary>
    public int LastLine { get; private set; } = 1;

    private int Here => _at < source.Length ? source[_at] : -1;

    private int Behind => _at + 1 < source.Length ? source[_at + 1] : -1;

    public void Advance()
    {
        LastLine = Current.Line;
        Current = _ahead ?? Scan();
        _ahead = null;
    }

    public Lexeme Peek() => _ahead ??= Scan();

    /// <summary>An error that shows the token at hand.</summary>
    public LuaException Error(string message) => Error(message, Current.Line, Current.Token switch
    {
        Token.Name or Token.Text or Token.Number => TextBetween(Current.Start, Current.End),
        Token.Sign => Current.Sign.ToString(),
        _ => Words.TextOf(Current.Token),
    });

    /// <summary>An error without a token.</summary>
    public LuaException ErrorAt(int line, string message) => new($"{chunk}:{line}: {message}");

    private LuaException Error(string message, int line, string near) => new($"{chunk}:{line}: {message} near '{near}'");

    private LuaException Broken(string message, int start) => Error(message, _line, TextBetween(start, _at));

    private string TextBetween(int start, int end) => Encoding.Latin1.GetString(source, start, end - start);

    private Lexeme Scan()
    {
        while (true)
        {
            int start = _at;
            switch (Here)
            {
                case -1:
                    return Lexeme(Token.EndOfFile, start);
                case '\n' or '\r':
                    SkipLineEnd();
                    continue;
                case ' ' or '\t' or '\v' or '\f':
                    _at++;
                    continue;
                case '-' when Behind == '-':
                    SkipComment();
                    continue;
                case '[':
                    return ReadBracket(start);
                case '"' or '\'':
                    return Lexeme(Token.Text, start, text: ReadQuoted(start));
                case '=' when Behind == '=':
                    return Pair(Token.Equal, start);
                case '<' when Behind == '=':
                    return Pair(Token.LessOrEqual, start);
                case '>' when Behind == '=':
                    return Pair(Token.GreaterOrEqual, start);
                case '~' when Behind == '=':
                    return Pair(Token.NotEqual, start);
                case '.' when Behind == '.':
                    _at += 2;
                    if (Here != '.')
                    {
                        return Lexeme(Token.Concatenate, start);
                    }

                    _at++;
                    return Lexeme(Token.Dots, start);
                case int c when IsDigit(c) || (c == '.' && IsDigit(Behind)):
                    return ReadNumber(start);
                case int c when IsLetter(c):
                    return ReadWord(start);
                default:
                    _at++;
                    return Lexeme(Token.Sign, start) with { Sign = (char)source[start] };
            }
        }
    }

    private Lexeme Lexeme(Token token, int start, double number = 0, byte[]? text = null) =>
        new(token, _line, start, _at, Number: number, Text: text);

    private Lexeme Pair(Token token, int start)
    {
        _at += 2;
        return Lexeme(token, start);
    }

    private Lexeme ReadWord(int start)
    {
        while (IsLetter(Here) || IsDigit(Here))
        {
            _at++;
        }

        return Words.TryFind(TextBetween(start, _at), out Token word)
            ? Lexeme(word, start)
            : Lexeme(Token.Name, start, text: source[start.._at]);
    }

    private Lexeme ReadNumber(int start)
    {
        while (IsDigit(Here) || Here == '.')
        {
            _at++;
        }

        if (Here is 'e' or 'E')
        {
            _at++;
            if (Here is '+' or '-')
            {
                _at++;
            }
        }

        while (IsLetter(Here) || IsDigit(Here))
        {
            _at++;
        }

        return NumberText.TryRead(source.AsSpan(start, _at - start), out double number)
            ? Lexeme(Token.Number, start, number)
            : throw Broken("malformed number", start);
    }

    private Lexeme ReadBracket(int start)
    {
        int level = ReadLevel();
        if (level >= 0)
        {
            return Lexeme(Token.Text, start, text: ReadLong(level, "unfinished long string"));
        }

        if (level < -1)
        {
            throw Broken("invalid long string delimiter", start);
        }

        _at = start + 1;
        return Lexeme(Token.Sign, start) with { Sign = '[' };
    }

    private void SkipComment()
    {
        _at += 2;
        int start = _at;
        if (Here == '[')
        {
            int level = ReadLevel();
            if (level >= 0)
            {
                ReadLong(level, "unfinished long comment");
                return;
            }

            _at = start;
        }

        while (Here is not ('\n' or '\r' or -1))
        {
            _at++;
        }
    }

    /// <summary>At a bracket: how many equals signs a long one has; -1 for a plain one, less for a broken one.</summary>
    private int ReadLevel()
    {
        int signs = 0;
        _at++;
        while (Here == '=')
        {
            _at++;
            signs++;
        }

        if (Here != '[')
        {
            return -1 - signs;
        }

        _at++;
        return signs;
    }

    private byte[] ReadLong(int level, string unfinished)
    {
        if (Here is '\n' or '\r')
        {
            SkipLineEnd();
        }

        var text = new List<byte>();
        while (!IsEndOfLong(level))
        {
            switch (Here)
            {
                case -1:
                    throw Error(unfinished, _line, "<eof>");
                case '\n' or '\r':
                    SkipLineEnd();
                    text.Add((byte)'\n');
                    break;
                default:
                    text.Add(source[_at++]);
                    break;
            }
        }

        _at += level + 2;
        return [.. text];
    }

    private bool IsEndOfLong(int level)
    {
        int end = _at + level + 1;
        return Here == ']' && end < source.Length && source[end] == ']' &&
            !source.AsSpan(_at + 1, level).ContainsAnyExcept((byte)'=');
    }

    private byte[] ReadQuoted(int start)
    {
        int quote = source[_at++];
        var text = new List<byte>();
        while (Here != quote)
        {
            switch (Here)
            {
                case -1:
                    throw Error("unfinished string", _line, "<eof>");
                case '\n' or '\r':
                    throw Broken("unfinished string", start);
                case '\\':
                    _at++;
                    ReadEscape(text);
                    break;
                default:
                    text.Add(source[_at++]);
                    break;
            }
        }

        _at++;
        return [.. text];
    }

    private void ReadEscape(List<byte> text)
    {
        int known = "abfnrtv".IndexOf((char)Math.Max(Here, 0), StringComparison.Ordinal);
        if (known >= 0)
        {
            text.Add((byte)"\a\b\f\n\r\t\v"[known]);
            _at++;
        }
        else if (Here is '\n' or '\r')
        {
            SkipLineEnd();
            text.Add((byte)'\n');
        }
        else if (IsDigit(Here))
        {
            int value = 0;
            for (int digits = 0; digits < 3 && IsDigit(Here); digits++)
            {
                value = (value * 10) + source[_at++] - '0';
            }

            text.Add(value <= byte.MaxValue
                ? (byte)value
                : throw Error("escape sequence too large", _line, "\"" + Encoding.Latin1.GetString([.. text])));
        }
        else if (Here >= 0)
        {
            text.Add(source[_at++]);
        }
    }

    private void SkipLineEnd()
    {
        int first = source[_at++];
        if (Here is '\n' or '\r' && Here != first)
        {
            _at++;
        }

        _line++;
    }

    private static bool IsLetter(int c) => c is (>= 'a' and <= 'z') or (>= 'A' and <= 'Z') or '_';

    private static bool IsDigit(int c) => c is >= '0' and <= '9';
}
