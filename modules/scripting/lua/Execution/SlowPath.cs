using Marekvs.Lua.Compilation;

namespace Marekvs.Lua.Execution;

/// <summary>Instructions whose operands are not the usual ones: metatables decide, or it is an error.</summary>
internal static class SlowPath
{
    /// <summary>Carries an instruction out. The frame has noted where it is.</summary>
    /// <param name="thread">The thread.</param>
    /// <param name="closure">The function that runs.</param>
    /// <param name="at">Where its registers begin.</param>
    /// <param name="i">The instruction.</param>
    /// <returns>Whether it jumps.</returns>
    public static bool Run(LuaThread thread, Closure closure, int at, in Instruction i)
    {
        LuaValue[] constants = closure.Prototype.Constants;
        LuaValue a = thread.Stack[at + i.A];
        switch (i.Operation)
        {
            case Opcode.JumpEqual:
                return Operations.AreEqual(thread, a, thread.Stack[at + i.B]) == i.Outcome;
            case Opcode.JumpLess:
                return Operations.IsLess(thread, a, thread.Stack[at + i.B]) == i.Outcome;
            case Opcode.JumpLessOrEqual:
                return Operations.IsLessOrEqual(thread, a, thread.Stack[at + i.B]) == i.Outcome;
            case Opcode.JumpLessConstant:
                return Operations.IsLess(thread, a, constants[i.B]) == i.Outcome;
            case Opcode.JumpGreaterConstant:
                return Operations.IsLess(thread, constants[i.B], a) == i.Outcome;
            case Opcode.JumpLessOrEqualConstant:
                return Operations.IsLessOrEqual(thread, a, constants[i.B]) == i.Outcome;
            case Opcode.JumpGreaterOrEqualConstant:
                return Operations.IsLessOrEqual(thread, constants[i.B], a) == i.Outcome;
            case Opcode.SetGlobal:
                Metatables.Write(thread, new LuaValue(closure.Globals), constants[i.B], a);
                return false;
            case Opcode.SetField:
                Metatables.Write(thread, a, constants[i.B], thread.Stack[at + i.C]);
                return false;
            case Opcode.SetMember:
                Metatables.Write(thread, a, thread.Stack[at + i.B], thread.Stack[at + i.C]);
                return false;
            case Opcode.GetMethod:
                LuaValue self = thread.Stack[at + i.B];
                LuaValue method = Metatables.Read(thread, self, constants[i.C]);
                thread.Stack[at + i.A + 1] = self;
                thread.Stack[at + i.A] = method;
                return false;
            default:
                LuaValue result = Calculate(thread, closure, at, i);
                thread.Stack[at + i.A] = result;
                return false;
        }
    }

    private static LuaValue Calculate(LuaThread thread, Closure closure, int at, in Instruction i)
    {
        LuaValue[] constants = closure.Prototype.Constants;
        switch (i.Operation)
        {
            case Opcode.GetGlobal:
                return Metatables.Read(thread, new LuaValue(closure.Globals), constants[i.B]);
            case Opcode.GetField:
                return Metatables.Read(thread, thread.Stack[at + i.B], constants[i.C]);
            case Opcode.GetElement:
                return Metatables.Read(thread, thread.Stack[at + i.B], new LuaValue((double)i.C));
            case Opcode.GetMember:
                return Metatables.Read(thread, thread.Stack[at + i.B], thread.Stack[at + i.C]);
            case Opcode.Concatenate:
                return Operations.Concatenate(thread, at + i.B, i.C);
            case Opcode.Length:
                throw ErrorTexts.WrongOperand(thread, "get length of", thread.Stack[at + i.B], 0);
            case Opcode.Negate:
                LuaValue operand = thread.Stack[at + i.B];
                return Operations.Calculate(thread, Opcode.Negate, operand, operand);
            case >= Opcode.AddConstant and <= Opcode.ModuloConstant:
                Opcode operation = i.Operation - Opcode.AddConstant + Opcode.Add;
                return Operations.Calculate(thread, operation, thread.Stack[at + i.B], constants[i.C]);
            default:
                return Operations.Calculate(thread, i.Operation, thread.Stack[at + i.B], thread.Stack[at + i.C]);
        }
    }
}
