using Marekvs.Lua.Syntax;

namespace Marekvs.Lua.Compilation;

/// <summary>Compiles conditions into jumps.</summary>
/// <param name="code">Where to.</param>
/// <param name="expressions">Compiles what is compared.</param>
internal sealed class ConditionCompiler(CodeWriter code, ExpressionCompiler expressions)
{
    /// <summary>Emits jumps that are taken when a condition has an outcome; else the code goes on.</summary>
    /// <returns>The jumps, whose target the caller sets.</returns>
    public List<int> Jumps(Expression condition, bool outcome)
    {
        code.GuardDepth();
        int free = code.Free;
        List<int> jumps = condition switch
        {
            Parenthesized { Inner: not Varargs } parenthesized => Jumps(parenthesized.Inner, outcome),
            Unary { Operation: Opcode.Not } negation => Jumps(negation.Operand, !outcome),
            Constant constant => constant.Value.IsFalse != outcome ? [code.EmitJump()] : [],
            Logical logical => JumpsOf(logical, outcome),
            Binary { Operation: Opcode.Equal or Opcode.NotEqual } equality => [CompareEqual(equality, outcome)],
            Binary { IsComparison: true } comparison => [Compare(comparison, outcome)],
            _ => [code.EmitJump(Opcode.Test, expressions.ToAny(condition), outcome: outcome)],
        };
        code.Free = free;
        return jumps;
    }

    /// <summary>The operands of a chain of the same word, which is as long as somebody's generator makes it.</summary>
    public static List<Expression> OperandsOf(Logical logical)
    {
        var operands = new List<Expression>();
        Expression left = logical;
        while (left is Logical chained && chained.IsAnd == logical.IsAnd)
        {
            operands.Add(chained.Right);
            left = chained.Left;
        }

        operands.Add(left);
        operands.Reverse();
        return operands;
    }

    private List<int> JumpsOf(Logical logical, bool outcome)
    {
        List<Expression> operands = OperandsOf(logical);
        var jumps = new List<int>();
        if (logical.IsAnd != outcome)
        {
            // One operand alone decides.
            operands.ForEach(operand => jumps.AddRange(Jumps(operand, outcome)));
            return jumps;
        }

        var others = new List<int>();
        foreach (Expression operand in operands[..^1])
        {
            others.AddRange(Jumps(operand, !outcome));
        }

        jumps = Jumps(operands[^1], outcome);
        code.LandJumps(others);
        return jumps;
    }

    private int CompareEqual(Binary equality, bool outcome)
    {
        bool jumps = outcome == (equality.Operation == Opcode.Equal);
        (Expression left, Expression right) = (equality.Left, equality.Right);
        if (left is Constant && right is not Constant)
        {
            (left, right) = (right, left);
        }

        int first = expressions.ToAny(left);
        if (right is Constant constant)
        {
            code.Line = equality.Line;
            return code.EmitJump(Opcode.JumpEqualConstant, first, code.Constant(constant.Value), jumps);
        }

        int second = expressions.ToAny(right);
        code.Line = equality.Line;
        return code.EmitJump(Opcode.JumpEqual, first, second, jumps);
    }

    private int Compare(Binary comparison, bool outcome)
    {
        bool isGreater = comparison.Operation is Opcode.Greater or Opcode.GreaterOrEqual;
        bool orEqual = comparison.Operation is Opcode.LessOrEqual or Opcode.GreaterOrEqual;
        if (comparison.Right is Constant { Value.IsNumber: true } right)
        {
            return CompareConstant(comparison.Left, right, isGreater, orEqual);
        }

        if (comparison.Left is Constant { Value.IsNumber: true } left)
        {
            return CompareConstant(comparison.Right, left, !isGreater, orEqual);
        }

        int first = expressions.ToAny(comparison.Left);
        int second = expressions.ToAny(comparison.Right);
        code.Line = comparison.Line;
        (first, second) = isGreater ? (second, first) : (first, second);
        return code.EmitJump(orEqual ? Opcode.JumpLessOrEqual : Opcode.JumpLess, first, second, outcome);

        int CompareConstant(Expression other, Constant constant, bool greater, bool equal)
        {
            int register = expressions.ToAny(other);
            code.Line = comparison.Line;
            Opcode operation = (greater, equal) switch
            {
                (true, true) => Opcode.JumpGreaterOrEqualConstant,
                (true, false) => Opcode.JumpGreaterConstant,
                (false, true) => Opcode.JumpLessOrEqualConstant,
                _ => Opcode.JumpLessConstant,
            };
            return code.EmitJump(operation, register, code.Constant(constant.Value), outcome);
        }
    }
}
