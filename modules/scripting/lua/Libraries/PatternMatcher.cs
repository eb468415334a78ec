using System.Runtime.CompilerServices;

namespace Marekvs.Lua.Libraries;

/// <summary>Matches a pattern of Lua at one place of a text, by trying and going back.</summary>
internal ref struct PatternMatcher
{
    /// <summary>Captures that a pattern may have.</summary>
    public const int CapturesMax = 32;

    /// <summary>What stands for no match.</summary>
    public const int None = -1;

    private const int Open = -1;
    private const int Position = -2;
    private const int DepthMax = 20_000;

    private readonly HostCall _call;
    private readonly ReadOnlySpan<byte> _text;
    private readonly ReadOnlySpan<byte> _pattern;
    private readonly Span<int> _starts;
    private readonly Span<int> _lengths;
    private int _depth;

    /// <summary>Creates a matcher.</summary>
    /// <param name="call">The call that searches.</param>
    /// <param name="text">The text.</param>
    /// <param name="pattern">The pattern; a zero byte ends it, as in Lua 5.1.</param>
    /// <param name="captures">Room for two numbers for each capture.</param>
    public PatternMatcher(HostCall call, ReadOnlySpan<byte> text, ReadOnlySpan<byte> pattern, Span<int> captures)
    {
        int end = pattern.IndexOf((byte)0);
        _call = call;
        _text = text;
        _pattern = end < 0 ? pattern : pattern[..end];
        _starts = captures[..CapturesMax];
        _lengths = captures[CapturesMax..];
    }

    /// <summary>How many captures the match has.</summary>
    public int Captures { get; private set; }

    /// <summary>Matches the pattern at a place.</summary>
    /// <param name="at">The place.</param>
    /// <param name="from">Where the pattern begins.</param>
    /// <returns>Where the match ends, or <see cref="None"/>.</returns>
    public int MatchAt(int at, int from)
    {
        Captures = 0;
        _depth = 0;
        return Match(at, from);
    }

    /// <summary>A capture of the match; without any, the first is the whole match.</summary>
    public readonly LuaValue Capture(int number, int start, int end)
    {
        if (number >= Captures)
        {
            return number == 0 ? new LuaValue(_text[start..end].ToArray()) : throw _call.Error("invalid capture index");
        }

        return _lengths[number] switch
        {
            Open => throw _call.Error("unfinished capture"),
            Position => new LuaValue((double)(_starts[number] + 1)),
            int length => new LuaValue(_text.Slice(_starts[number], length).ToArray()),
        };
    }

    private int Match(int at, int from)
    {
        if (++_depth > DepthMax || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw _call.Error("pattern too complex");
        }

        _call.Poll();

        int end = MatchSequence(at, from);
        _depth--;
        return end;
    }

    private int MatchSequence(int at, int from)
    {
        while (from < _pattern.Length)
        {
            byte item = _pattern[from];
            byte following = from + 1 < _pattern.Length ? _pattern[from + 1] : (byte)0;
            switch (item)
            {
                case (byte)'(':
                    return following == ')' ? BeginCapture(at, from + 2, Position) : BeginCapture(at, from + 1, Open);
                case (byte)')':
                    return EndCapture(at, from + 1);
                case (byte)'$' when from + 1 == _pattern.Length:
                    return at == _text.Length ? at : None;
                case (byte)'%' when following == 'b':
                    at = MatchBalance(at, from + 2);
                    from += 4;
                    break;
                case (byte)'%' when following == 'f':
                    at = MatchFrontier(at, from + 2);
                    from = ClassEnd(from + 2);
                    break;
                case (byte)'%' when following is >= (byte)'0' and <= (byte)'9':
                    at = MatchCapture(at, following - '1');
                    from += 2;
                    break;
                default:
                    int end = ClassEnd(from);
                    byte repeat = end < _pattern.Length ? _pattern[end] : (byte)0;
                    switch (repeat)
                    {
                        case (byte)'?':
                            if (IsMatch(at, from, end) && Match(at + 1, end + 1) is int longer and not None)
                            {
                                return longer;
                            }

                            from = end + 1;
                            continue;
                        case (byte)'*' or (byte)'+':
                            return MatchMost(at, from, end, repeat == '+' ? 1 : 0);
                        case (byte)'-':
                            return MatchLeast(at, from, end);
                        default:
                            at = IsMatch(at, from, end) ? at + 1 : None;
                            from = end;
                            break;
                    }

                    break;
            }

            if (at == None)
            {
                return None;
            }
        }

        return at;
    }

    private int BeginCapture(int at, int from, int kind)
    {
        if (Captures >= CapturesMax)
        {
            throw _call.Error("too many captures");
        }

        _starts[Captures] = at;
        _lengths[Captures++] = kind;
        int end = Match(at, from);
        if (end == None)
        {
            Captures--;
        }

        return end;
    }

    private int EndCapture(int at, int from)
    {
        int number = Captures - 1;
        while (number >= 0 && _lengths[number] != Open)
        {
            number--;
        }

        if (number < 0)
        {
            throw _call.Error("invalid pattern capture");
        }

        _lengths[number] = at - _starts[number];
        int end = Match(at, from);
        if (end == None)
        {
            _lengths[number] = Open;
        }

        return end;
    }

    private readonly int MatchBalance(int at, int from)
    {
        if (from + 1 >= _pattern.Length)
        {
            throw _call.Error("unbalanced pattern");
        }

        (byte opening, byte closing) = (_pattern[from], _pattern[from + 1]);
        if (at >= _text.Length || _text[at] != opening)
        {
            return None;
        }

        int open = 1;
        while (++at < _text.Length)
        {
            if (_text[at] == closing)
            {
                if (--open == 0)
                {
                    return at + 1;
                }
            }
            else if (_text[at] == opening)
            {
                open++;
            }
        }

        return None;
    }

    private readonly int MatchFrontier(int at, int from)
    {
        if (from >= _pattern.Length || _pattern[from] != '[')
        {
            throw _call.Error("missing '[' after '%f' in pattern");
        }

        int end = ClassEnd(from);
        byte before = at == 0 ? (byte)0 : _text[at - 1];
        byte here = at < _text.Length ? _text[at] : (byte)0;
        return !IsInSet(before, from, end - 1) && IsInSet(here, from, end - 1) ? at : None;
    }

    private readonly int MatchCapture(int at, int number)
    {
        if (number < 0 || number >= Captures || _lengths[number] == Open)
        {
            throw _call.Error("invalid capture index");
        }

        // A position has no bytes that could come again.
        int length = _lengths[number];
        return length >= 0 && _text.Length - at >= length &&
            _text.Slice(_starts[number], length).SequenceEqual(_text.Slice(at, length)) ? at + length : None;
    }

    private int MatchMost(int at, int from, int end, int least)
    {
        int count = 0;
        while (IsMatch(at + count, from, end))
        {
            count++;
        }

        for (; count >= least; count--)
        {
            if (Match(at + count, end + 1) is int found and not None)
            {
                return found;
            }
        }

        return None;
    }

    private int MatchLeast(int at, int from, int end)
    {
        while (true)
        {
            if (Match(at, end + 1) is int found and not None)
            {
                return found;
            }

            if (!IsMatch(at, from, end))
            {
                return None;
            }

            at++;
        }
    }

    private readonly int ClassEnd(int from)
    {
        byte first = _pattern[from++];
        if (first == '%')
        {
            return from < _pattern.Length ? from + 1 : throw _call.Error("malformed pattern (ends with '%')");
        }

        if (first != '[')
        {
            return from;
        }

        if (from < _pattern.Length && _pattern[from] == '^')
        {
            from++;
        }

        do
        {
            if (from >= _pattern.Length)
            {
                throw _call.Error("malformed pattern (missing ']')");
            }

            // A bracket in first place, or behind %, is one of the set.
            if (_pattern[from++] == '%' && from < _pattern.Length)
            {
                from++;
            }
        }
        while (from >= _pattern.Length || _pattern[from] != ']');
        return from + 1;
    }

    private readonly bool IsMatch(int at, int from, int end) => at < _text.Length && _pattern[from] switch
    {
        (byte)'.' => true,
        (byte)'%' => IsInClass(_text[at], _pattern[from + 1]),
        (byte)'[' => IsInSet(_text[at], from, end - 1),
        byte c => c == _text[at],
    };

    private readonly bool IsInSet(byte c, int from, int last)
    {
        bool isPositive = _pattern[from + 1] != '^';
        from = isPositive ? from : from + 1;
        while (++from < last)
        {
            if (_pattern[from] == '%')
            {
                if (IsInClass(c, _pattern[++from]))
                {
                    return isPositive;
                }
            }
            else if (_pattern[from + 1] == '-' && from + 2 < last)
            {
                from += 2;
                if (_pattern[from - 2] <= c && c <= _pattern[from])
                {
                    return isPositive;
                }
            }
            else if (_pattern[from] == c)
            {
                return isPositive;
            }
        }

        return !isPositive;
    }

    private static bool IsInClass(byte c, byte name)
    {
        bool isIn;
        switch (name | 32)
        {
            case 'a':
                isIn = char.IsAsciiLetter((char)c);
                break;
            case 'c':
                isIn = c is < 32 or 127;
                break;
            case 'd':
                isIn = char.IsAsciiDigit((char)c);
                break;
            case 'l':
                isIn = char.IsAsciiLetterLower((char)c);
                break;
            case 'p':
                isIn = c is > 32 and < 127 && !char.IsAsciiLetterOrDigit((char)c);
                break;
            case 's':
                isIn = NumberText.IsBlank(c);
                break;
            case 'u':
                isIn = char.IsAsciiLetterUpper((char)c);
                break;
            case 'w':
                isIn = char.IsAsciiLetterOrDigit((char)c);
                break;
            case 'x':
                isIn = char.IsAsciiHexDigit((char)c);
                break;
            case 'z':
                isIn = c == 0;
                break;
            default:
                return name == c;
        }

        bool isCapital = (name & 32) == 0;
        return isIn != isCapital;
    }
}
