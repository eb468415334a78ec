namespace Marekvs.Lua.Libraries;

/// <summary>Mathematics.</summary>
internal static class MathLibrary
{
    public static void Open(LuaState state)
    {
        LuaTable library = state.AddLibrary(
            "math",
            ("floor", call => call.Return(Math.Floor(call.Number(1)))),
            ("ceil", call => call.Return(Math.Ceiling(call.Number(1)))),
            ("abs", call => call.Return(Math.Abs(call.Number(1)))),
            ("sqrt", call => call.Return(Math.Sqrt(call.Number(1)))),
            ("sin", call => call.Return(Math.Sin(call.Number(1)))),
            ("cos", call => call.Return(Math.Cos(call.Number(1)))),
            ("tan", call => call.Return(Math.Tan(call.Number(1)))),
            ("asin", call => call.Return(Math.Asin(call.Number(1)))),
            ("acos", call => call.Return(Math.Acos(call.Number(1)))),
            ("atan", call => call.Return(Math.Atan(call.Number(1)))),
            ("sinh", call => call.Return(Math.Sinh(call.Number(1)))),
            ("cosh", call => call.Return(Math.Cosh(call.Number(1)))),
            ("tanh", call => call.Return(Math.Tanh(call.Number(1)))),
            ("exp", call => call.Return(Math.Exp(call.Number(1)))),
            ("log", call => call.Return(Math.Log(call.Number(1)))),
            ("log10", call => call.Return(Math.Log10(call.Number(1)))),
            ("deg", call => call.Return(call.Number(1) / (Math.PI / 180))),
            ("rad", call => call.Return(call.Number(1) * (Math.PI / 180))),
            ("pow", call => OfTwo(call, Math.Pow)),
            ("fmod", call => OfTwo(call, static (left, right) => left % right)),
            ("mod", call => OfTwo(call, static (left, right) => left % right)),
            ("atan2", call => OfTwo(call, Math.Atan2)),
            ("ldexp", call => OfTwo(call, static (mantissa, exponent) => mantissa * Math.Pow(2, (int)exponent))),
            ("frexp", DivideIntoMantissaAndExponent),
            ("modf", DivideAtPoint),
            ("max", call => Choose(call, static (left, right) => left > right)),
            ("min", call => Choose(call, static (left, right) => left < right)),
            ("random", Random),
            ("randomseed", Seed));
        library.Set("pi", new LuaValue(Math.PI));
        library.Set("huge", new LuaValue(double.PositiveInfinity));
        library.IsReadOnly = true;
    }

    /// <summary>Later arguments are looked at first, as C does it: the error names the second.</summary>
    private static int OfTwo(HostCall call, Func<double, double, double> function)
    {
        double second = call.Number(2);
        return call.Return(function(call.Number(1), second));
    }

    private static int DivideIntoMantissaAndExponent(HostCall call)
    {
        double number = call.Number(1);
        int exponent = number == 0 || !double.IsFinite(number) ? 0 : Math.ILogB(number) + 1;
        return call.Return(new LuaValue(Math.ScaleB(number, -exponent)), new LuaValue((double)exponent));
    }

    private static int DivideAtPoint(HostCall call)
    {
        double number = call.Number(1);
        double whole = Math.Truncate(number);
        return call.Return(new LuaValue(whole), new LuaValue(double.IsInfinity(number) ? 0 : number - whole));
    }

    private static int Choose(HostCall call, Func<double, double, bool> isBetter)
    {
        double best = call.Number(1);
        for (int i = 2; i <= call.Count; i++)
        {
            double number = call.Number(i);
            best = isBetter(number, best) ? number : best;
        }

        return call.Return(best);
    }

    private static int Seed(HostCall call)
    {
        call.State.Generator.Seed(call.Integer(1));
        return HostCall.ReturnNothing();
    }

    private static int Random(HostCall call)
    {
        LuaState state = call.State;
        int bits = state.Generator.IsSeeded || state.Chance is null ? state.Generator.Next() : state.Chance();
        double share = bits % int.MaxValue / (double)int.MaxValue;
        if (call.Count == 0)
        {
            return call.Return(share);
        }

        double low = call.Count == 1 ? 1 : call.Integer(1);
        double high = call.Integer(Math.Min(call.Count, 2));
        return low <= high
            ? call.Return(Math.Floor(share * (high - low + 1)) + low)
            : throw call.ArgumentError(Math.Min(call.Count, 2), "interval is empty");
    }
}
