using Marekvs.Lua.Compilation;

namespace Marekvs.Lua.Execution;

/// <summary>What operators do with anything but two numbers. The frame has noted the instruction.</summary>
internal static class Operations
{
    private const int NumbersOnStack = 16;

    public static double Modulo(double left, double right) => left - (Math.Floor(left / right) * right);

    public static LuaValue Calculate(LuaThread thread, Opcode operation, in LuaValue left, in LuaValue right)
    {
        if (left.TryReadNumber(out double one) && right.TryReadNumber(out double other))
        {
            return new LuaValue(operation switch
            {
                Opcode.Add => one + other,
                Opcode.Subtract => one - other,
                Opcode.Multiply => one * other,
                Opcode.Divide => one / other,
                Opcode.Modulo => Modulo(one, other),
                Opcode.Power => Math.Pow(one, other),
                _ => -one,
            });
        }

        LuaValue metamethod = operation switch
        {
            Opcode.Add => Metamethod.Add,
            Opcode.Subtract => Metamethod.Subtract,
            Opcode.Multiply => Metamethod.Multiply,
            Opcode.Divide => Metamethod.Divide,
            Opcode.Modulo => Metamethod.Modulo,
            Opcode.Power => Metamethod.Power,
            _ => Metamethod.Negate,
        };
        LuaValue handler = FindEither(thread, left, right, metamethod);
        if (!handler.IsNil)
        {
            return thread.Invoke(handler, left, right);
        }

        bool isRight = left.TryReadNumber(out _);
        throw ErrorTexts.WrongOperand(thread, "perform arithmetic on", isRight ? right : left, isRight ? 1 : 0);
    }

    public static bool AreEqual(LuaThread thread, in LuaValue left, in LuaValue right)
    {
        if (LuaValue.AreSame(left, right))
        {
            return true;
        }

        if (left.Reference is not LuaTable { Metatable: not null } || right.Reference is not LuaTable { Metatable: not null })
        {
            return false;
        }

        LuaValue handler = Metatables.Find(thread, left, Metamethod.Equal);
        return !handler.IsNil && LuaValue.AreSame(handler, Metatables.Find(thread, right, Metamethod.Equal)) &&
            !thread.Invoke(handler, left, right).IsFalse;
    }

    public static bool IsLess(LuaThread thread, in LuaValue left, in LuaValue right)
    {
        if (left.IsNumber && right.IsNumber)
        {
            return left.Number < right.Number;
        }

        if (left.Reference is byte[] one && right.Reference is byte[] other)
        {
            return one.AsSpan().SequenceCompareTo(other) < 0;
        }

        LuaValue handler = FindShared(thread, left, right, Metamethod.Less);
        return handler.IsNil
            ? throw ErrorTexts.NotComparable(thread, left, right)
            : !thread.Invoke(handler, left, right).IsFalse;
    }

    public static bool IsLessOrEqual(LuaThread thread, in LuaValue left, in LuaValue right)
    {
        if (left.IsNumber && right.IsNumber)
        {
            return left.Number <= right.Number;
        }

        if (left.Reference is byte[] one && right.Reference is byte[] other)
        {
            return one.AsSpan().SequenceCompareTo(other) <= 0;
        }

        LuaValue handler = FindShared(thread, left, right, Metamethod.LessOrEqual);
        if (!handler.IsNil)
        {
            return !thread.Invoke(handler, left, right).IsFalse;
        }

        handler = FindShared(thread, left, right, Metamethod.Less);
        return handler.IsNil
            ? throw ErrorTexts.NotComparable(thread, left, right)
            : thread.Invoke(handler, right, left).IsFalse;
    }

    /// <summary>Joins values that lie side by side on the stack.</summary>
    public static LuaValue Concatenate(LuaThread thread, int first, int count)
    {
        ReadOnlySpan<LuaValue> values = thread.Stack.AsSpan(first, count);
        int numbers = 0;
        long length = 0;
        foreach (ref readonly LuaValue value in values)
        {
            if (value.Reference is byte[] text)
            {
                length += text.Length;
            }
            else if (value.IsNumber)
            {
                numbers++;
            }
            else
            {
                return ConcatenateWithMetamethods(thread, first, count);
            }
        }

        if (length > LuaLimits.TextBytesMax)
        {
            throw thread.Error("string length overflow");
        }

        return new LuaValue(numbers == 0 ? Join(values, (int)length) : JoinWithNumbers(values, (int)length, numbers));
    }

    private static byte[] Join(ReadOnlySpan<LuaValue> values, int length)
    {
        byte[] joined = GC.AllocateUninitializedArray<byte>(length);
        int at = 0;
        foreach (ref readonly LuaValue value in values)
        {
            byte[] text = (byte[])value.Reference!;
            text.CopyTo(joined, at);
            at += text.Length;
        }

        return joined;
    }

    private static byte[] JoinWithNumbers(ReadOnlySpan<LuaValue> values, int length, int numbers)
    {
        // Numbers are written once, side by side, and then their lengths are known.
        Span<byte> written = numbers <= NumbersOnStack
            ? stackalloc byte[NumbersOnStack * NumberText.ShortBytesMax]
            : new byte[numbers * NumberText.ShortBytesMax];
        Span<byte> lengths = numbers <= NumbersOnStack ? stackalloc byte[NumbersOnStack] : new byte[numbers];
        int number = 0;
        foreach (ref readonly LuaValue value in values)
        {
            if (value.IsNumber)
            {
                int digits = NumberText.Write(value.Number, written[(number * NumberText.ShortBytesMax)..]);
                lengths[number++] = (byte)digits;
                length += digits;
            }
        }

        byte[] joined = GC.AllocateUninitializedArray<byte>(length);
        int at = 0;
        number = 0;
        foreach (ref readonly LuaValue value in values)
        {
            ReadOnlySpan<byte> text = value.Reference is byte[] bytes
                ? bytes
                : written.Slice(number * NumberText.ShortBytesMax, lengths[number++]);
            text.CopyTo(joined.AsSpan(at));
            at += text.Length;
        }

        return joined;
    }

    /// <summary>From the right, two at a time, as Lua does.</summary>
    private static LuaValue ConcatenateWithMetamethods(LuaThread thread, int first, int count)
    {
        LuaValue right = thread.Stack[first + count - 1];
        for (int i = count - 2; i >= 0; i--)
        {
            LuaValue left = thread.Stack[first + i];
            if (left.ToBytes() is byte[] one && right.ToBytes() is byte[] other)
            {
                right = new LuaValue([.. one, .. other]);
                continue;
            }

            LuaValue handler = FindEither(thread, left, right, Metamethod.Concatenate);
            if (handler.IsNil)
            {
                bool isRight = left.ToBytes() is not null;
                throw ErrorTexts.WrongOperand(thread, "concatenate", isRight ? right : left, isRight ? i + 1 : i);
            }

            right = thread.Invoke(handler, left, right);
        }

        return right;
    }

    private static LuaValue FindEither(LuaThread thread, in LuaValue left, in LuaValue right, in LuaValue metamethod)
    {
        LuaValue handler = Metatables.Find(thread, left, metamethod);
        return handler.IsNil ? Metatables.Find(thread, right, metamethod) : handler;
    }

    /// <summary>Values are compared by a metamethod only when both have the same one.</summary>
    private static LuaValue FindShared(LuaThread thread, in LuaValue left, in LuaValue right, in LuaValue metamethod)
    {
        LuaValue handler = left.TypeName == right.TypeName ? Metatables.Find(thread, left, metamethod) : LuaValue.Nil;
        return !handler.IsNil && LuaValue.AreSame(handler, Metatables.Find(thread, right, metamethod))
            ? handler
            : LuaValue.Nil;
    }
}
