using Marekvs.Lua.Compilation;

namespace Marekvs.Lua.Syntax;

/// <summary>What has a value.</summary>
/// <param name="line">The line that errors name.</param>
internal abstract class Expression(int line)
{
    public int Line { get; } = line;

    /// <summary>Whether it may give any number of values.</summary>
    public virtual bool IsOpen => false;
}

internal sealed class Constant(LuaValue value, int line) : Expression(line)
{
    public LuaValue Value { get; } = value;
}

/// <summary><c>...</c></summary>
internal sealed class Varargs(int line) : Expression(line)
{
    public override bool IsOpen => true;
}

internal sealed class FunctionBody(FunctionScope scope, int line) : Expression(line)
{
    public FunctionScope Scope { get; } = scope;
}

internal abstract class VariableName(LocalVariable variable, int line) : Expression(line)
{
    public LocalVariable Variable { get; } = variable;
}

internal sealed class LocalName(LocalVariable variable, int line) : VariableName(variable, line);

/// <summary>A local of a function around this one.</summary>
internal sealed class UpvalueName(LocalVariable variable, int line) : VariableName(variable, line);

internal sealed class GlobalName(byte[] name, int line) : Expression(line)
{
    public byte[] Name { get; } = name;
}

/// <summary><c>table[key]</c> or <c>table.key</c></summary>
internal sealed class Member(Expression table, Expression key, int line) : Expression(line)
{
    public Expression Table { get; } = table;

    public Expression Key { get; } = key;

    /// <summary>The key when it is a fixed string.</summary>
    public byte[]? Field => Key is Constant constant ? constant.Value.AsBytes() : null;
}

/// <summary><c>function(arguments)</c> or, with a method, <c>function:method(arguments)</c></summary>
internal sealed class Invocation(Expression function, byte[]? method, List<Expression> arguments, int line) : Expression(line)
{
    public Expression Function { get; } = function;

    public byte[]? Method { get; } = method;

    public List<Expression> Arguments { get; } = arguments;

    public override bool IsOpen => true;
}

internal sealed class Binary(Opcode operation, Expression left, Expression right, int line) : Expression(line)
{
    public Opcode Operation { get; } = operation;

    public Expression Left { get; } = left;

    public Expression Right { get; } = right;

    public bool IsComparison => Operation is >= Opcode.Equal and <= Opcode.GreaterOrEqual;
}

/// <summary><c>and</c>, <c>or</c></summary>
internal sealed class Logical(bool isAnd, Expression left, Expression right, int line) : Expression(line)
{
    public bool IsAnd { get; } = isAnd;

    public Expression Left { get; } = left;

    public Expression Right { get; } = right;
}

internal sealed class Unary(Opcode operation, Expression operand, int line) : Expression(line)
{
    public Opcode Operation { get; } = operation;

    public Expression Operand { get; } = operand;
}

/// <summary>One in parentheses: one value, whatever is inside.</summary>
internal sealed class Parenthesized(Expression inner, int line) : Expression(line)
{
    public Expression Inner { get; } = inner;
}

internal sealed class TableConstructor(List<(Expression? Key, Expression Value)> items, int line) : Expression(line)
{
    public List<(Expression? Key, Expression Value)> Items { get; } = items;
}
