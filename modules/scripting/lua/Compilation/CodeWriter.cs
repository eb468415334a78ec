using System.Runtime.CompilerServices;
using Marekvs.Lua.Syntax;

namespace Marekvs.Lua.Compilation;

/// <summary>The code of one function as it grows: instructions, constants, names, and which registers are free.</summary>
/// <param name="chunk">The name of the chunk in errors.</param>
internal sealed class CodeWriter(string chunk)
{
    private const int RegistersMax = 248;
    private const int ConstantsMax = ushort.MaxValue;

    private readonly List<Instruction> _code = [];
    private readonly List<int> _lines = [];
    private readonly List<LuaValue> _constants = [];
    private readonly List<OperandName> _names = [];
    private readonly LuaTable _known = new();

    /// <summary>The line that the next instructions belong to.</summary>
    public int Line { get; set; }

    /// <summary>The first register that nothing needs.</summary>
    public int Free { get; set; }

    /// <summary>Where the next instruction will be.</summary>
    public int Here => _code.Count;

    public int Registers { get; private set; }

    public Instruction[] Code => [.. _code];

    public int[] Lines => [.. _lines];

    public LuaValue[] Constants => [.. _constants];

    public OperandName[] Names => [.. _names];

    /// <summary>Takes registers that lie side by side.</summary>
    /// <returns>The first.</returns>
    public int Take(int count = 1)
    {
        int first = Free;
        Free += count;
        Registers = Math.Max(Registers, Free);
        return Free <= RegistersMax ? first : throw TooComplex();
    }

    public int Emit(Opcode operation, int a = 0, int b = 0, int c = 0)
    {
        _code.Add(new Instruction(operation, a, b, c));
        _lines.Add(Line);
        return _code.Count - 1;
    }

    /// <summary>Emits a jump whose target is not known yet.</summary>
    public int EmitJump(Opcode operation = Opcode.Jump, int a = 0, int b = 0, bool outcome = false) =>
        Emit(operation, a, b, outcome ? 1 : 0);

    public void EmitJumpTo(int target, Opcode operation, int a = 0, int b = 0) => Emit(operation, a, b, target << 1);

    /// <summary>Lets a jump go here.</summary>
    public void LandJump(int jump)
    {
        Instruction instruction = _code[jump];
        instruction.C = Here << 1 | (instruction.C & 1);
        _code[jump] = instruction;
    }

    public void LandJumps(List<int> jumps) => jumps.ForEach(LandJump);

    /// <summary>Turns the last instruction into another with the same operands.</summary>
    public void ReplaceLast(Opcode operation)
    {
        Instruction last = _code[^1];
        _code[^1] = new Instruction(operation, last.A, last.B, last.C);
    }

    /// <summary>The place of a constant.</summary>
    public int Constant(in LuaValue value)
    {
        // Zeros of both signs are the same key of a table, and so is every NaN, and nil is none.
        bool isKey = !value.IsNil && (!value.IsNumber || (value.AsNumber != 0 && !double.IsNaN(value.AsNumber)));
        if (isKey && _known.Get(value) is { IsNil: false } place)
        {
            return (int)place.AsNumber;
        }

        if (_constants.Count > ConstantsMax)
        {
            throw new LuaException($"{chunk}:{Line}: constant table overflow");
        }

        _constants.Add(value);
        if (isKey)
        {
            _known.Set(value, new LuaValue((double)(_constants.Count - 1)));
        }

        return _constants.Count - 1;
    }

    /// <summary>Remembers what the source calls an operand.</summary>
    public void Name(int instruction, int operand, Expression expression)
    {
        (string Kind, byte[]? Name) found = expression switch
        {
            LocalName local => ("local", local.Variable.Name),
            UpvalueName upvalue => ("upvalue", upvalue.Variable.Name),
            GlobalName global => ("global", global.Name),
            Member member => ("field", member.Field ?? [.. "?"u8]),
            Invocation { Method: byte[] method } => ("method", method),
            _ => ("", null),
        };
        if (found.Name is byte[] name)
        {
            _names.Add(new OperandName(instruction, operand, found.Kind, name));
        }
        else if (expression is Parenthesized parenthesized)
        {
            Name(instruction, operand, parenthesized.Inner);
        }
    }

    /// <summary>Refuses what nests so deeply that compiling it would end the process.</summary>
    public void GuardDepth()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw TooComplex();
        }
    }

    private LuaException TooComplex() => new($"{chunk}:{Line}: function or expression too complex");
}
