using Marekvs.Lua.Syntax;

namespace Marekvs.Lua.Compilation;

/// <summary>Compiles one function.</summary>
internal sealed class FunctionCompiler
{
    private readonly FunctionScope _scope;
    private readonly string _chunk;
    private readonly string _fullName;
    private readonly CodeWriter _code;
    private readonly StatementCompiler _statements;
    private readonly List<Prototype> _functions = [];
    private readonly List<LuaValue> _slots = [];

    public FunctionCompiler(FunctionScope scope, string chunk, string fullName)
    {
        (_scope, _chunk, _fullName, _code) = (scope, chunk, fullName, new CodeWriter(chunk));
        _statements = new StatementCompiler(_code, new ExpressionCompiler(_code, this), this);
    }

    public Prototype Compile()
    {
        foreach (LocalVariable parameter in _scope.Parameters)
        {
            parameter.Register = _code.Take();
        }

        foreach (LocalVariable parameter in _scope.Parameters.Where(parameter => parameter.IsShared))
        {
            _code.Emit(Opcode.MakeCell, parameter.Register);
        }

        if (_scope.Parent is null)
        {
            AssignSlots();
        }

        _statements.Compile(_scope.Body);
        _code.Emit(Opcode.Return, b: 1);
        bool hasArgumentTable = _scope is { IsVararg: true, Parent: not null };
        return new Prototype
        {
            Code = _code.Code,
            Lines = _code.Lines,
            Constants = _code.Constants,
            Functions = [.. _functions],
            Upvalues = [.. CellsOf(_scope).Select(SourceOf)],
            Slots = [.. _slots],
            SlotsUsed = [.. Enumerable.Range(0, _slots.Count), .. _scope.Upvalues.Select(upvalue => upvalue.Slot).OfType<int>()],
            Names = _code.Names,
            Parameters = _scope.Parameters.Count - (hasArgumentTable ? 1 : 0),
            Registers = _code.Registers + 2,
            IsVararg = _scope.IsVararg,
            ArgumentTable = (hasArgumentTable, hasArgumentTable && !_scope.UsesDots),
            Chunk = _chunk,
            Source = _fullName,
        };
    }

    /// <summary>Compiles a function inside this one.</summary>
    /// <returns>Its number.</returns>
    public int Add(FunctionScope scope)
    {
        _functions.Add(Compile(scope));
        return _functions.Count - 1;
    }

    /// <summary>Compiles a function that a slot holds from the beginning.</summary>
    public void Put(int slot, FunctionScope scope) => _slots[slot] = new LuaValue((object)Compile(scope));

    /// <summary>Which of the function's cells a variable from outside is.</summary>
    public int NumberOf(LocalVariable upvalue) => CellsOf(_scope).IndexOf(upvalue);

    private static List<LocalVariable> CellsOf(FunctionScope scope) => scope.Upvalues.FindAll(static upvalue => upvalue.Slot is null);

    private Prototype Compile(FunctionScope scope) => new FunctionCompiler(scope, _chunk, _fullName).Compile();

    private (bool IsLocal, int Index) SourceOf(LocalVariable upvalue) =>
        CellsOf(_scope.Parent!).IndexOf(upvalue) is >= 0 and int handedOn ? (false, handedOn) : (true, upvalue.Register);

    private void AssignSlots()
    {
        IEnumerable<LocalVariable> variables = _scope.Body.SelectMany(static statement => statement switch
        {
            LocalDeclaration declaration => declaration.Variables.FindAll(static variable => variable.IsShared),
            LocalFunction function => [function.Variable],
            _ => [],
        });
        foreach (LocalVariable variable in variables)
        {
            (variable.Slot, variable.IsShared) = (_slots.Count, true);
            _slots.Add(LuaValue.Nil);
        }

        if (_slots.Count > 0)
        {
            _code.Emit(Opcode.MakeSlots, _code.Take());
        }
    }
}
