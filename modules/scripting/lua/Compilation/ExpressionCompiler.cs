using Marekvs.Lua.Syntax;

namespace Marekvs.Lua.Compilation;

/// <summary>Compiles expressions into registers.</summary>
internal sealed class ExpressionCompiler
{
    private const int ElementsAtOnce = 50;
    private const int FieldsAtOnce = 15 << 12;

    private readonly CodeWriter _code;
    private readonly FunctionCompiler _function;

    public ExpressionCompiler(CodeWriter code, FunctionCompiler function)
    {
        (_code, _function) = (code, function);
        Conditions = new ConditionCompiler(code, this);
    }

    public ConditionCompiler Conditions { get; }

    /// <summary>Brings a value into some register: its own when it is a local, else the next free one.</summary>
    public int ToAny(Expression expression) => expression switch
    {
        LocalName { Variable: { IsShared: false } variable } => variable.Register,
        Parenthesized parenthesized => ToAny(parenthesized.Inner),
        _ => ToNew(expression),
    };

    /// <summary>Brings a value into the next free register.</summary>
    public int ToNew(Expression expression)
    {
        if (expression is Invocation call)
        {
            return Call(call, wanted: 1);
        }

        int register = _code.Take();
        To(expression, register, isFresh: true);
        return register;
    }

    /// <summary>Brings the values of a list into the next free registers.</summary>
    /// <param name="list">The list.</param>
    /// <param name="wanted">How many; the last gives what is missing. Less than 0: all, up to the top.</param>
    public void Spread(List<Expression> list, int wanted)
    {
        for (int i = 0; i < list.Count; i++)
        {
            int left = wanted < 0 ? -1 : Math.Max(wanted - i, 0);
            if (i == list.Count - 1 && list[i].IsOpen && left != 1)
            {
                SpreadLast(list[i], left);
                return;
            }

            int free = _code.Free;
            ToNew(list[i]);
            if (left == 0)
            {
                _code.Free = free;
            }
        }

        if (wanted > list.Count)
        {
            int first = _code.Take(wanted - list.Count);
            _code.Emit(Opcode.LoadNil, first, _code.Free - 1);
        }
    }

    /// <summary>Emits a call.</summary>
    /// <param name="call">The call.</param>
    /// <param name="wanted">How many results; less than 0: all, up to the top.</param>
    /// <returns>The register of the first result.</returns>
    public int Call(Invocation call, int wanted)
    {
        _code.GuardDepth();
        int function;
        int given = call.Arguments.Count + 1;
        if (call.Method is byte[] method)
        {
            function = _code.Take(2);
            int self = ToAny(call.Function);
            _code.Line = call.Line;
            int get = _code.Emit(Opcode.GetMethod, function, self, _code.Constant(LuaValue.WithHash(method)));
            _code.Name(get, 0, call.Function);
            _code.Free = function + 2;
            given++;
        }
        else
        {
            function = ToNew(call.Function);
            _code.Free = function + 1;
        }

        Spread(call.Arguments, wanted: -1);
        _code.Line = call.Line;
        bool isOpen = call.Arguments.Count > 0 && call.Arguments[^1].IsOpen;
        int at = _code.Emit(Opcode.Call, function, isOpen ? 0 : given, wanted + 1);
        _code.Name(at, 0, call.Method is null ? call.Function : call);
        _code.Free = function + 1;
        return function;
    }

    /// <summary>Brings a value into a register.</summary>
    /// <param name="expression">The value.</param>
    /// <param name="register">Where to.</param>
    /// <param name="isFresh">Whether nothing needs what is there, so that parts of the value may be kept there.</param>
    public void To(Expression expression, int register, bool isFresh = false)
    {
        _code.GuardDepth();
        int free = _code.Free;
        _code.Line = expression.Line;
        switch (expression)
        {
            case Constant { Value.IsNil: true }:
                _code.Emit(Opcode.LoadNil, register, register);
                break;
            case Constant constant:
                _code.Emit(Opcode.LoadConstant, register, _code.Constant(constant.Value));
                break;
            case Varargs:
                _code.Emit(Opcode.LoadVarargs, register, 2);
                break;
            case FunctionBody body:
                int function = _function.Add(body.Scope);
                _code.Emit(Opcode.MakeClosure, register, function);
                break;
            case VariableName { Variable.Slot: int slot }:
                _code.Emit(Opcode.GetSlot, register, slot);
                break;
            case LocalName { Variable: var variable }:
                MoveLocal(variable, register);
                break;
            case UpvalueName upvalue:
                _code.Emit(Opcode.GetUpvalue, register, _function.NumberOf(upvalue.Variable));
                break;
            case GlobalName global:
                _code.Emit(Opcode.GetGlobal, register, _code.Constant(LuaValue.WithHash(global.Name)));
                break;
            case Member member:
                To(member, register, isFresh);
                break;
            case Parenthesized parenthesized:
                To(parenthesized.Inner, register, isFresh);
                break;
            case Invocation call:
                Move(register, Call(call, wanted: 1));
                break;
            case Logical logical:
                To(logical, register, isFresh);
                break;
            case TableConstructor table:
                To(table, register, isFresh);
                break;
            case Unary { Operation: Opcode.Not } or Binary { IsComparison: true }:
                ToBoolean(expression, register);
                break;
            case Unary unary:
                int operand = ToEither(unary.Operand, register, isFresh);
                _code.Line = unary.Line;
                _code.Name(_code.Emit(unary.Operation, register, operand), 0, unary.Operand);
                break;
            case Binary { Operation: Opcode.Concatenate } concatenation:
                Concatenate(concatenation, register);
                break;
            case Binary arithmetic:
                Calculate(arithmetic, register, isFresh);
                break;
        }

        _code.Free = free;
    }

    private void SpreadLast(Expression last, int wanted)
    {
        int first = _code.Free;
        if (last is Invocation call)
        {
            Call(call, wanted);
        }
        else if (wanted != 0)
        {
            _code.Take(Math.Max(wanted, 1));
            _code.Emit(Opcode.LoadVarargs, first, wanted + 1);
        }

        _code.Free = first;
        if (wanted > 0)
        {
            _code.Take(wanted);
        }
    }

    private void Move(int to, int from)
    {
        if (to != from)
        {
            _code.Emit(Opcode.Move, to, from);
        }
    }

    private void MoveLocal(LocalVariable variable, int register)
    {
        if (variable.IsShared)
        {
            _code.Emit(Opcode.GetCell, register, variable.Register);
        }
        else
        {
            Move(register, variable.Register);
        }
    }

    /// <summary>Like <see cref="ToAny"/>, but in a register that is free to be used where a new one would be taken.</summary>
    private int ToEither(Expression expression, int register, bool isFresh)
    {
        if (!isFresh || expression is Invocation or LocalName { Variable.IsShared: false })
        {
            return ToAny(expression);
        }

        To(expression, register, isFresh);
        return register;
    }

    private void To(Member member, int register, bool isFresh)
    {
        int table = ToEither(member.Table, register, isFresh);
        int at;
        if (member.Field is byte[] field)
        {
            _code.Line = member.Line;
            at = _code.Emit(Opcode.GetField, register, table, _code.Constant(LuaValue.WithHash(field)));
        }
        else if (member.Key is Constant { Value: { IsNumber: true, AsNumber: double position } } && position == (int)position)
        {
            _code.Line = member.Line;
            at = _code.Emit(Opcode.GetElement, register, table, (int)position);
        }
        else
        {
            int key = ToAny(member.Key);
            _code.Line = member.Line;
            at = _code.Emit(Opcode.GetMember, register, table, key);
        }

        _code.Name(at, 0, member.Table);
    }

    private void To(Logical logical, int register, bool isFresh)
    {
        int result = isFresh ? register : _code.Take();
        List<Expression> operands = ConditionCompiler.OperandsOf(logical);
        var ends = new List<int>();
        var wrong = new List<int>();
        foreach (Expression operand in operands[..^1])
        {
            if (logical.IsAnd && operand is Binary { IsComparison: true })
            {
                wrong.AddRange(Conditions.Jumps(operand, outcome: false));
            }
            else
            {
                To(operand, result, isFresh: true);
                ends.Add(_code.EmitJump(Opcode.Test, result, outcome: !logical.IsAnd));
            }
        }

        To(operands[^1], result, isFresh: true);
        if (wrong.Count > 0)
        {
            ends.Add(_code.EmitJump());
            _code.LandJumps(wrong);
            _code.Emit(Opcode.LoadConstant, result, _code.Constant(LuaValue.FromBoolean(false)));
        }

        _code.LandJumps(ends);
        Move(register, result);
    }

    private void ToBoolean(Expression expression, int register)
    {
        List<int> isTrue = Conditions.Jumps(expression, outcome: true);
        _code.Emit(Opcode.LoadConstant, register, _code.Constant(LuaValue.FromBoolean(false)));
        int end = _code.EmitJump();
        _code.LandJumps(isTrue);
        _code.Emit(Opcode.LoadConstant, register, _code.Constant(LuaValue.FromBoolean(true)));
        _code.LandJump(end);
    }

    private void Concatenate(Binary concatenation, int register)
    {
        // a .. (b .. c) is one instruction over registers side by side.
        var operands = new List<Expression>();
        Expression rest = concatenation;
        while (rest is Binary { Operation: Opcode.Concatenate } next)
        {
            operands.Add(next.Left);
            rest = next.Right;
        }

        operands.Add(rest);
        int first = _code.Free;
        operands.ForEach(operand => ToNew(operand));
        _code.Line = concatenation.Line;
        int at = _code.Emit(Opcode.Concatenate, register, first, operands.Count);
        for (int i = 0; i < operands.Count; i++)
        {
            _code.Name(at, i, operands[i]);
        }
    }

    /// <summary>Compiles a chain such as a + b - c from the left, without a level of recursion for each link.</summary>
    private void Calculate(Binary arithmetic, int register, bool isFresh)
    {
        var links = new Stack<Binary>();
        Expression left = arithmetic;
        while (left is Binary { IsComparison: false, Operation: not Opcode.Concatenate } link)
        {
            links.Push(link);
            left = link.Left;
        }

        int between = isFresh || links.Count == 1 ? register : _code.Take();
        int value = ToEither(left, between, isFresh || links.Count > 1);
        int free = _code.Free;
        while (links.TryPop(out Binary? link))
        {
            int target = links.Count == 0 ? register : between;
            int at;
            if (link.Right is Constant { Value.IsNumber: true } constant && link.Operation != Opcode.Power)
            {
                _code.Line = link.Line;
                Opcode operation = link.Operation - Opcode.Add + Opcode.AddConstant;
                at = _code.Emit(operation, target, value, _code.Constant(constant.Value));
            }
            else
            {
                int right = ToAny(link.Right);
                _code.Line = link.Line;
                at = _code.Emit(link.Operation, target, value, right);
                _code.Name(at, 1, link.Right);
            }

            _code.Name(at, 0, link.Left);
            value = target;
            _code.Free = free;
        }
    }

    private void To(TableConstructor table, int register, bool isFresh)
    {
        int made = isFresh ? register : _code.Take();
        int elements = table.Items.Count(item => item.Key is null);
        bool isOpen = table.Items is [.., { Key: null, Value.IsOpen: true }];
        int fields = RoundSize(Math.Min(table.Items.Count - elements, FieldsAtOnce));
        _code.Emit(Opcode.MakeTable, made, fields, RoundSize(isOpen ? elements - 1 : elements));
        int first = _code.Free;
        int done = 0;
        for (int i = 0; i < table.Items.Count; i++)
        {
            (Expression? key, Expression value) = table.Items[i];
            if (key is not null)
            {
                SetItem(made, key, value);
                continue;
            }

            if (isOpen && i == table.Items.Count - 1)
            {
                Spread([value], wanted: -1);
                _code.Emit(Opcode.SetElements, made, first, done << 8);
                _code.Free = first;
                break;
            }

            ToNew(value);
            if (_code.Free - first == ElementsAtOnce)
            {
                Flush();
            }
        }

        if (_code.Free > first)
        {
            Flush();
        }

        Move(register, made);

        void Flush()
        {
            int count = _code.Free - first;
            _code.Emit(Opcode.SetElements, made, first, (done << 8) | count);
            done += count;
            _code.Free = first;
        }
    }

    /// <summary>Lua 5.1 writes the size of a new table in a byte of three bits and an exponent; the order of <c>pairs</c>
    /// follows from what is left of it.</summary>
    private static int RoundSize(int size)
    {
        int exponent = 0;
        while (size >= 16)
        {
            size = (size + 1) >> 1;
            exponent++;
        }

        return size << exponent;
    }

    private void SetItem(int table, Expression key, Expression value)
    {
        int free = _code.Free;
        if (key is Constant { Value: var constant } && constant.AsBytes() is not null)
        {
            int register = ToAny(value);
            _code.Emit(Opcode.SetField, table, _code.Constant(constant), register);
        }
        else
        {
            int place = ToAny(key);
            int register = ToAny(value);
            _code.Emit(Opcode.SetMember, table, place, register);
        }

        _code.Free = free;
    }
}
