using Marekvs.Lua.Compilation;

namespace Marekvs.Lua.Syntax;

/// <summary>How tightly operators bind, to what is left and right of them.</summary>
internal static class Operators
{
    /// <summary>Of <c>not</c>, <c>#</c> and the minus sign.</summary>
    public const int UnaryPriority = 8;

    private const int Or = 1;
    private const int And = 2;

    /// <summary>The operator that a token is between two operands.</summary>
    /// <returns>Null when it is none; <see cref="Opcode.Test"/> for <c>and</c> and <c>or</c>.</returns>
    public static (Opcode Operation, int Left, int Right)? BinaryOf(in Lexeme lexeme) => lexeme.Token switch
    {
        Token.Or => (Opcode.Test, Or, Or),
        Token.And => (Opcode.Test, And, And),
        Token.Equal => (Opcode.Equal, 3, 3),
        Token.NotEqual => (Opcode.NotEqual, 3, 3),
        Token.LessOrEqual => (Opcode.LessOrEqual, 3, 3),
        Token.GreaterOrEqual => (Opcode.GreaterOrEqual, 3, 3),
        Token.Concatenate => (Opcode.Concatenate, 5, 4),
        Token.Sign => lexeme.Sign switch
        {
            '<' => (Opcode.Less, 3, 3),
            '>' => (Opcode.Greater, 3, 3),
            '+' => (Opcode.Add, 6, 6),
            '-' => (Opcode.Subtract, 6, 6),
            '*' => (Opcode.Multiply, 7, 7),
            '/' => (Opcode.Divide, 7, 7),
            '%' => (Opcode.Modulo, 7, 7),
            '^' => (Opcode.Power, 10, 9),
            _ => null,
        },
        _ => null,
    };

    /// <summary>The operator that a token is in front of an operand.</summary>
    public static Opcode? UnaryOf(in Lexeme lexeme) => lexeme.Token switch
    {
        Token.Not => Opcode.Not,
        Token.Sign when lexeme.Sign == '-' => Opcode.Negate,
        Token.Sign when lexeme.Sign == '#' => Opcode.Length,
        _ => null,
    };
}
