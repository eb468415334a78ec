using Marekvs.Lua.Compilation;

namespace Marekvs.Lua.Execution;

/// <summary>Errors of operations, with the name that the source has for what is wrong.</summary>
internal static class ErrorTexts
{
    /// <summary>An operation on a value that does not have it.</summary>
    /// <param name="thread">Where it runs; the frame says at which instruction.</param>
    /// <param name="operation">What was attempted.</param>
    /// <param name="value">The value.</param>
    /// <param name="operand">Which operand of the instruction it is; less than 0: none.</param>
    public static LuaException WrongOperand(LuaThread thread, string operation, in LuaValue value, int operand) =>
        thread.Error(NameOf(thread, operand) is OperandName name
            ? $"attempt to {operation} {name} (a {value.TypeName} value)"
            : $"attempt to {operation} a {value.TypeName} value");

    /// <summary>A call of what is no function.</summary>
    public static LuaException NotCallable(LuaThread thread, in LuaValue value)
    {
        bool isCall = thread.Depth >= 0 && thread.Frames[thread.Depth].Function is Closure closure &&
            IsCall(closure.Prototype, thread.Frames[thread.Depth].Next - 1);
        OperandName? name = isCall ? NameOf(thread, 0) : null;
        return new LuaException(thread.Where(0) + (name is null
            ? $"attempt to call a {value.TypeName} value"
            : $"attempt to call {name} (a {value.TypeName} value)"));
    }

    public static LuaException NotComparable(LuaThread thread, in LuaValue left, in LuaValue right)
    {
        string place = thread.Frames[thread.Depth].Function is Closure ? thread.Where(0) : "";
        return new LuaException(place + (left.TypeName == right.TypeName
            ? $"attempt to compare two {left.TypeName} values"
            : $"attempt to compare {left.TypeName} with {right.TypeName}"));
    }

    /// <summary>What the script calls the host function that runs.</summary>
    public static OperandName? NameOfRunning(LuaThread thread)
    {
        if (thread.Depth < 1 || thread.Frames[thread.Depth - 1].Function is not Closure caller)
        {
            return null;
        }

        int instruction = thread.Frames[thread.Depth - 1].Next - 1;
        return IsCall(caller.Prototype, instruction) ? caller.Prototype.NameOf(instruction, 0) : null;
    }

    private static OperandName? NameOf(LuaThread thread, int operand) =>
        operand >= 0 && thread.Depth >= 0 && thread.Frames[thread.Depth].Function is Closure closure
            ? closure.Prototype.NameOf(thread.Frames[thread.Depth].Next - 1, operand)
            : null;

    private static bool IsCall(Prototype prototype, int instruction) =>
        instruction >= 0 && prototype.Code[instruction].Operation is Opcode.Call or Opcode.TailCall;
}
