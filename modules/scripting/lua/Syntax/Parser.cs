namespace Marekvs.Lua.Syntax;

/// <summary>Reads the statements of a chunk.</summary>
internal sealed class Parser
{
    private readonly TokenReader _tokens;
    private readonly ExpressionParser _expressions;

    private FunctionScope _scope = new(parent: null, line: 0) { IsVararg = true };
    private int _loops;

    private Parser(byte[] source, string chunk)
    {
        _tokens = new TokenReader(new Lexer(source, chunk));
        _expressions = new ExpressionParser(_tokens, this);
    }

    /// <summary>The function whose body is being read.</summary>
    public FunctionScope Scope => _scope;

    /// <summary>Reads a whole chunk.</summary>
    /// <exception cref="LuaException">It is not written as Lua 5.1 wants it.</exception>
    public static FunctionScope Parse(byte[] source, string chunk)
    {
        var parser = new Parser(source, chunk);
        parser._tokens.Advance();
        parser._scope.Body = parser.ReadBlock();
        return parser._tokens.Is(Token.EndOfFile) ? parser._scope : throw parser._tokens.Expected("<eof>");
    }

    /// <summary>Reads parameters and body of a function.</summary>
    /// <param name="isMethod">Whether it has the parameter <c>self</c>.</param>
    /// <param name="line">Where it began.</param>
    public FunctionBody ReadFunction(bool isMethod, int line)
    {
        int loops = _loops;
        _loops = 0;
        _scope = new FunctionScope(_scope, line);
        ReadParameters(isMethod);
        _scope.Body = ReadBlock();
        _tokens.Close(Token.End, Token.Function, line);
        FunctionScope read = _scope;
        _scope = read.Parent!;
        _loops = loops;
        return new FunctionBody(read, line);
    }

    private void ReadParameters(bool isMethod)
    {
        _tokens.Take('(');
        if (isMethod)
        {
            _scope.Parameters.Add(Declare([.. "self"u8]));
        }

        if (!_tokens.Is(')'))
        {
            do
            {
                if (_tokens.Is(Token.Dots))
                {
                    _tokens.Advance();
                    _scope.IsVararg = true;
                    break;
                }

                if (!_tokens.Is(Token.Name))
                {
                    throw _tokens.Lexer.Error("<name> or '...' expected");
                }

                _scope.Parameters.Add(Declare(_tokens.TakeName()));
            }
            while (_tokens.TryTake(','));
        }

        if (_scope.IsVararg)
        {
            // Lua 5.1 still fills this table of Lua 5.0 where the function does not say "...".
            _scope.Parameters.Add(Declare([.. "arg"u8]));
        }

        _tokens.Take(')');
    }

    private LocalVariable Declare(byte[] name) => _scope.Declare(name) ?? throw _tokens.Lexer.ErrorAt(
        _tokens.Line, _scope.Describe() + " has more than 200 local variables");

    private List<Statement> ReadBlock()
    {
        int mark = _scope.Enter();
        List<Statement> body = ReadStatements();
        _scope.Leave(mark);
        return body;
    }

    /// <summary>Reads statements and leaves their locals visible.</summary>
    private List<Statement> ReadStatements()
    {
        _tokens.Enter();
        var body = new List<Statement>();
        bool isLast = false;
        while (!isLast && _tokens.Current.Token is not
            (Token.End or Token.Else or Token.ElseIf or Token.Until or Token.EndOfFile))
        {
            isLast = _tokens.Current.Token is Token.Return or Token.Break;
            body.Add(ReadStatement());
            _tokens.TryTake(';');
        }

        _tokens.Leave();
        return body;
    }

    private List<Statement> ReadLoop()
    {
        _loops++;
        List<Statement> body = ReadBlock();
        _loops--;
        return body;
    }

    private Statement ReadStatement()
    {
        int line = _tokens.Line;
        Token token = _tokens.Current.Token;
        if (token is Token.If or Token.While or Token.Do or Token.Repeat or Token.For or Token.Function or Token.Local or
            Token.Return or Token.Break)
        {
            _tokens.Advance();
        }

        switch (token)
        {
            case Token.If:
                return ReadIf(line);
            case Token.While:
                Expression condition = _expressions.Read();
                _tokens.Take(Token.Do);
                var loop = new While(condition, ReadLoop(), line);
                _tokens.Close(Token.End, Token.While, line);
                return loop;
            case Token.Do:
                var block = new Block(ReadBlock(), line);
                _tokens.Close(Token.End, Token.Do, line);
                return block;
            case Token.Repeat:
                return ReadRepeat(line);
            case Token.For:
                return ReadFor(line);
            case Token.Function:
                return ReadNamedFunction(line);
            case Token.Local:
                return ReadLocal(line);
            case Token.Return:
                bool isEmpty = _tokens.Is(';') || _tokens.Current.Token is
                    Token.End or Token.Else or Token.ElseIf or Token.Until or Token.EndOfFile;
                return new Return(isEmpty ? [] : _expressions.ReadList(), line);
            case Token.Break:
                return _loops > 0 ? new Break(line) : throw _tokens.Lexer.Error("no loop to break");
            default:
                return ReadAssignmentOrCall(line);
        }
    }

    private If ReadIf(int line)
    {
        var branches = new List<(Expression?, List<Statement>)>();
        Expression condition = _expressions.Read();
        _tokens.Take(Token.Then);
        branches.Add((condition, ReadBlock()));
        while (_tokens.Is(Token.ElseIf))
        {
            _tokens.Advance();
            condition = _expressions.Read();
            _tokens.Take(Token.Then);
            branches.Add((condition, ReadBlock()));
        }

        if (_tokens.Is(Token.Else))
        {
            _tokens.Advance();
            branches.Add((null, ReadBlock()));
        }

        _tokens.Close(Token.End, Token.If, line);
        return new If(branches, line);
    }

    private Repeat ReadRepeat(int line)
    {
        int mark = _scope.Enter();
        _loops++;
        List<Statement> body = ReadStatements();
        _loops--;
        _tokens.Close(Token.Until, Token.Repeat, line);
        Expression condition = _expressions.Read();
        _scope.Leave(mark);
        return new Repeat(body, condition, line);
    }

    private Statement ReadFor(int line)
    {
        int mark = _scope.Enter();
        byte[] name = _tokens.TakeName();
        Statement loop = _tokens.Is('=') ? ReadNumericFor(name, line) : ReadGenericFor(name, line);
        _tokens.Close(Token.End, Token.For, line);
        _scope.Leave(mark);
        return loop;
    }

    private NumericFor ReadNumericFor(byte[] name, int line)
    {
        _tokens.Advance();
        Expression from = _expressions.Read();
        _tokens.Take(',');
        Expression to = _expressions.Read();
        Expression? step = _tokens.TryTake(',') ? _expressions.Read() : null;
        _tokens.Take(Token.Do);
        LocalVariable variable = Declare(name);
        return new NumericFor(variable, from, to, step, ReadLoop(), line);
    }

    private GenericFor ReadGenericFor(byte[] first, int line)
    {
        var names = new List<byte[]> { first };
        while (_tokens.TryTake(','))
        {
            names.Add(_tokens.TakeName());
        }

        if (!_tokens.Is(Token.In))
        {
            throw _tokens.Expected(names.Count == 1 ? "=' or 'in" : "in");
        }

        _tokens.Advance();
        List<Expression> values = _expressions.ReadList();
        _tokens.Take(Token.Do);
        List<LocalVariable> variables = names.ConvertAll(Declare);
        return new GenericFor(variables, values, ReadLoop(), line);
    }

    private Assignment ReadNamedFunction(int line)
    {
        Expression target = _scope.Resolve(_tokens.TakeName(), _tokens.Lexer, line);
        bool isMethod = false;
        while (!isMethod && (_tokens.Is('.') || _tokens.Is(':')))
        {
            isMethod = _tokens.Is(':');
            _tokens.Advance();
            int at = _tokens.Line;
            target = new Member(target, ExpressionParser.Text(_tokens.TakeName(), at), at);
        }

        return new Assignment([target], [ReadFunction(isMethod, line)], line);
    }

    private Statement ReadLocal(int line)
    {
        if (_tokens.Is(Token.Function))
        {
            _tokens.Advance();
            LocalVariable variable = Declare(_tokens.TakeName());
            return new LocalFunction(variable, ReadFunction(isMethod: false, line), line);
        }

        var names = new List<byte[]>();
        do
        {
            names.Add(_tokens.TakeName());
        }
        while (_tokens.TryTake(','));

        // What is declared is visible only behind its own values.
        List<Expression> values = _tokens.TryTake('=') ? _expressions.ReadList() : [];
        return new LocalDeclaration(names.ConvertAll(Declare), values, line);
    }

    private Statement ReadAssignmentOrCall(int line)
    {
        Expression first = _expressions.ReadSuffixed();
        if (first is Invocation call && !_tokens.Is('=') && !_tokens.Is(','))
        {
            return new CallStatement(call, line);
        }

        var targets = new List<Expression> { Assignable(first) };
        while (_tokens.TryTake(','))
        {
            targets.Add(Assignable(_expressions.ReadSuffixed()));
        }

        _tokens.Take('=');
        return new Assignment(targets, _expressions.ReadList(), line);
    }

    private Expression Assignable(Expression target) => target is LocalName or UpvalueName or GlobalName or Member
        ? target
        : throw _tokens.Lexer.Error("unexpected symbol");
}
