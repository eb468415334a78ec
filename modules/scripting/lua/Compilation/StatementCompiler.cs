using Marekvs.Lua.Syntax;

namespace Marekvs.Lua.Compilation;

/// <summary>Compiles statements.</summary>
/// <param name="code">Where to.</param>
/// <param name="expressions">Compiles what they are made of.</param>
/// <param name="owner">The function that they are in.</param>
internal sealed class StatementCompiler(CodeWriter code, ExpressionCompiler expressions, FunctionCompiler owner)
{
    private readonly Stack<List<int>> _breaks = new();

    public void Compile(List<Statement> body)
    {
        int free = code.Free;
        CompileAll(body);
        code.Free = free;
    }

    /// <summary>Compiles statements and leaves their locals where they are.</summary>
    private void CompileAll(List<Statement> body)
    {
        code.GuardDepth();
        foreach (Statement statement in body)
        {
            code.Line = statement.Line;
            Compile(statement);
        }
    }

    private void Compile(Statement statement)
    {
        int free = code.Free;
        switch (statement)
        {
            case LocalDeclaration declaration:
                expressions.Spread(declaration.Values, declaration.Variables.Count);
                Bind(declaration.Variables, free);
                return;
            case LocalFunction function:
                CompileLocalFunction(function);
                return;
            case CallStatement call:
                expressions.Call(call.Call, wanted: 0);
                break;
            case Assignment assignment:
                Compile(assignment);
                break;
            case If branches:
                Compile(branches);
                break;
            case While loop:
                int begin = code.Here;
                List<int> ends = expressions.Conditions.Jumps(loop.Condition, outcome: false);
                code.Free = free;
                CompileLoop(() => Compile(loop.Body), begin, ends);
                break;
            case Repeat loop:
                int top = code.Here;
                CompileRepeat(loop, top);
                break;
            case NumericFor loop:
                Compile(loop);
                break;
            case GenericFor loop:
                Compile(loop);
                break;
            case Block block:
                Compile(block.Body);
                break;
            case Return result:
                Compile(result);
                break;
            case Break:
                _breaks.Peek().Add(code.EmitJump());
                break;
        }

        code.Free = free;
    }

    private void Bind(List<LocalVariable> variables, int first)
    {
        for (int i = 0; i < variables.Count; i++)
        {
            variables[i].Register = first + i;
            if (variables[i].Slot is int slot)
            {
                code.Emit(Opcode.SetSlot, first + i, slot);
                code.Emit(Opcode.LoadNil, first + i, first + i);
            }
            else if (variables[i].IsShared)
            {
                code.Emit(Opcode.MakeCell, first + i);
            }
        }

        code.Free = Math.Max(code.Free, first + variables.Count);
    }

    private void CompileLocalFunction(LocalFunction function)
    {
        if (function.Variable.Slot is int slot)
        {
            owner.Put(slot, function.Body.Scope);
            return;
        }

        int register = code.Take();
        function.Variable.Register = register;
        if (!function.Variable.IsShared)
        {
            expressions.To(function.Body, register);
            return;
        }

        // The function refers to the cell, so that is there first.
        code.Emit(Opcode.LoadNil, register, register);
        code.Emit(Opcode.MakeCell, register);
        int made = expressions.ToNew(function.Body);
        code.Emit(Opcode.SetCell, register, made);
        code.Free = register + 1;
    }

    private void Compile(Assignment assignment)
    {
        if (assignment is { Targets: [LocalName { Variable: { IsShared: false } local }], Values: [var only] })
        {
            expressions.To(only, local.Register);
            return;
        }

        bool isSingle = assignment is { Targets.Count: 1, Values.Count: 1 };
        var places = new (int Table, int Key)[assignment.Targets.Count];
        for (int i = 0; i < places.Length; i++)
        {
            if (assignment.Targets[i] is Member member)
            {
                // Of several targets none may see what another has become.
                places[i] = isSingle
                    ? (expressions.ToAny(member.Table), member.Field is null ? expressions.ToAny(member.Key) : -1)
                    : (expressions.ToNew(member.Table), member.Field is null ? expressions.ToNew(member.Key) : -1);
            }
        }

        if (isSingle)
        {
            int value = expressions.ToAny(assignment.Values[0]);
            Store(assignment.Targets[0], places[0], value);
            return;
        }

        int first = code.Free;
        expressions.Spread(assignment.Values, places.Length);
        for (int i = places.Length - 1; i >= 0; i--)
        {
            Store(assignment.Targets[i], places[i], first + i);
        }
    }

    private void Store(Expression target, (int Table, int Key) place, int value)
    {
        code.Line = target.Line;
        switch (target)
        {
            case VariableName { Variable.Slot: int slot }:
                code.Emit(Opcode.SetSlot, value, slot);
                break;
            case LocalName local:
                code.Emit(local.Variable.IsShared ? Opcode.SetCell : Opcode.Move, local.Variable.Register, value);
                break;
            case UpvalueName upvalue:
                code.Emit(Opcode.SetUpvalue, value, owner.NumberOf(upvalue.Variable));
                break;
            case GlobalName global:
                code.Emit(Opcode.SetGlobal, value, code.Constant(LuaValue.WithHash(global.Name)));
                break;
            case Member { Field: byte[] field } member:
                int set = code.Emit(Opcode.SetField, place.Table, code.Constant(LuaValue.WithHash(field)), value);
                code.Name(set, 0, member.Table);
                break;
            case Member member:
                code.Name(code.Emit(Opcode.SetMember, place.Table, place.Key, value), 0, member.Table);
                break;
        }
    }

    private void Compile(If branches)
    {
        int free = code.Free;
        var ends = new List<int>();
        for (int i = 0; i < branches.Branches.Count; i++)
        {
            (Expression? condition, List<Statement> body) = branches.Branches[i];
            List<int> others = condition is null ? [] : expressions.Conditions.Jumps(condition, outcome: false);
            code.Free = free;
            Compile(body);
            if (i < branches.Branches.Count - 1)
            {
                ends.Add(code.EmitJump());
            }

            code.LandJumps(others);
        }

        code.LandJumps(ends);
    }

    private void CompileLoop(Action body, int begin, List<int> ends)
    {
        _breaks.Push(ends);
        body();
        code.EmitJumpTo(begin, Opcode.JumpBack);
        code.LandJumps(_breaks.Pop());
    }

    private void CompileRepeat(Repeat loop, int begin)
    {
        _breaks.Push([]);
        CompileAll(loop.Body);
        List<int> ends = expressions.Conditions.Jumps(loop.Condition, outcome: true);
        code.EmitJumpTo(begin, Opcode.JumpBack);
        code.LandJumps(ends);
        code.LandJumps(_breaks.Pop());
    }

    private void Compile(NumericFor loop)
    {
        int state = expressions.ToNew(loop.From);
        expressions.ToNew(loop.To);
        expressions.ToNew(loop.Step ?? new Constant(new LuaValue(1.0), loop.Line));
        int variable = code.Take();
        int prepare = code.EmitJump(Opcode.PrepareFor, state);
        int begin = code.Here;
        _breaks.Push([]);
        Bind([loop.Variable], variable);
        Compile(loop.Body);
        code.Line = loop.Line;
        code.LandJump(prepare);
        code.EmitJumpTo(begin, Opcode.StepFor, state);
        code.LandJumps(_breaks.Pop());
    }

    private void Compile(GenericFor loop)
    {
        // Function, state and control; behind them the variables, or for a moment the call.
        int state = code.Free;
        expressions.Spread(loop.Values, 3);
        code.Free = state + 3;
        int variables = code.Take(Math.Max(loop.Variables.Count, 3));
        int enter = code.EmitJump();
        int begin = code.Here;
        _breaks.Push([]);
        Bind(loop.Variables, variables);
        Compile(loop.Body);
        code.Line = loop.Line;
        code.LandJump(enter);
        code.EmitJumpTo(begin, Opcode.CallIterator, state, loop.Variables.Count);
        code.EmitJumpTo(begin, Opcode.StepIterator, state);
        code.LandJumps(_breaks.Pop());
    }

    private void Compile(Return result)
    {
        switch (result.Values)
        {
            case []:
                code.Emit(Opcode.Return, b: 1);
                break;
            case [Invocation call]:
                int function = expressions.Call(call, wanted: -1);
                code.ReplaceLast(Opcode.TailCall);
                code.Emit(Opcode.Return, function);
                break;
            case [var only and not Varargs]:
                code.Emit(Opcode.ReturnOne, expressions.ToAny(only));
                break;
            default:
                int first = code.Free;
                expressions.Spread(result.Values, wanted: -1);
                code.Emit(Opcode.Return, first, result.Values[^1].IsOpen ? 0 : result.Values.Count + 1);
                break;
        }
    }
}
