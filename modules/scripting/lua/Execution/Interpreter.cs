using System.Runtime.CompilerServices;
using Marekvs.Lua.Compilation;
using Marekvs.Lua.Libraries;

namespace Marekvs.Lua.Execution;

/// <summary>
/// Runs instructions. What is common is done here, on registers in place. Whatever a metatable may have a say in is left to
/// <see cref="SlowPath"/>, which may run functions and so move the stack.
/// </summary>
internal static class Interpreter
{
    /// <summary>Runs until the frame at a depth has returned, or the coroutine is left.</summary>
    /// <param name="thread">The thread, whose frame on top is to run.</param>
    /// <param name="depth">The frame.</param>
    public static void Run(LuaThread thread, int depth)
    {
        LuaState state = thread.State;

    Enter:
        CallFrame running = thread.Frames[thread.Depth];
        var closure = (Closure)running.Function;
        int at = running.Base;
        int next = running.Next;
        Instruction[] code = closure.Prototype.Code;
        LuaValue[] constants = closure.Prototype.Constants;
        Span<LuaValue> registers = thread.Stack.AsSpan(at);
        while (true)
        {
            ref readonly Instruction i = ref code[next++];
            ref LuaValue a = ref registers[i.A];
            switch (i.Operation)
            {
                case Opcode.Move:
                    a.Set(registers[i.B]);
                    continue;
                case Opcode.LoadConstant:
                    a.Set(constants[i.B]);
                    continue;
                case Opcode.LoadNil:
                    for (int register = i.A; register <= i.B; register++)
                    {
                        registers[register] = LuaValue.Nil;
                    }

                    continue;
                case Opcode.MakeCell:
                    a = new LuaValue((object)new SharedVariable { Value = a });
                    continue;
                case Opcode.GetCell:
                    a = Unsafe.As<SharedVariable>(registers[i.B].Reference!).Value;
                    continue;
                case Opcode.SetCell:
                    Unsafe.As<SharedVariable>(a.Reference!).Value = registers[i.B];
                    continue;
                case Opcode.GetUpvalue:
                    a.Set(closure.Upvalues[i.B].Value);
                    continue;
                case Opcode.SetUpvalue:
                    closure.Upvalues[i.B].Value = a;
                    continue;
                case Opcode.MakeSlots:
                    closure = new Closure(closure.Prototype, [], [.. closure.Prototype.Slots], closure.Globals);
                    thread.Frames[thread.Depth].Function = closure;
                    a = new LuaValue((object)closure);
                    continue;
                case Opcode.GetSlot:
                    a.Set(closure.ReadSlot(i.B));
                    continue;
                case Opcode.SetSlot:
                    closure.Slots[i.B] = a;
                    continue;
                case Opcode.GetGlobal:
                    {
                        ref LuaValue global = ref closure.Globals.FindString(constants[i.B]);
                        if (!Unsafe.IsNullRef(ref global) && !global.IsNil)
                        {
                            a.Set(global);
                            continue;
                        }

                        break;
                    }

                case Opcode.GetField:
                    {
                        if (registers[i.B].Reference is LuaTable table)
                        {
                            ref LuaValue field = ref table.FindString(constants[i.C]);
                            if (!Unsafe.IsNullRef(ref field) && !field.IsNil)
                            {
                                a.Set(field);
                                continue;
                            }
                        }

                        break;
                    }

                case Opcode.GetElement:
                    {
                        if (registers[i.B].Reference is LuaTable { Elements: var elements } &&
                            (uint)(i.C - 1) < (uint)elements.Length && !elements[i.C - 1].IsNil)
                        {
                            a.Set(elements[i.C - 1]);
                            continue;
                        }

                        break;
                    }

                case Opcode.GetMember:
                    {
                        if (registers[i.B].Reference is LuaTable table)
                        {
                            ref LuaValue member = ref table.Find(registers[i.C]);
                            if (!Unsafe.IsNullRef(ref member) && !member.IsNil)
                            {
                                a.Set(member);
                                continue;
                            }
                        }

                        break;
                    }

                case Opcode.SetField:
                    {
                        if (a.Reference is LuaTable { IsReadOnly: false } table)
                        {
                            ref LuaValue field = ref table.FindString(constants[i.B]);
                            if (!Unsafe.IsNullRef(ref field) && !field.IsNil)
                            {
                                field = registers[i.C];
                                continue;
                            }
                        }

                        break;
                    }

                case Opcode.SetMember:
                    {
                        if (a.Reference is LuaTable { IsReadOnly: false } table)
                        {
                            ref LuaValue member = ref table.Find(registers[i.B]);
                            if (!Unsafe.IsNullRef(ref member) && (!member.IsNil || table.Metatable is null))
                            {
                                member = registers[i.C];
                                continue;
                            }
                        }

                        break;
                    }

                case Opcode.MakeTable:
                    a = new LuaValue(new LuaTable(i.C, i.B));
                    continue;
                case Opcode.SetElements:
                    SetElements((LuaTable)a.Reference!, thread, at + i.B, i.C);
                    continue;
                case Opcode.MakeClosure:
                    a = new LuaValue((object)MakeClosure(closure, i.B, registers));
                    continue;
                case Opcode.LoadVarargs:
                    LoadVarargs(thread, at, i);
                    registers = thread.Stack.AsSpan(at);
                    continue;

                case Opcode.Add:
                    {
                        ref LuaValue b = ref registers[i.B];
                        ref LuaValue c = ref registers[i.C];
                        if (b.Reference is null && c.Reference is null)
                        {
                            a.SetNumber(b.Number + c.Number);
                            continue;
                        }

                        break;
                    }

                case Opcode.Subtract:
                    {
                        ref LuaValue b = ref registers[i.B];
                        ref LuaValue c = ref registers[i.C];
                        if (b.Reference is null && c.Reference is null)
                        {
                            a.SetNumber(b.Number - c.Number);
                            continue;
                        }

                        break;
                    }

                case Opcode.Multiply:
                    {
                        ref LuaValue b = ref registers[i.B];
                        ref LuaValue c = ref registers[i.C];
                        if (b.Reference is null && c.Reference is null)
                        {
                            a.SetNumber(b.Number * c.Number);
                            continue;
                        }

                        break;
                    }

                case Opcode.Divide:
                    {
                        ref LuaValue b = ref registers[i.B];
                        ref LuaValue c = ref registers[i.C];
                        if (b.Reference is null && c.Reference is null)
                        {
                            a.SetNumber(b.Number / c.Number);
                            continue;
                        }

                        break;
                    }

                case Opcode.AddConstant when registers[i.B].Reference is null:
                    a.SetNumber(registers[i.B].Number + constants[i.C].Number);
                    continue;
                case Opcode.SubtractConstant when registers[i.B].Reference is null:
                    a.SetNumber(registers[i.B].Number - constants[i.C].Number);
                    continue;
                case Opcode.MultiplyConstant when registers[i.B].Reference is null:
                    a.SetNumber(registers[i.B].Number * constants[i.C].Number);
                    continue;
                case Opcode.DivideConstant when registers[i.B].Reference is null:
                    a.SetNumber(registers[i.B].Number / constants[i.C].Number);
                    continue;
                case Opcode.ModuloConstant when registers[i.B].Reference is null:
                    a.SetNumber(Operations.Modulo(registers[i.B].Number, constants[i.C].Number));
                    continue;
                case Opcode.Negate when registers[i.B].Reference is null:
                    a.SetNumber(-registers[i.B].Number);
                    continue;
                case Opcode.Length when registers[i.B].Reference is byte[] text:
                    a.SetNumber(text.Length);
                    continue;
                case Opcode.Length when registers[i.B].Reference is LuaTable table:
                    a.SetNumber(table.Length);
                    continue;

                case Opcode.Jump:
                    next = i.Target;
                    continue;
                case Opcode.JumpBack:
                    next = i.Target;
                    if (state.IsRequested)
                    {
                        Answer(thread, next);
                    }

                    continue;
                case Opcode.Test:
                    if (a.IsFalse != i.Outcome)
                    {
                        next = i.Target;
                    }

                    continue;
                case Opcode.JumpEqualConstant:
                    if (LuaValue.AreSame(a, constants[i.B]) == i.Outcome)
                    {
                        next = i.Target;
                    }

                    continue;
                case Opcode.JumpEqual when a.Reference is null && registers[i.B].Reference is null:
                    if ((a.Number == registers[i.B].Number) == i.Outcome)
                    {
                        next = i.Target;
                    }

                    continue;
                case Opcode.JumpLess when a.Reference is null && registers[i.B].Reference is null:
                    if ((a.Number < registers[i.B].Number) == i.Outcome)
                    {
                        next = i.Target;
                    }

                    continue;
                case Opcode.JumpLessOrEqual when a.Reference is null && registers[i.B].Reference is null:
                    if ((a.Number <= registers[i.B].Number) == i.Outcome)
                    {
                        next = i.Target;
                    }

                    continue;
                case Opcode.JumpLessConstant when a.Reference is null:
                    if ((a.Number < constants[i.B].Number) == i.Outcome)
                    {
                        next = i.Target;
                    }

                    continue;
                case Opcode.JumpGreaterConstant when a.Reference is null:
                    if ((a.Number > constants[i.B].Number) == i.Outcome)
                    {
                        next = i.Target;
                    }

                    continue;
                case Opcode.JumpLessOrEqualConstant when a.Reference is null:
                    if ((a.Number <= constants[i.B].Number) == i.Outcome)
                    {
                        next = i.Target;
                    }

                    continue;
                case Opcode.JumpGreaterOrEqualConstant when a.Reference is null:
                    if ((a.Number >= constants[i.B].Number) == i.Outcome)
                    {
                        next = i.Target;
                    }

                    continue;

                case Opcode.PrepareFor:
                    thread.Frames[thread.Depth].Next = next;
                    PrepareFor(thread, registers[i.A..(i.A + 3)]);
                    next = i.Target;
                    continue;
                case Opcode.StepFor:
                    {
                        double step = registers[i.A + 2].Number;
                        double value = a.Number + step;
                        double limit = registers[i.A + 1].Number;
                        if (step > 0 ? value <= limit : limit <= value)
                        {
                            a.SetNumber(value);
                            registers[i.A + 3].SetNumber(value);
                            next = i.Target;
                            if (state.IsRequested)
                            {
                                Answer(thread, next);
                            }
                        }

                        continue;
                    }

                case Opcode.CallIterator:
                    {
                        thread.Frames[thread.Depth].Next = next;
                        if (a.Reference == (object)BaseLibrary.Next && registers[i.A + 1].Reference is LuaTable table)
                        {
                            StepTable(table, registers[i.A..], i.B);
                            continue;
                        }

                        registers[i.A + 3] = a;
                        registers[i.A + 4] = registers[i.A + 1];
                        registers[i.A + 5] = registers[i.A + 2];
                        if (thread.Enter(at + i.A + 3, 2, i.B))
                        {
                            goto Enter;
                        }

                        if (thread.IsYielding)
                        {
                            return;
                        }

                        registers = thread.Stack.AsSpan(at);
                        continue;
                    }

                case Opcode.StepIterator:
                    if (!registers[i.A + 3].IsNil)
                    {
                        registers[i.A + 2] = registers[i.A + 3];
                        next = i.Target;
                        if (state.IsRequested)
                        {
                            Answer(thread, next);
                        }
                    }

                    continue;

                case Opcode.Call:
                    {
                        int function = at + i.A;
                        int count = i.B != 0 ? i.B - 1 : thread.Top - function - 1;
                        thread.Frames[thread.Depth].Next = next;
                        if (state.IsRequested)
                        {
                            state.Answer(thread);
                        }

                        if (thread.Enter(function, count, i.C - 1))
                        {
                            goto Enter;
                        }

                        if (thread.IsYielding)
                        {
                            return;
                        }

                        registers = thread.Stack.AsSpan(at);
                        continue;
                    }

                case Opcode.TailCall:
                    {
                        int function = at + i.A;
                        int count = i.B != 0 ? i.B - 1 : thread.Top - function - 1;
                        thread.Frames[thread.Depth].Next = next;
                        if (state.IsRequested)
                        {
                            state.Answer(thread);
                        }

                        int wanted = -1;
                        if (a.Reference is Closure)
                        {
                            // The function called takes the place of this one.
                            ref CallFrame frame = ref thread.Frames[thread.Depth--];
                            Array.Copy(thread.Stack, function, thread.Stack, frame.Result, count + 1);
                            (function, wanted) = (frame.Result, frame.Wanted);
                        }

                        if (thread.Enter(function, count, wanted))
                        {
                            goto Enter;
                        }

                        if (thread.IsYielding)
                        {
                            return;
                        }

                        registers = thread.Stack.AsSpan(at);
                        continue;
                    }

                case Opcode.ReturnOne:
                    {
                        ref CallFrame frame = ref thread.Frames[thread.Depth];
                        thread.Stack[frame.Result] = a;
                        if (frame.Wanted != 1)
                        {
                            thread.Adjust(frame.Result, 1, frame.Wanted);
                        }

                        if (--thread.Depth < depth)
                        {
                            return;
                        }

                        goto Enter;
                    }

                case Opcode.Return:
                    {
                        ref CallFrame frame = ref thread.Frames[thread.Depth];
                        int count = i.B != 0 ? i.B - 1 : thread.Top - at - i.A;
                        Array.Copy(thread.Stack, at + i.A, thread.Stack, frame.Result, count);
                        thread.Adjust(frame.Result, count, frame.Wanted);
                        if (--thread.Depth < depth)
                        {
                            return;
                        }

                        goto Enter;
                    }
            }

            thread.Frames[thread.Depth].Next = next;
            if (SlowPath.Run(thread, closure, at, i))
            {
                next = i.Target;
            }

            registers = thread.Stack.AsSpan(at);
        }
    }

    private static void Answer(LuaThread thread, int next)
    {
        thread.Frames[thread.Depth].Next = next;
        thread.State.Answer(thread);
    }

    private static void SetElements(LuaTable table, LuaThread thread, int from, int operand)
    {
        int count = operand & 255;
        int first = operand >> 8;
        count = count == 0 ? thread.Top - from : count;
        table.ReserveElements(first + count);
        thread.Stack.AsSpan(from, count).CopyTo(table.Elements.AsSpan(first));
    }

    private static Closure MakeClosure(Closure outer, int number, Span<LuaValue> registers)
    {
        Prototype prototype = outer.Prototype.Functions[number];
        SharedVariable[] upvalues = prototype.Upvalues.Length == 0 ? [] : new SharedVariable[prototype.Upvalues.Length];
        for (int i = 0; i < upvalues.Length; i++)
        {
            (bool isLocal, int index) = prototype.Upvalues[i];
            upvalues[i] = isLocal ? (SharedVariable)registers[index].Reference! : outer.Upvalues[index];
        }

        return new Closure(prototype, upvalues, outer.Slots, outer.Globals);
    }

    private static void LoadVarargs(LuaThread thread, int at, in Instruction i)
    {
        int given = thread.Frames[thread.Depth].Extra;
        int wanted = i.B - 1;
        if (wanted < 0)
        {
            wanted = given;
            thread.Reserve(at + i.A + given);
            thread.Top = at + i.A + given;
        }

        int copied = Math.Min(wanted, given);
        Array.Copy(thread.Stack, at - given, thread.Stack, at + i.A, copied);
        thread.Stack.AsSpan(at + i.A + copied, wanted - copied).Fill(LuaValue.Nil);
    }

    private static void PrepareFor(LuaThread thread, Span<LuaValue> state)
    {
        ReadOnlySpan<string> names = ["initial value", "limit", "step"];
        for (int i = 0; i < state.Length; i++)
        {
            if (!state[i].TryReadNumber(out double number))
            {
                throw thread.Error($"'for' {names[i]} must be a number");
            }

            state[i].SetNumber(number);
        }

        state[0].SetNumber(state[0].Number - state[2].Number);
    }

    /// <summary>What calling <c>next</c> would do to the registers of a loop.</summary>
    private static void StepTable(LuaTable table, Span<LuaValue> loop, int variables)
    {
        LuaValue key = loop[2];
        bool isThere = table.TryStep(ref key, out LuaValue value);
        loop[3] = isThere ? key : LuaValue.Nil;
        loop[4] = value;
        for (int i = 2; i < variables; i++)
        {
            loop[3 + i] = LuaValue.Nil;
        }
    }
}
