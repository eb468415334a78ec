namespace Marekvs.Modules.Arrays.Expressions;

/// <summary>What a <see cref="State"/> does.</summary>
internal enum StateKind : byte
{
    /// <summary>Takes one of its bytes, and goes on to the next state.</summary>
    Take,

    /// <summary>Goes on at its distance.</summary>
    Jump,

    /// <summary>Goes on at its distance, and to the next state too.</summary>
    Fork,

    /// <summary>This one and the rest go on to the next state at such a place in the text.</summary>
    TextStart,
    TextEnd,
    WordStart,
    WordEnd,
    WordBoundary,
    NoWordBoundary,
}

/// <summary>A state of an <see cref="Automaton"/>. It names others by their distance, so that a row of states means the
/// same wherever it is copied.</summary>
internal readonly record struct State(StateKind Kind, int Distance = 1, ByteSet? Bytes = null);
