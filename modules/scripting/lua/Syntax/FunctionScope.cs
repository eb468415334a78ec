namespace Marekvs.Lua.Syntax;

/// <summary>A local variable. Where a function inside uses it, it lives in a cell that both share, or in a slot.</summary>
internal sealed class LocalVariable(byte[] name)
{
    public byte[] Name { get; } = name;

    /// <summary>Whether it lives in a cell or a slot, and not in its register.</summary>
    public bool IsShared { get; set; }

    /// <summary>Where the compiler keeps it.</summary>
    public int Register { get; set; }

    /// <summary>Its place in <see cref="Compilation.Prototype.Slots"/>, if it has one.</summary>
    public int? Slot { get; set; }
}

/// <summary>A function as the parser reads it: its parameters, what is visible at the moment, what it takes from outside.
/// </summary>
internal sealed class FunctionScope(FunctionScope? parent, int line)
{
    private const int UpvaluesMax = 60;
    private const int LocalsMax = 200;

    private readonly List<LocalVariable> _visible = [];

    public FunctionScope? Parent { get; } = parent;

    public int Line { get; } = line;

    public List<LocalVariable> Parameters { get; } = [];

    /// <summary>Locals of the functions around that it uses, or hands on.</summary>
    public List<LocalVariable> Upvalues { get; } = [];

    public List<Statement> Body { get; set; } = [];

    public bool IsVararg { get; set; }

    /// <summary>Whether the function says <c>...</c>; if not, it finds what is left over in the table <c>arg</c>.</summary>
    public bool UsesDots { get; set; }

    /// <summary>How many locals are visible; to be given to <see cref="Leave"/> later.</summary>
    public int Enter() => _visible.Count;

    public void Leave(int mark) => _visible.RemoveRange(mark, _visible.Count - mark);

    /// <summary>Makes a local visible.</summary>
    /// <returns>The variable, or null when there are too many.</returns>
    public LocalVariable? Declare(byte[] name)
    {
        var variable = new LocalVariable(name);
        _visible.Add(variable);
        return _visible.Count > LocalsMax ? null : variable;
    }

    /// <summary>What a name means here.</summary>
    /// <exception cref="LuaException">Too many variables are taken from outside.</exception>
    public Expression Resolve(byte[] name, Lexer lexer, int line)
    {
        if (FindLocal(name) is LocalVariable local)
        {
            return new LocalName(local, line);
        }

        return FindUpvalue(name, lexer) is { } upvalue ? new UpvalueName(upvalue, line) : new GlobalName(name, line);
    }

    /// <summary>The function as errors name it.</summary>
    public string Describe() => Parent is null ? "main function" : $"function at line {Line}";

    private LocalVariable? FindLocal(byte[] name) =>
        _visible.FindLast(variable => variable.Name.AsSpan().SequenceEqual(name));

    private LocalVariable? FindUpvalue(byte[] name, Lexer lexer)
    {
        LocalVariable? known = Upvalues.Find(upvalue => upvalue.Name.AsSpan().SequenceEqual(name));
        if (known is not null || (Parent?.FindLocal(name) ?? Parent?.FindUpvalue(name, lexer)) is not { } outer)
        {
            return known;
        }

        if (Upvalues.Count >= UpvaluesMax)
        {
            throw lexer.ErrorAt(lexer.Current.Line, $"function at line {Line} has more than {UpvaluesMax} upvalues");
        }

        outer.IsShared = true;
        Upvalues.Add(outer);
        return outer;
    }
}
