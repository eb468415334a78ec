using System.Text;
using Marekvs.Abstractions;

namespace Marekvs.Modules.Arrays.Expressions;

/// <summary>
/// Makes the states of an <see cref="Automaton"/> from an extended regular expression of POSIX, in one pass and without
/// recursion. As in Redis there are also <c>\d \s \w \b \&lt; \&gt; \xFF \Q..\E</c>, <c>(?i)</c>, <c>(?:..)</c> and
/// <c>(?#..)</c>. Only whether something matches is asked, so lazy repetitions are as the others.
/// </summary>
internal sealed class ExpressionCompiler
{
    private readonly ExpressionReader _reader;
    private readonly List<State> _states = [];
    private readonly Stack<Group> _outer = new();
    private Group _group;

    /// <summary>Where the states begin that a repetition would repeat.</summary>
    private int _atom;
    private int _copied;
    private int _captures;
    private int _highestReference = -1;

    private ExpressionCompiler(string text, bool ignoresCase)
    {
        _reader = new ExpressionReader(text);
        _group.IgnoresCase = ignoresCase;
    }

    /// <exception cref="FormatException">Says, in words for the client, why it is no such expression.</exception>
    internal static State[] Compile(ReadOnlySpan<byte> expression, bool ignoresCase) => expression.IsEmpty
        ? throw new FormatException("regular expression is empty")
        : new ExpressionCompiler(Encoding.Latin1.GetString(expression), ignoresCase).Compile();

    private State[] Compile()
    {
        BeginBranch();
        while (!_reader.Rest.IsEmpty)
        {
            Add(_reader.Take());
        }

        EndBranch();
        return _outer.Count > 0 ? throw ExpressionReader.Invalid("Missing ')'")
            : _highestReference > _captures ? throw ExpressionReader.Invalid("Invalid back reference")
            : _highestReference >= 0 ? throw new FormatException("regular expression backreferences are not supported")
            : [.. _states];
    }

    private void Add(char sign)
    {
        switch (sign)
        {
            case '(':
                Open();
                break;
            case ')' when _outer.Count > 0:
                EndBranch();
                (_atom, _group) = (_group.Start, _outer.Pop());
                break;
            case '|':
                Alternate();
                break;
            case '*' or '+' or '?':
                Repeat((sign == '+' ? 1 : 0, sign == '?' ? 1 : null));
                break;
            case '{':
                Repeat(_reader.ReadBounds());
                break;
            case '\\' when _reader.TryTake("Q"):
                while (!_reader.Rest.IsEmpty && !_reader.TryTake(@"\E"))
                {
                    AddAtom(Literal(_reader.Take()));
                }

                break;
            default:
                AddAtom(AtomOf(sign));
                break;
        }
    }

    private void AddAtom(State state)
    {
        _atom = _states.Count;
        _states.Add(state);
    }

    private State AtomOf(char sign) => sign switch
    {
        '^' => new State(StateKind.TextStart),
        '$' => new State(StateKind.TextEnd),
        '.' => Taking((_group.StopsAtLineEnd ? ByteSet.Of('\n') : ByteSet.None).Complement()),
        '[' => Taking(_reader.ReadBrackets(_group.IgnoresCase)),
        '\\' => Escaped(_reader.Take("Trailing backslash")),
        _ => Literal(sign),
    };

    private State Escaped(char sign)
    {
        if (char.IsAsciiDigit(sign))
        {
            _highestReference = Math.Max(_highestReference, sign - '0');
        }

        return sign switch
        {
            '<' => new State(StateKind.WordStart),
            '>' => new State(StateKind.WordEnd),
            'b' => new State(StateKind.WordBoundary),
            'B' => new State(StateKind.NoWordBoundary),
            'd' => Taking(ByteSet.Named("digit")!),
            's' => Taking(ByteSet.Named("space")!),
            'w' => Taking(ByteSet.Word),
            'D' or 'S' or 'W' => Taking(Escaped(char.ToLowerInvariant(sign)).Bytes!.Complement()),
            'x' => Taking(ByteSet.Of(_reader.ReadHexadecimal())),
            'a' => Literal('\a'),
            'e' => Literal('\e'),
            'f' => Literal('\f'),
            'n' => Literal('\n'),
            'r' => Literal('\r'),
            't' => Literal('\t'),
            _ => Taking(ByteSet.Of(sign)),
        };
    }

    private State Literal(char sign) => Taking(_group.IgnoresCase ? ByteSet.Of(sign).InBothCases() : ByteSet.Of(sign));

    private static State Taking(ByteSet bytes) => new(StateKind.Take, Bytes: bytes);

    private void Open()
    {
        Group outer = _group;
        if (!_reader.TryTake("?"))
        {
            _captures++;
        }
        else if (ReadModes() == ')')
        {
            // They hold for the rest of the group that is open.
            _atom = _states.Count;
            return;
        }

        _outer.Push(outer);
        (_group.Start, _group.Exit) = (_states.Count, null);
        BeginBranch();
    }

    /// <returns>The colon or the parenthesis behind them.</returns>
    private char ReadModes()
    {
        bool isOn = true;
        while (true)
        {
            switch (_reader.Take())
            {
                case (':' or ')') and char end:
                    return end;
                case '-':
                    isOn = false;
                    break;
                case 'i':
                    _group.IgnoresCase = isOn;
                    break;
                case 'n':
                    _group.StopsAtLineEnd = isOn;
                    break;
                case '#':
                    while (_reader.Rest is not [')', ..])
                    {
                        _reader.Take();
                    }

                    break;
                case not ('r' or 'U'):
                    throw ExpressionReader.Invalid("Invalid regexp");
            }
        }
    }

    /// <summary>Keeps a place for the fork that another branch would need.</summary>
    private void BeginBranch()
    {
        _group.Branch = _states.Count;
        _states.Add(new State(StateKind.Jump));
        _atom = _states.Count;
    }

    /// <summary>Lets the branch before this one go on where this one does.</summary>
    private void EndBranch()
    {
        if (_group.Exit is int exit)
        {
            _states[exit] = new State(StateKind.Jump, _states.Count - exit);
        }
    }

    private void Alternate()
    {
        EndBranch();
        _group.Exit = _states.Count;
        _states.Add(new State(StateKind.Jump));
        _states[_group.Branch] = new State(StateKind.Fork, _states.Count - _group.Branch);
        BeginBranch();
    }

    /// <summary>Writes the atom out as often as it may come; without a bound, the last one loops.</summary>
    private void Repeat((int Least, int? Most) times)
    {
        if (!_reader.TryTake("?") && _reader.Rest is ['*' or '+', ..])
        {
            throw ExpressionReader.Invalid("Invalid use of repetition operators");
        }

        List<State> atom = _states[_atom..];
        int copies = times.Most ?? Math.Max(times.Least, 1);
        _copied += copies * (atom.Count + 1);
        if (_copied > Limits.RepeatedStatesMax)
        {
            throw ExpressionReader.Invalid("Repetitions make it too large");
        }

        _states.RemoveRange(_atom, atom.Count);
        for (int copy = 0; copy < copies; copy++)
        {
            if (copy >= times.Least)
            {
                _states.Add(new State(StateKind.Fork, (copies - copy) * (atom.Count + 1)));
            }

            _states.AddRange(atom);
        }

        if (times.Most is null)
        {
            _states.Add(new State(StateKind.Fork, -atom.Count));
        }
    }

    /// <summary>An open parenthesis, or the whole expression.</summary>
    /// <param name="Start">Its first state.</param>
    /// <param name="Branch">The first state of the branch that is being read.</param>
    /// <param name="Exit">The jump that ends the branch before, if there is one.</param>
    /// <param name="IgnoresCase">Whether letters stand for both of their cases.</param>
    /// <param name="StopsAtLineEnd">Whether a point takes no line feed.</param>
    private record struct Group(int Start, int Branch, int? Exit, bool IgnoresCase, bool StopsAtLineEnd);
}
