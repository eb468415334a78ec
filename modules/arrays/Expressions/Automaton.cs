namespace Marekvs.Modules.Arrays.Expressions;

/// <summary>
/// Looks for a regular expression in texts, by Thompson's method: it is in all the states at once that the bytes so far
/// can lead to, and never goes back. So the time is at most states times bytes, whatever the expression.
/// </summary>
/// <param name="states">It begins in the first; to get behind the last is a match.</param>
internal sealed class Automaton(State[] states)
{
    /// <summary>The round in which each state was entered last; there is one for each place of each text.</summary>
    private readonly long[] _entered = new long[states.Length];
    private Stack<int> _here = new();
    private Stack<int> _next = new();
    private long _round;

    internal bool IsFoundIn(ReadOnlySpan<byte> text)
    {
        _here.Clear();
        _next.Clear();
        for (int at = 0; at <= text.Length; at++)
        {
            // A match may begin anywhere.
            _here.Push(0);
            _round++;
            while (_here.TryPop(out int number))
            {
                if (number == states.Length)
                {
                    return true;
                }

                if (_entered[number] != _round)
                {
                    _entered[number] = _round;
                    Enter(number, text, at);
                }
            }

            (_here, _next) = (_next, _here);
        }

        return false;
    }

    private static bool MayPass(StateKind kind, ReadOnlySpan<byte> text, int at) => kind switch
    {
        StateKind.TextStart => at == 0,
        StateKind.TextEnd => at == text.Length,
        StateKind.WordStart => !IsWord(text, at - 1) && IsWord(text, at),
        StateKind.WordEnd => IsWord(text, at - 1) && !IsWord(text, at),
        StateKind.WordBoundary => IsBoundary(text, at),
        StateKind.NoWordBoundary => !IsBoundary(text, at),
        _ => true,
    };

    private static bool IsBoundary(ReadOnlySpan<byte> text, int at) =>
        at == 0 || at == text.Length || IsWord(text, at - 1) != IsWord(text, at);

    private static bool IsWord(ReadOnlySpan<byte> text, int at) =>
        (uint)at < text.Length && ByteSet.Word.Contains(text[at]);

    private void Enter(int number, ReadOnlySpan<byte> text, int at)
    {
        State state = states[number];
        if (state.Bytes is { } bytes)
        {
            if (at < text.Length && bytes.Contains(text[at]))
            {
                _next.Push(number + 1);
            }
        }
        else if (MayPass(state.Kind, text, at))
        {
            _here.Push(number + state.Distance);
            if (state.Kind == StateKind.Fork)
            {
                _here.Push(number + 1);
            }
        }
    }
}
