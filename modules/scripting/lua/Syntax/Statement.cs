namespace Marekvs.Lua.Syntax;

/// <summary>What is done.</summary>
/// <param name="line">The line on which it begins.</param>
internal abstract class Statement(int line)
{
    public int Line { get; } = line;
}

internal sealed class CallStatement(Invocation call, int line) : Statement(line)
{
    public Invocation Call { get; } = call;
}

internal sealed class Assignment(List<Expression> targets, List<Expression> values, int line) : Statement(line)
{
    public List<Expression> Targets { get; } = targets;

    public List<Expression> Values { get; } = values;
}

internal sealed class LocalDeclaration(List<LocalVariable> variables, List<Expression> values, int line) : Statement(line)
{
    public List<LocalVariable> Variables { get; } = variables;

    public List<Expression> Values { get; } = values;
}

/// <summary><c>local function</c>: the function sees its own name.</summary>
internal sealed class LocalFunction(LocalVariable variable, FunctionBody body, int line) : Statement(line)
{
    public LocalVariable Variable { get; } = variable;

    public FunctionBody Body { get; } = body;
}

/// <summary>Conditions with their blocks; the last block may have none.</summary>
internal sealed class If(List<(Expression? Condition, List<Statement> Body)> branches, int line) : Statement(line)
{
    public List<(Expression? Condition, List<Statement> Body)> Branches { get; } = branches;
}

internal sealed class While(Expression condition, List<Statement> body, int line) : Statement(line)
{
    public Expression Condition { get; } = condition;

    public List<Statement> Body { get; } = body;
}

/// <summary><c>repeat</c>: the condition sees the locals of the body.</summary>
internal sealed class Repeat(List<Statement> body, Expression condition, int line) : Statement(line)
{
    public Expression Condition { get; } = condition;

    public List<Statement> Body { get; } = body;
}

internal sealed class NumericFor(
    LocalVariable variable, Expression from, Expression to, Expression? step, List<Statement> body, int line) : Statement(line)
{
    public LocalVariable Variable { get; } = variable;

    public Expression From { get; } = from;

    public Expression To { get; } = to;

    public Expression? Step { get; } = step;

    public List<Statement> Body { get; } = body;
}

internal sealed class GenericFor(
    List<LocalVariable> variables, List<Expression> values, List<Statement> body, int line) : Statement(line)
{
    public List<LocalVariable> Variables { get; } = variables;

    public List<Expression> Values { get; } = values;

    public List<Statement> Body { get; } = body;
}

internal sealed class Block(List<Statement> body, int line) : Statement(line)
{
    public List<Statement> Body { get; } = body;
}

internal sealed class Return(List<Expression> values, int line) : Statement(line)
{
    public List<Expression> Values { get; } = values;
}

internal sealed class Break(int line) : Statement(line);
