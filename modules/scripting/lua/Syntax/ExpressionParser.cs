using Marekvs.Lua.Compilation;

namespace Marekvs.Lua.Syntax;

/// <summary>Reads expressions.</summary>
/// <param name="tokens">The tokens.</param>
/// <param name="parser">Who reads the bodies of functions.</param>
internal sealed class ExpressionParser(TokenReader tokens, Parser parser)
{
    public static Constant Text(byte[] text, int line) => new(LuaValue.WithHash(text), line);

    /// <summary>Reads as far as operators bind tighter than a limit.</summary>
    public Expression Read(int limit = 0)
    {
        tokens.Enter();
        int line = tokens.Line;
        Expression left;
        if (Operators.UnaryOf(tokens.Current) is Opcode unary)
        {
            tokens.Advance();
            Expression operand = Read(Operators.UnaryPriority);
            left = unary == Opcode.Negate && operand is Constant { Value.IsNumber: true } number
                ? new Constant(new LuaValue(-number.Value.AsNumber), line)
                : new Unary(unary, operand, line);
        }
        else
        {
            left = ReadSimple();
        }

        while (Operators.BinaryOf(tokens.Current) is var (operation, binds, right) && binds > limit)
        {
            int at = tokens.Line;
            bool isAnd = tokens.Is(Token.And);
            tokens.Advance();
            Expression operand = Read(right);
            left = operation == Opcode.Test
                ? new Logical(isAnd, left, operand, at)
                : new Binary(operation, left, operand, at);
        }

        tokens.Leave();
        return left;
    }

    public List<Expression> ReadList()
    {
        var list = new List<Expression>();
        do
        {
            list.Add(Read());
        }
        while (tokens.TryTake(','));
        return list;
    }

    /// <summary>Reads a name or what is in parentheses, and the members and calls behind it.</summary>
    public Expression ReadSuffixed()
    {
        Expression expression = ReadPrimary();
        while (true)
        {
            int line = tokens.Line;
            if (tokens.TryTake('.'))
            {
                expression = new Member(expression, Text(tokens.TakeName(), line), line);
            }
            else if (tokens.TryTake('['))
            {
                Expression key = Read();
                tokens.Take(']');
                expression = new Member(expression, key, line);
            }
            else if (tokens.TryTake(':'))
            {
                byte[] method = tokens.TakeName();
                expression = new Invocation(expression, method, ReadArguments(), line);
            }
            else if (tokens.Is(Token.Text) || tokens.Is('(') || tokens.Is('{'))
            {
                expression = new Invocation(expression, method: null, ReadArguments(), line);
            }
            else
            {
                return expression;
            }
        }
    }

    private Expression ReadPrimary()
    {
        int line = tokens.Line;
        if (tokens.Is(Token.Name))
        {
            Expression name = parser.Scope.Resolve(tokens.Current.Text!, tokens.Lexer, line);
            tokens.Advance();
            return name;
        }

        if (!tokens.TryTake('('))
        {
            throw tokens.Lexer.Error("unexpected symbol");
        }

        Expression inner = Read();
        tokens.Close(')', '(', line);
        return inner is Constant ? inner : new Parenthesized(inner, line);
    }

    private Expression ReadSimple()
    {
        Lexeme lexeme = tokens.Current;
        int line = lexeme.Line;
        switch (lexeme.Token)
        {
            case Token.Number:
                return Take(new LuaValue(lexeme.Number));
            case Token.Text:
                return Take(LuaValue.WithHash(lexeme.Text!));
            case Token.Nil:
                return Take(LuaValue.Nil);
            case Token.True or Token.False:
                return Take(LuaValue.FromBoolean(lexeme.Token == Token.True));
            case Token.Dots:
                if (!parser.Scope.IsVararg)
                {
                    throw tokens.Lexer.Error("cannot use '...' outside a vararg function");
                }

                parser.Scope.UsesDots = true;
                tokens.Advance();
                return new Varargs(line);
            case Token.Function:
                tokens.Advance();
                return parser.ReadFunction(isMethod: false, line);
            default:
                return tokens.Is('{') ? ReadTable() : ReadSuffixed();
        }

        Constant Take(in LuaValue value)
        {
            tokens.Advance();
            return new Constant(value, line);
        }
    }

    private List<Expression> ReadArguments()
    {
        int line = tokens.Line;
        if (tokens.Is(Token.Text))
        {
            Constant text = Text(tokens.Current.Text!, line);
            tokens.Advance();
            return [text];
        }

        if (tokens.Is('{'))
        {
            return [ReadTable()];
        }

        if (!tokens.Is('('))
        {
            throw tokens.Lexer.Error("function arguments expected");
        }

        if (line != tokens.Lexer.LastLine)
        {
            throw tokens.Lexer.Error("ambiguous syntax (function call x new statement)");
        }

        tokens.Advance();
        List<Expression> arguments = tokens.Is(')') ? [] : ReadList();
        tokens.Close(')', '(', line);
        return arguments;
    }

    private TableConstructor ReadTable()
    {
        int line = tokens.Line;
        tokens.Take('{');
        var items = new List<(Expression?, Expression)>();
        while (!tokens.Is('}'))
        {
            items.Add(ReadItem());
            if (!tokens.TryTake(',') && !tokens.TryTake(';'))
            {
                break;
            }
        }

        tokens.Close('}', '{', line);
        return new TableConstructor(items, line);
    }

    private (Expression? Key, Expression Value) ReadItem()
    {
        if (tokens.Is(Token.Name) && TokenReader.IsSign(tokens.Lexer.Peek(), '='))
        {
            Constant name = Text(tokens.TakeName(), tokens.Line);
            tokens.Advance();
            return (name, Read());
        }

        if (!tokens.TryTake('['))
        {
            return (null, Read());
        }

        Expression key = Read();
        tokens.Take(']');
        tokens.Take('=');
        return (key, Read());
    }
}
