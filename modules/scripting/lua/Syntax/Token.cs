namespace Marekvs.Lua.Syntax;

/// <summary>Kinds of tokens. The words of the language come first, in the order of <see cref="Words.All"/>.</summary>
internal enum Token : byte
{
    And,
    Break,
    Do,
    Else,
    ElseIf,
    End,
    False,
    For,
    Function,
    If,
    In,
    Local,
    Nil,
    Not,
    Or,
    Repeat,
    Return,
    Then,
    True,
    Until,
    While,
    Concatenate,
    Dots,
    Equal,
    GreaterOrEqual,
    LessOrEqual,
    NotEqual,
    Number,
    Name,
    Text,
    EndOfFile,

    /// <summary>A character that stands for itself.</summary>
    Sign,
}
